namespace HyperToken.Browser.Tests;

/// <summary>Chromium and Firefox in the same room.</summary>
public sealed class TwoBrowsersTests(Browser browser) : PageTests(browser, Browser.Address)
{
    private const int Messages = 50;

    [BrowserFact(NeedsFirefox = true, NotInFirefox = "The run in Chromium starts both browsers")]
    [Trait("Run", "Nightly")]
    public async Task Chromium_and_Firefox_should_hear_each_other_directly_and_through_the_relay()
    {
        await Relays.StartAsync(1);
        await using var second = await Browser.LaunchFirefoxAsync();
        var chromium = await Visitor.OpenAsync(Browser, Relays[0], "{ room: 'BOTH' }");
        var firefox = await Visitor.OpenAsync(Browser, Relays[0], "{ room: 'BOTH' }", second);
        var relayed = await Visitor.OpenAsync(Browser, Relays[0], "{ room: 'BOTH', direct: false }");
        Assert.Contains("Firefox", await firefox.Page.EvaluateAsync<string>("navigator.userAgent"));
        await Task.WhenAll(
            chromium.UsesAsync("direct", firefox), firefox.UsesAsync("direct", chromium), firefox.UsesAsync("relay", relayed));

        Visitor[] all = [chromium, firefox, relayed];
        await Task.WhenAll(all.Select(visitor => visitor.CountAsync(Messages)));

        await Task.WhenAll(all.SelectMany(hearer =>
            all.Where(speaker => speaker != hearer).Select(speaker => hearer.UntilReceivedAsync(speaker, Messages))));
    }
}
