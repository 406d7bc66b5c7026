namespace HyperToken.Browser.Tests;

/// <summary>Pages with keys of their own.</summary>
public sealed class ClaimTests(Browser browser) : PageTests(browser)
{
    private const string Signed = "module: '/hypertoken-signed.js'";

    [BrowserFact]
    public async Task Two_pages_at_two_relays_that_spend_the_same_coin_should_both_be_told()
    {
        await Relays.StartAsync(2, "--claims-in-memory");
        var (first, second) = await Relays.MeetAsync("relay", $"direct: false, {Signed}");

        Assert.Equal(["claimed", "to Bob"], await first.AskAsync<string[]>("claim('coin 17', 'to Bob')"));
        Assert.Equal(["contradicted", "to Bob", "to Carol"], await second.AskAsync<string[]>("claim('coin 17', 'to Carol')"));

        await first.UntilReturnsAsync("contradiction()", "to Bob", "to Carol");
        await second.UntilReturnsAsync("contradiction()", "to Bob", "to Carol");
    }

    /// <summary>The script stores a key as the module of bb3fb8d does. Browsers hold such keys, so never change it.</summary>
    [BrowserFact]
    public async Task A_page_should_load_the_key_that_an_earlier_release_has_stored()
    {
        using var relay = NodeProcess.StartOn(Browser.Machine, "relay", "--listen", "127.0.0.1:0");
        var page = await Browser.OpenAsync(relay, "/health");

        var authors = await page.EvaluateAsync<string[]>("""
            async () => {
                const finished = request => new Promise(resolve => { request.onsuccess = () => resolve(request.result); });
                const key = await crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, false, ['sign', 'verify']);
                const opening = indexedDB.open('hypertoken', 1);
                opening.onupgradeneeded = () => opening.result.createObjectStore('keys');
                const database = await finished(opening);
                await finished(database.transaction('keys', 'readwrite').objectStore('keys').put(key, 'hypertoken'));
                database.close();

                const { authorOf, loadKey } = await import('/hypertoken-signed.js');
                return [await authorOf(key), await authorOf(await loadKey())];
            }
            """);

        Assert.Equal(authors[0], authors[1]);
    }

    [BrowserFact]
    [Trait("Run", "Nightly")]
    public async Task A_page_should_know_who_wrote_what_it_hears()
    {
        await Relays.StartAsync(2);
        var (first, second) = await Relays.MeetAsync("direct", Signed);
        var author = await first.AskAsync<string>("author()");

        await first.AskAsync<object?>("say('hello')");

        await second.UntilReturnsAsync("texts()", $"{author}: hello");
        Assert.NotEqual(author, await second.AskAsync<string>("author()"));
    }
}
