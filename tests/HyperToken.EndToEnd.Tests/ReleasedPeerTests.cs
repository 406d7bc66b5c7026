using System.Globalization;
using System.Text;
using System.Text.Json;
using Akka.Actor;
using HyperToken.Operations;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using Xunit.Abstractions;

namespace HyperToken.EndToEnd.Tests;

/// <summary>Peers of the latest release and of today are one network, in which each receives every message once.</summary>
public sealed class ReleasedPeerTests(ITestOutputHelper output) : IDisposable
{
    /// <summary>More lines than a link queues frames, so that unpacked packs and their acknowledgements could overflow it.</summary>
    private const int Burst = 2_000;

    private static readonly string Today = AppContext.BaseDirectory;
    private static readonly string[] Listen = ["--listen", "127.0.0.1:0"];

    private readonly string _folder = Directory.CreateTempSubdirectory("hypertoken-").FullName;
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly List<NodeProcess> _peers = [];
    private int _lines;

    /// <summary>The other peers keep publishing while one is replaced, and each peer hears all lines of its lifetime.</summary>
    [ReleasedFact]
    public async Task Broadcasts_should_outlast_a_rolling_update()
    {
        var first = Start(ReleasedPrograms.Latest, Listen);
        await JoinAsync(ReleasedPrograms.Latest, first);
        await JoinAsync(ReleasedPrograms.Latest, first);
        await GreetAsync();

        foreach (var released in _peers.ToArray())
        {
            _peers.Remove(released);
            using (released)
            {
                released.Terminate();
                await AllSayAsync(count: 50);
                Assert.Equal(0, await released.ExitCodeAsync());
                Assert.Empty(released.Duplicates());
            }

            await JoinAsync(Today, _peers[0]);
            await GreetAsync();
            await AllSayAsync(count: 50);
            await AssertNoneRefusedOrHeardAgainAsync([.. _peers]);
        }

        async Task JoinAsync(string program, NodeProcess other) =>
            await Start(program, [.. Listen, "--join", await ReportedAsync(other, "address")]).JoinedAsync();
    }

    [ReleasedFact]
    public async Task A_released_peer_should_have_the_empty_name()
    {
        var released = Start(ReleasedPrograms.Latest, Listen);
        string[] join = [.. Listen, "--join", await ReportedAsync(released, "address"), "--network", "arcade"];
        using var named = NodeProcess.StartFrom(Today, ["peer", .. join]);
        await Poll.UntilAsync(() => named.Error.Contains("a network without a name", StringComparison.Ordinal), () => named.Error);

        var renaming = Start(Today, [.. join, "--network", ""]);
        await renaming.JoinedAsync();
        await GreetAsync();

        Assert.Empty(named.EverLinked);
        Assert.Single(released.EverLinked);
    }

    [ReleasedFact]
    public async Task A_released_peer_should_forward_sealed_messages_and_get_only_those_over_its_own_link()
    {
        var server = Start(ReleasedPrograms.Latest, Listen);
        var address = await ReportedAsync(server, "address");
        var leaf = Start(ReleasedPrograms.Latest, ["--leaf", "--join", address]);
        await leaf.JoinedAsync();
        using var system = ActorSystem.Create("laptops", "akka.loglevel = WARNING, hypertoken.link.handshake-timeout = 30 s");
        await using var ann = await JoinAsLeafAsync();
        await using var ben = await JoinAsLeafAsync();
        ben.Answer<string, string>("ping", (_, _) => "pong");

        Assert.Equal("pong", await ann.AskAsync<string>(ben.Id, "ping", ""));
        Assert.Equal(SendOutcome.Delivered, await ann.SendAsync(PeerId.Parse(await ReportedAsync(server, "id")), "line", "for a server"));
        Assert.Equal(SendOutcome.NoKey, await ann.SendAsync(PeerId.Parse(await ReportedAsync(leaf, "id")), "line", "for a leaf"));
        await HeardAsync(["for a server"], [server]);
        Assert.Equal(0, leaf.TimesReceived("for a leaf"));

        async Task<HyperTokenPeer> JoinAsLeafAsync()
        {
            var peer = await system.HyperToken().StartPeerAsync(new PeerOptions { Keys = KeyPair.Generate() });
            await peer.JoinAsync(await peer.IntroduceAsync(address));
            return peer;
        }
    }

    [ReleasedFact]
    [Trait("Run", "Nightly")]
    public async Task Peers_in_regions_should_forward_to_their_own_and_reach_a_released_peer()
    {
        var released = Start(ReleasedPrograms.Latest, Listen);
        string[] join = [.. Listen, "--join", await ReportedAsync(released, "address")];
        string[] regions = ["east", "east", "west", "west"];
        var peers = regions.Select(region => Start(Today, [.. join, .. Configure($"hypertoken.region = {region}")])).ToArray();
        await Task.WhenAll(peers.Select(peer => peer.JoinedAsync()));
        await GreetAsync();
        await AllSayAsync(count: 50);

        // Without regions, the origin of so small a network sends to everybody itself.
        var before = await SentInTheWestAsync();
        var lines = NewLines(100);
        await peers[0].BroadcastAsync(string.Join('\n', lines));
        await HeardAsync(lines, _peers.Except([peers[0]]));
        await Poll.UntilAsync(async () => await SentInTheWestAsync() - before >= 50, () => "the west has not forwarded");

        await AssertNoneRefusedOrHeardAgainAsync([released, .. peers]);

        async Task<long> SentInTheWestAsync() =>
            await CounterAsync(peers[2], "payload_sent") + await CounterAsync(peers[3], "payload_sent");
    }

    [ReleasedFact("nginx")]
    [Trait("Run", "Nightly")]
    public async Task Peers_of_both_versions_should_be_one_network_behind_nginx_and_after_one_has_gone_back()
    {
        var port = Ports.FreeInARow(5);
        using var beforeToday = LoadBalancer.BeforePeer(port);
        using var beforeReleased = LoadBalancer.BeforePeer(port + 2);
        await Task.WhenAll(beforeToday.ReadyAsync(), beforeReleased.ReadyAsync());
        var first = Start(Today, Listen);
        string[] join = ["--join", await ReportedAsync(first, "address")];
        string[] withKey = [.. join, "--listen", $"127.0.0.1:{port + 4}", "--key", Path.Combine(_folder, "peer.key")];
        var goingBack = Start(Today, withKey);
        Start(Today, [.. join, .. BehindProxyAt(port)]);
        Start(ReleasedPrograms.Latest, [.. join, .. BehindProxyAt(port + 2)]);
        Start(ReleasedPrograms.Latest, [.. join, .. Listen]);
        await Task.WhenAll(_peers.Skip(1).Select(peer => peer.JoinedAsync()));

        // A leaf dials all its links itself.
        var leaf = Start(Today, ["--leaf", .. Configure(await OnlyLinkToAsync(_peers[2])), "--join", $"127.0.0.1:{port}"]);
        await leaf.JoinedAsync();
        await GreetAsync();
        await AllSayAsync(count: 50);
        Assert.Equal(["webSocket tls1.3"], await MediaAsync(leaf));

        // On a busy machine, TLS on TCP can time out, and the peers then encrypt inside a WebSocket.
        Assert.Equal(
            Enumerable.Repeat("tcp tls1.3", 4), (await MediaAsync(first)).Select(each => each.Replace("webSocket tls", "tcp tls")));

        goingBack.Dispose();
        _peers.Remove(goingBack);
        await Start(ReleasedPrograms.Latest, withKey).JoinedAsync();
        await GreetAsync();
        await AllSayAsync(count: 50);
        Assert.All(_peers, peer => Assert.Empty(peer.Duplicates()));

        static string[] BehindProxyAt(int port) => ["--listen", $"127.0.0.1:{port + 1}", "--advertise", $"ws://127.0.0.1:{port}/overlay"];
    }

    /// <summary>Each end of the chain is a leaf that allows a link to its neighbour only, so messages have no other way.</summary>
    [ReleasedFact]
    [Trait("Run", "Nightly")]
    public async Task Signatures_of_packs_should_hold_along_a_chain_through_a_released_peer()
    {
        var forwarder = Start(Today, [.. Listen, .. RequireSignatures()]);
        var released = Start(
            ReleasedPrograms.Latest, [.. Listen, .. RequireSignatures(), "--join", await ReportedAsync(forwarder, "address")]);
        await released.JoinedAsync();
        var last = Start(
            Today, ["--leaf", .. RequireSignatures(await OnlyLinkToAsync(released)), "--join", await ReportedAsync(released, "address")]);
        await last.JoinedAsync();
        await GreetAsync();

        await PublishPacksAsync(through: forwarder, released);
        await AllSayAsync(count: 200);

        Assert.Equal([await ReportedAsync(released, "id")], last.EverLinked);
        await AssertNoneRefusedOrHeardAgainAsync(forwarder, released, last);
    }

    [ReleasedFact]
    public async Task A_cluster_with_a_released_member_should_hear_everything_once()
    {
        var port = Ports.FreeInARow(3);
        var direct = Configure("hypertoken.link.cluster-port = 0");
        var first = Start(Today, [.. Member(0), .. direct]);
        await first.ReadyAsync();
        var second = Start(Today, [.. Member(1), .. direct]);
        var released = Start(ReleasedPrograms.Latest, Member(2));
        await GreetAsync();

        await PublishPacksAsync(through: first, released);
        await AllSayAsync(count: 200);

        await AssertNoneRefusedOrHeardAgainAsync(first, second, released);
        await Poll.UntilAsync(
            async () => await MediaAsync(second) is ["akkaRemote tls1.3", "tcp tls1.3"], () => "today's members do not link directly");

        string[] Member(int number) => MemberAt(port + number, seedPort: port);
    }

    public void Dispose()
    {
        foreach (var peer in _peers)
        {
            peer.Dispose();
            output.WriteLine(peer.Error);
        }

        _http.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static string[] MemberAt(int port, int seedPort) =>
        [.. Listen, "--cluster", $"127.0.0.1:{port}", "--cluster-seed", $"127.0.0.1:{seedPort}"];

    private static async Task<string> ReportedAsync(NodeProcess peer, string field) =>
        (await peer.ReadyAsync()).GetProperty(field).GetString()!;

    private static async Task<string> OnlyLinkToAsync(NodeProcess peer) =>
        $"hypertoken.allowed-peers = [\"{await ReportedAsync(peer, "id")}\"]";

    private static Task HeardAsync(string[] lines, IEnumerable<NodeProcess> hearers)
    {
        var missing = hearers.Select(peer => lines.Count(line => peer.TimesReceived(line) == 0));
        return Poll.UntilAsync(
            () => missing.Sum() == 0, () => $"of {lines[0]} to {lines[^1]}, the peers lack {string.Join(", ", missing)}");
    }

    private NodeProcess Start(string program, string[] options)
    {
        _peers.Add(NodeProcess.StartFrom(program, ["peer", .. options, "--admin", "127.0.0.1:0"]));
        return _peers[^1];
    }

    private string[] RequireSignatures(params string[] otherSettings) => Configure(["hypertoken.signatures = required", .. otherSettings]);

    private string[] Configure(params string[] settings)
    {
        var file = Path.Combine(_folder, $"{_peers.Count}.conf");
        File.WriteAllLines(file, settings);
        return ["--config", file];
    }

    /// <summary>Waits until the peers are one network: each has received a line from every other.</summary>
    private async Task GreetAsync()
    {
        await Task.WhenAll(_peers.Select(peer => peer.ReadyAsync()));
        await Poll.UntilAsync(() => _peers.All(peer => peer.EverLinked.Count > 0), () => "a peer has no link");
        await AllSayAsync(count: 1);
    }

    /// <summary>
    /// Starts a leaf of a new peer in this process, lets it publish a burst, and checks that all peers hear it and that packs have formed.
    /// The program would not do as the origin: it waits for each line before it reads the next, so its packs are a matter of luck.
    /// </summary>
    private async Task PublishPacksAsync(NodeProcess through, NodeProcess released)
    {
        using var system = ActorSystem.Create("origin", $"""
            {await OnlyLinkToAsync(through)}
            hypertoken.signatures = required
            hypertoken.publish.max-waiting = {Burst}
            hypertoken.publish.max-wait = {Poll.Timeout.TotalSeconds} s
            hypertoken.link.handshake-timeout = 30 s
            akka.loglevel = WARNING
            """);
        var origin = await system.HyperToken().StartPeerAsync(new PeerOptions { Keys = KeyPair.Generate() });
        await origin.JoinAsync(await origin.IntroduceAsync(await ReportedAsync(through, "address")));

        var lines = NewLines(Burst);
        await Task.WhenAll(lines.Select(line => origin.BroadcastAsync("line", Encoding.UTF8.GetBytes(line))));
        await HeardAsync(lines, _peers);

        // Without packs, each line would have a frame and a signature of its own.
        var frames = Assert.Single(await LinksAsync(through), link => link.Id == origin.Id.ToString()).FramesIn;
        var signatures = await CounterAsync(released, "signature_checked");
        output.WriteLine(
            $"{Burst} lines: the new peer has read {frames} frames, and the released peer has checked {signatures} signatures.");
        Assert.InRange(frames, 1, Burst / 2);
        Assert.InRange(signatures, 1, Burst / 2);
        await system.Terminate();
    }

    /// <summary>Broadcasts lines from all peers at the same time, and waits until the other peers have received them.</summary>
    private Task AllSayAsync(int count) => Task.WhenAll(_peers.Select(async speaker =>
    {
        var lines = NewLines(count);
        await speaker.BroadcastAsync(string.Join('\n', lines));
        await HeardAsync(lines, _peers.Except([speaker]));
    }));

    private string[] NewLines(int count) => [.. Enumerable.Range(0, count).Select(_ => $"line {++_lines}")];

    /// <summary>Repair could hide rejected signatures from the receivers, so this reads the counters too.</summary>
    private async Task AssertNoneRefusedOrHeardAgainAsync(params NodeProcess[] checkers)
    {
        foreach (var peer in checkers)
        {
            Assert.Equal(0, await CounterAsync(peer, "signature_forged"));
            Assert.Equal(0, await CounterAsync(peer, "signature_missing"));
        }

        Assert.All(_peers, peer => Assert.Empty(peer.Duplicates()));
    }

    private async Task<IReadOnlyList<LinkView>> LinksAsync(NodeProcess peer) =>
        JsonSerializer.Deserialize<LinksView>(await InspectAsync(peer, "admin/links"), JsonSerializerOptions.Web)!.Links;

    private async Task<string[]> MediaAsync(NodeProcess peer) =>
        [.. (await LinksAsync(peer)).Select(link => $"{link.Transport} {link.Encryption}").Order(StringComparer.Ordinal)];

    private async Task<long> CounterAsync(NodeProcess peer, string name)
    {
        var metrics = await InspectAsync(peer, "metrics");
        var line = Assert.Single(metrics.Split('\n'), line => line.StartsWith($"hypertoken_{name}_total", StringComparison.Ordinal));
        return long.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture);
    }

    private async Task<string> InspectAsync(NodeProcess peer, string path) =>
        await _http.GetStringAsync(new Uri(new Uri(await ReportedAsync(peer, "admin")), path));
}
