namespace HyperToken.Browser.Tests;

/// <summary>A host whose scripts stop for a while.</summary>
public sealed class HostTests(Browser browser) : PageTests(browser), IDisposable
{
    private const string NeedsDevTools = "only Chromium's DevTools can stop a page";
    private const string Options = "{ room: 'HOST-2345', direct: false }";

    private readonly string _config = Path.GetTempFileName();

    public void Dispose() => File.Delete(_config);

    [BrowserFact(NotInFirefox = NeedsDevTools)]
    public async Task A_host_that_was_replaced_during_its_sleep_should_not_write_as_host_when_it_wakes()
    {
        await File.WriteAllTextAsync(_config, "hypertoken.relay.resume-limit = 0 s");
        await Relays.StartAsync(1, "--config", _config);
        var sleeper = await Visitor.OpenAsync(Browser, Relays[0], Options);
        var other = await Visitor.OpenAsync(Browser, Relays[0], Options);
        await Task.WhenAll(sleeper.DoAsync("countRoundsAsHost()"), other.DoAsync("countRoundsAsHost()"));
        await UntilCountsAsync(sleeper);
        var tools = await sleeper.Page.Context.NewCDPSessionAsync(sleeper.Page);
        await tools.SendAsync("Debugger.enable");

        var sleep = sleeper.DoAsync("fallAsleep()");
        await UntilCountsAsync(other);
        await tools.SendAsync("Debugger.resume");
        await sleep;

        await other.UntilReturnsAsync("peers()", sleeper.Id);
        Assert.Equal(0, await sleeper.AskAsync<int>("roundsAsHost"));
        var rounds = await other.AskAsync<string[]>("changes");
        Assert.Equal(rounds.OrderBy(change => int.Parse(change["round=".Length..])), rounds);
    }

    private static Task UntilCountsAsync(Visitor host) =>
        Poll.UntilAsync(async () => await host.AskAsync<int>("roundsAsHost") >= 3, () => $"{host.Id} does not act as the host");
}
