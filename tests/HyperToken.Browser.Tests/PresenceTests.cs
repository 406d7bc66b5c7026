using Microsoft.Playwright;

namespace HyperToken.Browser.Tests;

/// <summary>Visitors leave as real users do. The page or its browser must notify the other visitors, without a time-out.</summary>
public sealed class PresenceTests(Browser browser) : PageTests(browser), IDisposable
{
    private readonly string _config = Path.GetTempFileName();

    public void Dispose() => File.Delete(_config);

    /// <summary>Firefox closes its WebSockets with the code 1001 before <c>pagehide</c>, so its relay gets no goodbye.</summary>
    [BrowserFact]
    public async Task A_visitor_should_leave_with_a_link_a_reload_and_a_closed_tab()
    {
        // If the relay waited for the visitor to resume, the test would time out.
        await File.WriteAllTextAsync(_config, "hypertoken.relay.resume-limit = 30 minutes");
        await Relays.StartAsync(2, "--config", _config);
        Func<IPage, Task>[] ways = [FollowLinkAsync, page => page.ReloadAsync(), page => page.CloseAsync(new() { RunBeforeUnload = true })];
        foreach (var path in (string[])["direct", "relay"])
        {
            var stays = await Visitor.OpenAsync(Browser, Relays[0], $"{{ room: '{path}' }}");

            // Without a running clock, no time-out can stand in for the goodbye.
            await stays.Page.EvaluateAsync("() => { const now = Date.now(); Date.now = () => now; }");
            foreach (var leave in ways)
            {
                var goes = await EnterAsync(stays, path);
                await leave(goes.Page);
                await stays.UntilReturnsAsync("peers()");
            }
        }
    }

    [BrowserFact(NotInFirefox = "Firefox keeps no page with an open WebSocket for the back button")]
    public async Task A_visitor_who_comes_back_with_the_back_button_should_be_the_same_and_have_missed_nothing()
    {
        await Relays.StartAsync(2);
        var stays = await Visitor.OpenAsync(Browser, Relays[0], "{ room: 'BACK-2345' }");
        var goes = await EnterAsync(stays, "direct");
        await FollowLinkAsync(goes.Page);
        await stays.UntilReturnsAsync("peers()");
        await stays.CountAsync(100);

        await goes.Page.EvaluateAsync("history.back()");
        await stays.UntilReturnsAsync("peers()", goes.Id);
        await goes.UntilReceivedAsync(stays, 100);
    }

    [BrowserFact(NotInFirefox = "Firefox closes its WebSockets before pagehide")]
    public async Task What_a_visitor_writes_while_it_reloads_or_follows_a_link_should_arrive()
    {
        await Relays.StartAsync(2);
        var stays = await Visitor.OpenAsync(Browser, Relays[0], "{ room: 'LAST-2345' }");
        foreach (var way in (string[])["reload", "link"])
        {
            var goes = await EnterAsync(stays, "relay");
            await goes.DoAsync($"writeWhenLeaving('{way}')");

            await (way == "link" ? FollowLinkAsync(goes.Page) : goes.Page.ReloadAsync());

            await stays.UntilReturnsAsync("peers()");
            Assert.Equal([$"pagehide={way}", $"visibilitychange={way}"], await stays.AskAsync<string[]>("entries()"));
        }
    }

    [BrowserFact]
    public async Task A_page_that_makes_a_key_should_ask_the_browser_to_keep_it()
    {
        await Relays.StartAsync(1);
        var visitor = await Visitor.OpenAsync(Browser, Relays[0], "{ module: '/hypertoken-signed.js' }");

        Assert.Contains("persist", await visitor.ReceivedAsync());
    }

    private static Task FollowLinkAsync(IPage page) => page.GotoAsync($"{page.Url}?elsewhere");

    private async Task<Visitor> EnterAsync(Visitor host, string path)
    {
        var visitor = await Visitor.OpenAsync(Browser, Relays[1], $"{{ room: '{await host.RoomAsync()}', direct: '{path}' === 'direct' }}");
        await Task.WhenAll(host.UsesAsync(path, visitor), visitor.UsesAsync(path, host));
        await visitor.CountAsync(1, host);
        return visitor;
    }
}
