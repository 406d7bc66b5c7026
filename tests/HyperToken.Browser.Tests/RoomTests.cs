namespace HyperToken.Browser.Tests;

/// <summary>
/// Pages in one room with a client that is not ours. They do not come from a loopback address: from elsewhere, pages without HTTPS may use
/// fewer functions of the browser.
/// </summary>
public sealed class RoomTests(Browser browser) : PageTests(browser, Browser.Address)
{
    /// <summary>The original client does not wait when it has sent what a relay allows within a second.</summary>
    private const int Messages = 50;

    [BrowserFact]
    public async Task An_original_client_and_pages_should_hear_each_other()
    {
        await Relays.StartAsync(2);
        var (first, second) = await Relays.MeetAsync("direct");
        var original = await Visitor.OpenAsync(Browser, Relays[1], $"{{ room: '{await first.RoomAsync()}', module: '/original.js' }}");
        await Task.WhenAll(first.UsesAsync("relay", original), second.UsesAsync("relay", original));

        Visitor[] all = [first, second, original];
        await Task.WhenAll(all.Select(visitor => visitor.CountAsync(Messages)));

        await Task.WhenAll(all.SelectMany(hearer =>
            all.Where(speaker => speaker != hearer).Select(speaker => hearer.UntilReceivedAsync(speaker, Messages))));

        // The original client receives none of the pages' internal messages, and the pages hide its offers from the application.
        Assert.Empty(await original.ReceivedAsync());
        Assert.DoesNotContain("webrtc-offer", await first.ReceivedAsync());
    }
}
