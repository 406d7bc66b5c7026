namespace HyperToken.Browser.Tests;

/// <summary>Tests that open pages and start their own relays. No page or relay is left for the next test.</summary>
/// <param name="browser">Opens the pages.</param>
/// <param name="address">Where the relays listen.</param>
/// <param name="machine">Where the relays run.</param>
[Collection(nameof(Browser))]
public abstract class PageTests(Browser browser, string address = "127.0.0.1", int machine = 0) : IAsyncLifetime
{
    internal Browser Browser => browser;

    internal Relays Relays { get; } = new(browser, address, machine);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await browser.ClosePagesAsync();
        browser.UnblockDirectPaths();
        Relays.Dispose();
    }
}
