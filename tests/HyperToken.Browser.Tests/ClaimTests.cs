namespace HyperToken.Browser.Tests;

/// <summary>Pages with keys of their own.</summary>
public sealed class ClaimTests(Browser browser) : PageTests(browser)
{
    private const string Signed = "module: '/hypertoken-signed.js'";

    [BrowserFact]
    public async Task Two_pages_at_two_relays_that_spend_the_same_coin_should_both_be_told()
    {
        await Relays.StartAsync(2);
        var (first, second) = await Relays.MeetAsync("relay", $"direct: false, {Signed}");

        Assert.Equal(["to Bob"], await first.AskAsync<string[]>("claim('coin 17', 'to Bob')"));
        Assert.Equal(["to Bob", "to Carol"], await second.AskAsync<string[]>("claim('coin 17', 'to Carol')"));

        await first.UntilReturnsAsync("contradiction()", "to Bob", "to Carol");
        await second.UntilReturnsAsync("contradiction()", "to Bob", "to Carol");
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
