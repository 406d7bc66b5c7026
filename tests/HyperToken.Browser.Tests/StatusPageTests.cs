namespace HyperToken.Browser.Tests;

/// <summary>The page at the admin address.</summary>
public sealed class StatusPageTests(Browser browser) : PageTests(browser), IDisposable
{
    private readonly string _config = Path.GetTempFileName();

    public void Dispose() => File.Delete(_config);

    [BrowserFact]
    public async Task The_cluster_should_be_shown_beside_the_peers_and_its_roles_should_stay_text()
    {
        await File.WriteAllTextAsync(_config, """akka.cluster.roles = ["<b>web</b>"]""");
        await Relays.StartAsync(1, "--cluster", "127.0.0.1:4053", "--admin", "127.0.0.1:0", "--name", "north", "--config", _config);
        var page = await Browser.OpenAsync(Relays[0], "/demo");

        await page.GotoAsync((await Relays[0].ReadyAsync()).GetProperty("admin").GetString()!);

        await ShowsAsync("#cluster td:visible", "127.0.0.1:4053 (this node)", "up, leader", "yes", "<b>web</b>");
        await ShowsAsync("#peers td:first-child", "north");

        // Pages choose the codes of their rooms.
        var member = await Browser.OpenAsync(Relays[0], "/hypertoken.js");
        await member.EvaluateAsync("import('/hypertoken.js').then(({ HyperToken }) => new HyperToken(undefined, { room: '<B>' }).ready)");
        await ShowsAsync("#rooms td:nth-child(-n+3)", "<B>", "1", "1");
        await ShowsAsync("#clients td:last-child", "<B>");

        Task ShowsAsync(string cells, params string[] texts) => Patience.UntilAsync(
            async () => (await page.Locator(cells).AllTextContentsAsync()).SequenceEqual(texts), () => $"the page does not show {string.Join(" | ", texts)}");
    }
}
