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
        await AssertRoundsOnlyRiseAsync(other);
    }

    [BrowserFact(NotInFirefox = NeedsDevTools)]
    public async Task A_frozen_host_should_be_replaced_and_lose_no_message()
    {
        await Relays.StartAsync(2);
        var frozen = await Visitor.OpenAsync(Browser, Relays[0], Options, await Browser.LaunchFreezableAsync());
        var other = await Visitor.OpenAsync(Browser, Relays[1], Options);
        await frozen.UsesAsync("relay", other);
        await Task.WhenAll(frozen.DoAsync("countRoundsAsHost()"), other.DoAsync("countRoundsAsHost()"));

        await SetLifecycleAsync(frozen, "frozen");
        await UntilCountsAsync(other);
        await other.DoAsync("say('broadcast')");
        await other.Page.EvaluateAsync($"() => {{ visitor.count(100, '{frozen.Id}'); }}");
        await SetLifecycleAsync(frozen, "active");

        await frozen.UntilReceivedAsync(other, 100);
        await frozen.UntilReturnsAsync("payloads()", "broadcast");
        Assert.Equal(frozen.Id, await frozen.AskAsync<string>("address()"));
        Assert.DoesNotContain("left", await other.ReceivedAsync());
        await AssertRoundsOnlyRiseAsync(other);
    }

    [BrowserFact(NotInFirefox = NeedsDevTools)]
    public async Task A_page_that_joins_a_frozen_one_should_become_the_host_and_stay_it()
    {
        await Relays.StartAsync(2);
        var frozen = await Visitor.OpenAsync(Browser, Relays[0], Options, await Browser.LaunchFreezableAsync());
        await SetLifecycleAsync(frozen, "frozen");

        var newcomer = await Visitor.OpenAsync(Browser, Relays[1], Options);
        await newcomer.DoAsync("countRoundsAsHost()");
        await UntilCountsAsync(newcomer);
        await SetLifecycleAsync(frozen, "active");

        // The broadcast follows the news that its sender has thawed.
        await frozen.DoAsync("say('back')");
        await newcomer.UntilReturnsAsync("payloads()", "back");
        Assert.False(await newcomer.AskAsync<bool>($"isHost('{frozen.Id}')"));
    }

    private static async Task SetLifecycleAsync(Visitor visitor, string state)
    {
        var tools = await visitor.Page.Context.NewCDPSessionAsync(visitor.Page);
        await tools.SendAsync("Page.setWebLifecycleState", new() { ["state"] = state });
    }

    private static async Task AssertRoundsOnlyRiseAsync(Visitor visitor)
    {
        var rounds = await visitor.AskAsync<string[]>("changes");
        Assert.Equal(rounds.OrderBy(change => int.Parse(change["round=".Length..])), rounds);
    }

    private static Task UntilCountsAsync(Visitor host) =>
        Poll.UntilAsync(async () => await host.AskAsync<int>("roundsAsHost") >= 3, () => $"{host.Id} does not act as the host");
}
