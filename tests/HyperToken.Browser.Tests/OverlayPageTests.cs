using System.Collections.Concurrent;
using Microsoft.Playwright;

namespace HyperToken.Browser.Tests;

/// <summary>
/// The pictures of <c>hypertoken up --admin</c>. If the variable <c>SCREENSHOTS</c> names a folder, the manual's images are saved there.
/// </summary>
public sealed class OverlayPageTests(Browser browser) : PageTests(browser)
{
    private const string Admin = "http://127.0.0.1:9100/";
    private const string Reached = "#tree circle.peer:not(.silent)";

    private readonly ConcurrentQueue<string> _faults = new();

    [BrowserFact]
    public async Task With_the_token_the_text_of_a_line_should_be_shown_and_stay_text()
    {
        using var up = NodeProcess.StartOn(Browser.Machine, "up", "--peers", "5", "--admin");
        var page = await OpenAsync(up);
        await page.EvaluateAsync("token => { sessionStorage.token = token; }", await AdminToken.OfAsync(up, Browser));
        await page.ReloadAsync();

        await up.BroadcastAsync("<b>text</b>");

        await SaysAsync(page, "#tree", "“<b>text</b>” from peer");
    }

    [BrowserFact]
    public async Task A_typed_line_a_lookup_and_a_kill_should_be_drawn()
    {
        using var up = NodeProcess.StartOn(Browser.Machine, "up", "--seed", "1", "--admin");
        var page = await OpenAsync(up);
        await CountsAsync(page, "#buckets circle.server", 100);
        await page.FillAsync("#buckets input", "7");
        await SaysAsync(page, "#buckets", "Peer 7 has");

        await up.BroadcastAsync("first");
        await SaysAsync(page, "#tree", "The latest line from peer");
        await up.BroadcastAsync("/lookup 3\nhello\n/lookup 42");
        await SaysAsync(page, "#lookup", "found peer 42.");
        Assert.False(await page.EvaluateAsync<bool>(
            "fetch('overlay').then(answer => answer.json()).then(({ lookup }) => lookup.queries[0].id === lookup.target)"));
        await SaysAsync(page, "#tree", "reached 99 of 99 peers");
        await CountsAsync(page, "#tree .edge", 99);
        await SaysAsync(page, "#tree", "With the strategy kademlia, it took 1.");
        await SaveAsync(page, "overlay");

        await up.BroadcastAsync("/kill 50% silently\nstill there?");
        await CountsAsync(page, "#buckets circle.killed", 50);
        await CountsAsync(page, Reached, 50);
        Assert.NotEqual(0, await page.Locator("#tree circle.silent").CountAsync());
        await SaveAsync(page, "failover");
        await page.SetViewportSizeAsync(360, 740);
        Assert.Equal(0, await page.EvaluateAsync<int>("document.documentElement.scrollWidth - document.documentElement.clientWidth"));
        Assert.Empty(_faults);
    }

    [BrowserFact]
    public async Task A_full_mesh_should_show_the_copies_that_it_wastes()
    {
        using var up = NodeProcess.StartOn(Browser.Machine, "up", "--peers", "10", "--strategy", "naive", "--admin");
        var page = await OpenAsync(up);

        await up.BroadcastAsync("hello");

        await SaysAsync(page, "#state", "10 peers in one process, strategy naive");
        await SaysAsync(page, "#tree", "With the strategy naive, it took");
        await page.Locator("#tree path.wasted").Nth(50).WaitForAsync(new() { State = WaitForSelectorState.Attached });
        await SaysAsync(page, "#tree .legend", "wasted copies");
        Assert.Empty(_faults);
    }

    [BrowserFact]
    [Trait("Run", "Nightly")]
    public async Task Leaves_should_be_drawn_at_their_supernodes()
    {
        using var up = NodeProcess.StartOn(Browser.Machine, "up", "--seed", "1", "--strategy", "supernode", "--admin");
        var page = await OpenAsync(up);

        await up.BroadcastAsync("hello");

        await CountsAsync(page, Reached, 100);
        await page.Locator("#buckets .edge.leaf").Nth(60).WaitForAsync(new() { State = WaitForSelectorState.Attached });
        Assert.Empty(_faults);
    }

    private static Task CountsAsync(IPage page, string shapes, int count) =>
        Assertions.Expect(page.Locator(shapes)).ToHaveCountAsync(count, new() { Timeout = (float)Poll.Timeout.TotalMilliseconds });

    private static Task SaysAsync(IPage page, string card, string text) => page.Locator(card).GetByText(text).WaitForAsync();

    private static async Task SaveAsync(IPage page, string name)
    {
        if (Environment.GetEnvironmentVariable("SCREENSHOTS") is not { Length: > 0 } folder)
            return;

        await page.Locator("#pictures").ScreenshotAsync(
            new() { Path = Path.Combine(folder, $"{name}.png"), Animations = ScreenshotAnimations.Disabled });
    }

    private async Task<IPage> OpenAsync(NodeProcess up)
    {
        await up.ReadyAsync();
        var page = await Browser.NewPageAsync();
        page.PageError += (_, error) => _faults.Enqueue(error);
        page.Request += (_, request) =>
        {
            if (!request.Url.StartsWith(Admin, StringComparison.Ordinal))
                _faults.Enqueue(request.Url);
        };
        await page.SetViewportSizeAsync(1344, 800);
        await page.GotoAsync(Admin);
        return page;
    }
}
