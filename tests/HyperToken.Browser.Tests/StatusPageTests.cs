using Microsoft.Playwright;

namespace HyperToken.Browser.Tests;

/// <summary>The page at the admin address.</summary>
public sealed class StatusPageTests(Browser browser) : PageTests(browser), IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hypertoken-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [BrowserFact]
    public async Task The_cluster_should_be_shown_beside_the_peers_and_its_roles_should_stay_text()
    {
        var config = Path.Combine(_folder, "relay.conf");
        await File.WriteAllTextAsync(config, """akka.cluster.roles = ["<b>web</b>"]""");
        var page = await OpenAsync("--cluster", "127.0.0.1:4053", "--config", config);

        await ShowsAsync(page, "#cluster td:visible", "127.0.0.1:4053 (this node)", "up, leader", "yes", "<b>web</b>");
        await ShowsAsync(page, "#peers td:first-child", "north");
    }

    [BrowserFact]
    public async Task Rooms_subscriptions_and_encryption_should_be_shown()
    {
        const string name = "billing-7d9c6b5f48-x2k4q";
        var page = await OpenAsync();
        var address = (await Relays[0].ReadyAsync()).GetProperty("address").GetString()!;
        var log = Path.Combine(_folder, "log.db");
        using var peer = NodeProcess.StartOn(
            Browser.Machine, "peer", "--join", address, "--name", name, "--message-log", log, "--subscription", "billing");

        await ShowsAsync(page, "#subscriptions td:nth-child(-n+4):visible", "billing", "–", name, "running");
        await ShowsAsync(page, "#peers :is(th, td):last-child:visible", "encryption", "tls1.3", "tls1.3");
        await page.SetViewportSizeAsync(1200, 800);
        var clippedPixels = await page.EvaluateAsync<int>("peers.scrollWidth - peers.clientWidth");
        var hasColourOfTrouble = await page.EvaluateAsync<bool>(
            "getComputedStyle(peers.querySelector('.dot')).backgroundColor === getComputedStyle(troubles).borderTopColor");
        Assert.Equal((0, false), (clippedPixels, hasColourOfTrouble));

        // Pages choose the codes of their rooms, so these must stay text.
        var member = await Browser.OpenAsync(Relays[0], "/hypertoken.js");
        await member.EvaluateAsync("import('/hypertoken.js').then(({ HyperToken }) => new HyperToken(undefined, { room: '<B>' }).ready)");
        await page.Locator("#token:has-text('To see clients and rooms') input").FillAsync(await AdminToken.OfAsync(Relays[0], Browser));
        await page.ClickAsync("#token button");
        await ShowsAsync(page, "#rooms td:nth-child(-n+3):visible", "<B>", "1", "1");
        await ShowsAsync(page, "#clients td:last-child:visible", "<B>");
    }

    [BrowserFact]
    public async Task Channels_should_be_counted_for_each_peer_and_their_names_should_need_the_token_and_stay_text()
    {
        var page = await OpenAsync();
        var address = (await Relays[0].ReadyAsync()).GetProperty("address").GetString()!;
        using var leaf = NodeProcess.StartOn(Browser.Machine, "subscribe", "--channel", "poker", "--join", address);
        await ShowsAsync(page, "#channel-counts td:nth-child(-n+4):visible", "north", "0", "1", "1");

        // The program joins no channel of its own.
        await page.EvaluateAsync("""
            const fetchReal = fetch;
            window.fetch = async (query, options) => query !== 'channels' ? fetchReal(query, options) : Response.json({
              joined: 1, channels: [{ name: options.headers && '<b>poker</b>', hash: '0badcafe', participants: 2 }] });
            null
            """);
        await ShowsAsync(page, "#channels td:nth-child(-n+2):visible", "–", "0badcafe");
        await page.Locator("#token:has-text('the names of channels') input").FillAsync(await AdminToken.OfAsync(Relays[0], Browser));
        await page.ClickAsync("#token button");
        await ShowsAsync(page, "#channels td:nth-child(-n+2):visible", "<b>poker</b>", "0badcafe");
    }

    [BrowserFact]
    public async Task An_idle_network_should_look_idle_and_a_button_should_trace_a_broadcast()
    {
        var page = await OpenAsync();
        var address = (await Relays[0].ReadyAsync()).GetProperty("address").GetString()!;
        using var peer = NodeProcess.StartOn(Browser.Machine, "peer", "--join", address, "--name", "<b>south</b>");
        await ShowsAsync(page, "#peers td:first-child", "north", "<b>south</b>");

        // The page computes a rate from two answers.
        var uptime = page.Locator("#peers tr:nth-child(2) td:nth-child(3)");
        var before = await uptime.TextContentAsync();
        await Poll.UntilAsync(async () => await uptime.TextContentAsync() != before, () => "the page has asked again");
        Assert.Equal("0", await page.Locator(".tile:has-text('deliveries a second') b").TextContentAsync());
        await ShowsAsync(page, "#peers td:nth-child(6)", "0", "0");

        await page.ClickAsync("#tree button");
        await ShowsAsync(page, "#tree text", "north", "<b>south</b>");
        Assert.InRange((await page.Locator("#tree svg").BoundingBoxAsync())!.Height, 100, 250);
    }

    [BrowserFact]
    public async Task Each_topic_should_have_its_rate_its_backlog_its_parked_messages_and_its_copies()
    {
        var page = await OpenAsync();

        // The program publishes to no topic.
        await ChangeNetworkAsync(page, """
            const [node] = network.nodes;
            node.publishedByTopic = { 'invoices.>': node.uptimeMs / 5, '<b>prices</b>': 7 };
            node.subscriptions = [{ name: 'billing', topic: 'invoices.eu', behind: 1, parked: 3, delayMs: 0 }];
            network.durableTopics = [{ topic: 'invoices.>', state: 'durable', replicas: ['a', 'b'], unconfirmed: 12, missingCopies: 5 }];
            """);

        await ShowsAsync(
            page, "#topics td:visible",
            "invoices.>", "durable", "200", "12", "3", "2, 5 missing",
            "<b>prices</b>", "not durable", "0", "–", "–", "–");
        await ShowsAsync(page, ".tile:has-text('topic messages a second') b", "200");
    }

    [BrowserFact]
    public async Task Peers_with_near_ids_and_long_names_should_be_told_apart_on_the_ring()
    {
        var page = await OpenAsync();

        await ChangeNetworkAsync(page, """
            const names = ['billing-service@10.200.100.17:4053', 'billing-service@10.200.100.17:4054', 'laptop', 'laptop'];
            network.nodes = names.map((name, index) => ({ ...network.nodes[0], name, id: `abc${index}`.padEnd(64, '0') }));
            """);

        await ShowsAsync(page, "#ring text", "…@10.200.100.17:4053", "…@10.200.100.17:4054", "laptop abc2", "laptop abc3");
        var problems = await page.EvaluateAsync<int>("""
            const boxes = [...ring.querySelectorAll('text')].map(name => name.getBoundingClientRect());
            const overlap = (a, b) => a !== b && a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
            boxes.filter(box => box.height < 12 || boxes.some(other => overlap(box, other))).length
            """);
        Assert.Equal(0, problems);
    }

    [BrowserFact]
    public async Task An_unfinished_count_and_a_misspelt_topic_should_be_shown()
    {
        var page = await OpenAsync();
        await ShowsAsync(page, ".tile:first-child > *", "1", "peer");

        await ChangeNetworkAsync(page, """
            const withoutSubscriber = [{ topic: 'Orders', similar: 'orders', isCertain: false }];
            Object.assign(network, { peers: 185, isWhole: false, isCounted: false, withoutSubscriber });
            """);

        await ShowsAsync(page, ".tile:first-child > *", "at least 185", "peers; the count did not finish");
        await ShowsAsync(page, "#troubles p", "'Orders' is published to, and may have no subscriber. Did you mean 'orders'?");
    }

    [BrowserFact]
    public async Task Bans_and_validators_should_be_shown_and_names_should_stay_text()
    {
        var page = await OpenAsync();
        var ready = await Relays[0].ReadyAsync();
        using var peer = NodeProcess.StartOn(
            Browser.Machine, "peer", "--join", ready.GetProperty("address").GetString()!, "--name", "<b>south</b>");
        var id = (await peer.ReadyAsync()).GetProperty("id").GetString()!;

        await page.EvaluateAsync(
            """
            ([id, token]) => fetch(`ban?peer=${id}&seconds=604800`, { method: 'POST', headers: { Authorization: `Bearer ${token}` } })
                .then(answer => answer.text())
            """,
            (string[])[id, await AdminToken.OfAsync(Relays[0], Browser)]);
        await ShowsAsync(page, "#bans td:visible", id[..8], "–", "north", "7 days");

        // The ban has closed the only link to that peer. A member of a cluster would still answer with its name.
        await ChangeNetworkAsync(page, $"network.nodes.push({{ ...network.nodes[0], id: '{id}', name: '<b>south</b>', bans: [] }});");
        await ShowsAsync(page, "#bans td:visible", id[..8], "<b>south</b>", "north", "7 days");

        // The program has no validator.
        await ChangeNetworkAsync(page, "network.nodes[0].validator = { rejected: 21, muted: 340, undecided: 3 };");
        await ShowsAsync(page, "#validators td:visible", "north", "21", "340", "3");
    }

    private async Task<IPage> OpenAsync(params string[] options)
    {
        await Relays.StartAsync(1, ["--admin", "127.0.0.1:0", "--name", "north", .. options]);
        var page = await Browser.OpenAsync(Relays[0], "/demo");
        await page.GotoAsync((await Relays[0].ReadyAsync()).GetProperty("admin").GetString()!);
        return page;
    }

    /// <summary>Lets a script change the variable <c>network</c> in each further answer that the page gets.</summary>
    private static async Task ChangeNetworkAsync(IPage page, string script) => await page.EvaluateAsync($$"""
        const fetchReal = fetch;
        window.fetch = async (query, options) => {
          const answer = await fetchReal(query, options);
          if (!`${query}`.endsWith('network')) return answer;
          const network = await answer.json();
          {{script}}
          return Response.json(network);
        };
        null
        """);

    private static Task ShowsAsync(IPage page, string cells, params string[] texts)
    {
        IReadOnlyList<string> shown = [];
        return Poll.UntilAsync(
            async () => (shown = await page.Locator(cells).AllTextContentsAsync()).SequenceEqual(texts),
            () => $"the page shows {string.Join(" | ", shown)} instead of {string.Join(" | ", texts)}");
    }
}
