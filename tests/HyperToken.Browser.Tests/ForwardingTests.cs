using Xunit.Abstractions;

namespace HyperToken.Browser.Tests;

/// <summary>Pages that pass broadcasts on to each other over real data channels.</summary>
public sealed class ForwardingTests(Browser browser, ITestOutputHelper output) : PageTests(browser)
{
    private const int Broadcasts = 20;
    private const int Length = 100_000;

    /// <summary>Opening a page takes seconds. Nine are the fewest that have a root and two branches.</summary>
    private static readonly int Pages = int.Parse(Environment.GetEnvironmentVariable("HYPERTOKEN_FORWARDING_PAGES") ?? "9");

    private readonly List<Visitor> _pages = [];
    private Visitor _speaker = null!;

    [BrowserFact]
    [Trait("Run", "Nightly")]
    public async Task A_relay_should_send_a_third_of_the_bytes_at_most_and_replace_forwarders_that_fail()
    {
        var plain = await OpenRoomAsync();
        for (var i = 0; i < Broadcasts; i++)
        {
            await Poll.UntilAsync(async () => await SumAsync("children()") == Pages - 1, () => "not all pages have a parent");
            await SpeakAsync();
        }

        await plain.UntilReceivedAsync(_speaker, Broadcasts);

        // Without forwarding, the relay would not send the broadcasts to the page that has them from the speaker.
        var (with, without) = (await SumAsync("bytesFromRelays"), (Pages - 1) * await plain.AskAsync<int>("bytesFromRelays"));
        output.WriteLine($"The relay has sent {with:N0} bytes instead of {without:N0}.");
        Assert.InRange(with, 0, without / 3);
        await SpeakUntilAsync(async () => await SumAsync("bandwidthReports") > 0, "no page has measured its bandwidth");

        Visitor[] forwarders = [];
        await Poll.UntilAsync(async () => (forwarders = await ForwardersAsync()).Length >= 3, () => "too few pages forward");
        await forwarders[0].AskAsync<object?>("stallUploads()");
        await forwarders[1].AskAsync<object?>("corruptUploads()");
        await _speaker.CountAsync(1, length: Length);
        _pages.Remove(forwarders[2]);
        await forwarders[2].Page.CloseAsync();

        await SpeakUntilAsync(
            async () => await SumAsync("children()") >= Pages * 2 / 3 && !(await ForwardersAsync()).Intersect(forwarders[..3]).Any(),
            "the forwarders are not replaced");
    }

    /// <summary>Opens all pages, and returns one that takes no part in forwarding.</summary>
    private async Task<Visitor> OpenRoomAsync()
    {
        const string Forwarding = "{ room: 'HALL', forwards: true }";
        await Relays.StartAsync(1);
        _speaker = await Visitor.OpenAsync(Browser, Relays[0], "{ room: 'HALL' }");

        // The oldest page forwards, and so gets each broadcast both from the speaker and for its children.
        _pages.Add(await Visitor.OpenAsync(Browser, Relays[0], Forwarding));
        await _speaker.UsesAsync("direct", _pages[0]);
        var plain = await Visitor.OpenAsync(Browser, Relays[0], "{ room: 'HALL', direct: false }");
        await _speaker.AskAsync<object?>("addMembers(15)");
        while (_pages.Count < Pages)
            _pages.Add(await Visitor.OpenAsync(Browser, Relays[0], Forwarding));

        return plain;
    }

    private async Task SpeakAsync()
    {
        await _speaker.CountAsync(1, length: Length);
        var said = await _speaker.SentCountAsync();
        foreach (var page in _pages)
            await page.UntilReceivedAsync(_speaker, said);
    }

    private Task SpeakUntilAsync(Func<Task<bool>> holds, string otherwise) => Poll.UntilAsync(
        async () =>
        {
            await SpeakAsync();
            return await holds();
        },
        () => otherwise);

    private Task<int[]> AskAllAsync(string call) => Task.WhenAll(_pages.Select(page => page.AskAsync<int>(call)));

    private async Task<int> SumAsync(string call) => (await AskAllAsync(call)).Sum();

    private async Task<Visitor[]> ForwardersAsync()
    {
        var children = await AskAllAsync("children()");
        return [.. _pages.Where((_, index) => children[index] > 0)];
    }
}
