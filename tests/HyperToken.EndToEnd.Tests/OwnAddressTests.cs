using System.Diagnostics;
using System.Text.Json;
using Xunit.Abstractions;

namespace HyperToken.EndToEnd.Tests;

/// <summary>Peers in clouds, offices, containers and homes. All run the command of docs/recipes/deploy.md, without --advertise.</summary>
[Trait("Run", "Nightly")]
public sealed class OwnAddressTests(ITestOutputHelper output) : IDisposable
{
    private const int Port = 4100;
    private const string Warning = "Other peers cannot dial peer";

    /// <summary>Logged after a check that has asked witnesses outside the peer's site.</summary>
    private const string PartlyDialable = "At least half of its neighbours can dial peer";

    private static readonly string Today = AppContext.BaseDirectory;

    private readonly Lazy<Internet> _internet = new();
    private readonly List<Peer> _peers = [];
    private readonly List<PeerGroup> _senders = [];
    private string? _bootstrap;

    private Internet Internet => _internet.Value;

    [MachinesFact]
    public async Task A_cloud_VM_should_stay_a_server_and_advertise_the_address_that_works()
    {
        var cloud = Internet.AddSite("10.0.0");
        var vm = await StartFirstAsync(cloud.AddHost(Port, Port), cloud.OuterAddress);
        var laptop = await StartAsync(NewHome());
        await UntilAsync([laptop], peer => peer.IsLeaf);
        await UntilAsync([vm], peer => peer.Address == AddressOf(cloud.OuterAddress));

        await StartAsync(Internet.AddPublic());
        await UntilAsync([await StartAsync(NewHome())], peer => peer.IsLeaf);

        await AssertAllSendsArriveAsync(from: Internet.AddPublic());
        await SayAsync("hello", _peers, hearers: _peers);
        Assert.Equal(AddressOf(cloud.OuterAddress), vm.Address);
        Assert.DoesNotContain(Warning, vm.Process.Error, StringComparison.Ordinal);
    }

    [MachinesFact]
    public async Task An_office_should_keep_its_traffic_inside_and_not_depend_on_its_rented_server()
    {
        const int Lines = 100;
        const int LineBytes = 10_000;
        var rented = Internet.AddPublic();
        await StartFirstAsync(rented, rented.Address);
        var site = Internet.AddSite("192.168.1");
        var office = await StartAllAsync(Enumerable.Range(0, 12).Select(_ => site.AddHost()));
        await UntilCheckedAsync(office);
        await UntilAsync(office, peer => !peer.IsLeaf);
        await SayAsync("before", office, hearers: _peers);

        var before = site.BytesOnLine;
        for (var line = 0; line < Lines; line++)
            await SayAsync($"{line} {new string('x', LineBytes)}", [office[line % office.Length]], hearers: _peers);

        var copies = (double)(site.BytesOnLine - before) / (Lines * LineBytes);
        site.GoOffline();
        var clock = Stopwatch.StartNew();
        await SayAsync("offline", office, hearers: office);

        output.WriteLine($"{copies:0.0} copies on the line. Offline, all lines arrive after {clock.Elapsed.TotalSeconds:0.0} s.");
        Assert.InRange(copies, 1, 3);
    }

    [MachinesFact]
    public async Task A_visitor_should_make_no_server_of_a_private_subnet_a_leaf()
    {
        var site = Internet.AddSite("10.0.0");
        var gateway = site.AddHost(Port, Port);
        var first = await StartFirstAsync(gateway, gateway.Address);
        var others = await StartAllAsync(Enumerable.Range(0, 9).Select(_ => site.AddHost()));
        var sender = await StartSenderAsync(site.AddHost());

        _bootstrap = $"{site.OuterAddress}:{Port}";
        var visitor = await StartAsync(Internet.AddPublic());
        await SayAsync("hello", _peers, hearers: _peers);
        Array.ForEach(others, server => server.Inspect($"lookup/{visitor.Id}"));
        await UntilCheckedAsync(others);

        Assert.All([first, .. others], server => Assert.Equal(AddressOf(server.Host.Address), server.Address));
        Assert.All([first, .. others], server => Assert.DoesNotContain(Warning, server.Process.Error, StringComparison.Ordinal));
        Assert.Equal(["12"], await sender.AskAsync("claim", "seat"));
    }

    [MachinesFact]
    public async Task Containers_with_the_same_address_should_find_their_hosts_and_outlast_the_first()
    {
        var hosts = Enumerable.Range(0, 3).Select(_ => Internet.AddSite("172.17.0")).ToArray();
        var first = await StartFirstAsync(hosts[0].AddHost(Port, Port), hosts[0].OuterAddress);
        var others = await StartAllAsync(hosts[1..].Select(host => host.AddHost(Port, Port)));
        await UntilAsync(_peers, peer => peer.Address == AddressOf(hosts[_peers.IndexOf(peer)].OuterAddress));
        await UntilAsync(others, peer => others.All(other => other == peer || peer.Process.EverLinked.Contains(other.Id)));

        first.Process.Kill();

        for (var line = 0; line < 5; line++)
            await SayAsync($"line {line}", others, hearers: others);
    }

    [MachinesFact]
    public async Task A_container_should_warn_if_only_its_operator_knows_its_outer_port()
    {
        var server = Internet.AddPublic();
        await StartFirstAsync(server, server.Address);

        var container = await StartAsync(Internet.AddSite("172.17.0").AddHost(outerPort: 5000, Port));

        await UntilAsync([container], peer => peer.Process.Error.Contains("use --advertise", StringComparison.Ordinal));
    }

    [MachinesFact]
    public async Task A_peer_should_follow_a_new_address_from_DHCP()
    {
        var lan = Internet.AddSite("192.168.1");
        var server = lan.AddHost();
        await StartFirstAsync(server, server.Address);
        var mover = (await StartAllAsync([lan.AddHost(), lan.AddHost(), lan.AddHost()]))[0];
        var sender = await StartSenderAsync(lan.AddHost());
        Assert.Equal(["Delivered"], await sender.AskAsync("send", mover.Id));

        mover.Host.Configure("192.168.1.100");
        var clock = Stopwatch.StartNew();

        await UntilAsync([mover], peer => peer.Address == AddressOf("192.168.1.100"));
        await SayAsync("moved", _peers, hearers: _peers);
        await Poll.UntilAsync(async () => await sender.AskAsync("send", mover.Id) is ["Delivered"], () => "no send arrives");
        output.WriteLine($"Broadcasts and sends arrive {clock.Elapsed.TotalSeconds:0.0} s after the move.");
        Assert.DoesNotContain(Warning, mover.Process.Error, StringComparison.Ordinal);
    }

    [MachinesFact]
    public async Task Public_machines_should_dial_no_private_address_and_an_office_should_find_itself()
    {
        var machines = Enumerable.Range(0, 5).Select(_ => Internet.AddPublic()).ToArray();
        Peer[] servers = [await StartFirstAsync(machines[0], machines[0].Address), .. await StartAllAsync(machines[1..])];
        var site = Internet.AddSite("192.168.0");
        var office = await StartAllAsync(Enumerable.Range(0, 12).Select(_ => site.AddHost()));
        var homes = await StartAllAsync(Enumerable.Range(0, 8).Select(_ => NewHome()));
        await UntilAsync(homes, peer => peer.IsLeaf);

        await UntilAsync(office, peer => office.Any(mate => peer.Process.EverLinked.Contains(mate.Id)));
        await SayAsync("hello", [servers[0], office[0], homes[0]], hearers: _peers);

        Assert.All(machines, machine => Assert.Equal(0, machine.PacketsForPrivateAddresses));
    }

    [ReleasedFact(NeedsMachines = true)]
    public async Task Released_peers_should_share_the_network_with_a_peer_that_learns_its_address()
    {
        var cloud = Internet.AddSite("10.0.0");
        var vm = await StartFirstAsync(cloud.AddHost(Port, Port), cloud.OuterAddress);
        await StartAsync(Internet.AddPublic(), ReleasedPrograms.Latest);
        await StartAsync(Internet.AddPublic(), ReleasedPrograms.Latest);
        await StartAllAsync([Internet.AddPublic(), Internet.AddPublic(), NewHome()]);
        await UntilAsync([vm], peer => peer.Address == AddressOf(cloud.OuterAddress));
        await UntilAsync([await StartAsync(NewHome(), ReleasedPrograms.Latest)], peer => peer.IsLeaf);

        await SayAsync("hello", _peers, hearers: _peers);
        await AssertAllSendsArriveAsync(from: Internet.AddPublic());
    }

    public void Dispose()
    {
        _senders.ForEach(sender => sender.Dispose());
        _peers.ForEach(peer => peer.Process.Dispose());
        if (_internet.IsValueCreated)
            Internet.Dispose();
    }

    private static string AddressOf(string ip) => $"ws://{ip}:{Port}/overlay";

    private static async Task UntilAsync(IEnumerable<Peer> peers, Func<Peer, bool> condition)
    {
        foreach (var peer in peers)
            await Poll.UntilAsync(() => condition(peer), () => $"{peer.Host.Address} is {peer.Inspect("peer")}: {peer.Process.Error}");
    }

    /// <summary>Waits until a witness outside has failed to dial each of the peers.</summary>
    private static Task UntilCheckedAsync(IEnumerable<Peer> peers) =>
        UntilAsync(peers, peer => peer.Process.Error.Contains(PartlyDialable) || peer.Process.Error.Contains(Warning));

    private static async Task SayAsync(string text, IReadOnlyList<Peer> speakers, IReadOnlyList<Peer> hearers)
    {
        foreach (var speaker in speakers)
            await speaker.Process.BroadcastAsync($"{text} from {speaker.Id}");

        await UntilAsync(
            hearers, hearer => speakers.All(speaker => speaker == hearer || hearer.Process.TimesReceived($"{text} from {speaker.Id}") > 0));
    }

    private Internet.Host NewHome() => Internet.AddSite($"192.168.{10 + _peers.Count}").AddHost();

    /// <summary>Starts the peer through which all others join, at this IP address.</summary>
    private async Task<Peer> StartFirstAsync(Internet.Host host, string joinAddress)
    {
        var first = await StartAsync(host);
        _bootstrap = $"{joinAddress}:{Port}";
        return first;
    }

    private async Task<Peer[]> StartAllAsync(IEnumerable<Internet.Host> hosts)
    {
        List<Peer> started = [];
        foreach (var host in hosts)
            started.Add(await StartAsync(host));

        return [.. started];
    }

    private async Task<Peer> StartAsync(Internet.Host host, string? release = null)
    {
        string[] command = ["peer", "--listen", $"0.0.0.0:{Port}", "--admin", Peer.Admin, "--log-level", "info"];

        // The release is open without being told, and does not know the option.
        command = release is null ? [.. command, "--open"] : command;
        var process = NodeProcess.StartFrom(release ?? Today, host.On, _bootstrap is null ? command : [.. command, "--join", _bootstrap]);
        var peer = new Peer(host, process);
        _peers.Add(peer);
        peer.Id = (await process.ReadyAsync()).GetProperty("id").GetString()!;
        await (_bootstrap is null ? Task.CompletedTask : process.JoinedAsync());
        return peer;
    }

    /// <summary>The command has no direct messages and stays for no claim, so a program that uses the library sends those.</summary>
    private async Task<PeerGroup> StartSenderAsync(Internet.Host host)
    {
        _senders.Add(new PeerGroup(host.On, host.Address, count: 1, _bootstrap, settings: ""));
        await _senders[^1].AskAsync("send", _peers[0].Id);
        return _senders[^1];
    }

    private async Task AssertAllSendsArriveAsync(Internet.Host from)
    {
        var sender = await StartSenderAsync(from);
        Assert.All(await sender.AskAsync(["send", .. _peers.Select(peer => peer.Id)]), outcome => Assert.Equal("Delivered", outcome));
    }

    private sealed class Peer(Internet.Host host, NodeProcess process)
    {
        public const string Admin = "127.0.0.1:9100";

        public Internet.Host Host => host;

        public NodeProcess Process => process;

        public string Id { get; set; } = "";

        public string? Address => Inspect("peer").GetProperty("address").GetString();

        public bool IsLeaf => Inspect("peer").GetProperty("mode").GetString() == "leaf";

        public JsonElement Inspect(string query) =>
            JsonDocument.Parse(host.Run($"curl --silent --show-error --noproxy * http://{Admin}/admin/{query}")).RootElement;
    }
}
