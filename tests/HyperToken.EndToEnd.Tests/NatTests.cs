using System.Diagnostics;
using Xunit.Abstractions;

namespace HyperToken.EndToEnd.Tests;

/// <summary>Peers behind NAT or firewalls. The first two machines are public, and the others are the routers of offices.</summary>
[Trait("Run", "Nightly")]
public sealed class NatTests(ITestOutputHelper output) : IDisposable
{
    private const int MachineCount = 5;
    private const string Warning = "Other peers cannot dial peer";

    private readonly Lazy<Machines> _machines = new(() => new Machines(MachineCount));
    private readonly Stack<IDisposable> _started = [];
    private readonly PeerGroups _network = new();

    [MachinesFact]
    public async Task Peers_behind_NAT_should_warn_once_become_leaves_and_be_reached()
    {
        PeerGroup[] servers = [await StartPublicAsync(0, count: 3), await StartPublicAsync(1, count: 3)];
        PeerGroup[] offices =
            [await StartInAsync(NewOffice(2), 8), await StartInAsync(NewOffice(3), 8), await StartInAsync(NewOffice(4), 8)];
        var clock = Stopwatch.StartNew();

        await PeerGroups.UntilRolesAsync(offices, roles => roles.All(role => role == "leaf"));
        output.WriteLine($"All are leaves {clock.Elapsed.TotalSeconds:0} s after the last has started.");
        await PeerGroups.UntilRolesAsync(servers, roles => roles.Sum(int.Parse) == 24 && roles.Max(int.Parse) <= 6);

        await AssertAllSendsArriveAsync();
        await AssertCountAsync(offices[0], others: 29);
        Assert.Equal(["6"], await offices[1].AskAsync("claim", "seat"));
        Assert.All(offices, office => Assert.Equal(8, office.Log.Count(line => line.Contains(Warning))));
        Assert.All(servers, server => Assert.DoesNotContain(server.Log, line => line.Contains(Warning)));
    }

    [MachinesFact]
    public async Task A_network_of_supernodes_should_get_five_that_can_be_dialled()
    {
        const string Settings = "hypertoken.strategy = supernode";
        List<PeerGroup> servers = [];
        foreach (var machine in (int[])[0, 1])
            servers.Add(await _network.StartAsync(_machines.Value.On(machine), Machines.AddressOf(machine), count: 3, Settings));

        List<PeerGroup> offices = [];
        foreach (var router in (int[])[2, 3, 4])
            offices.Add(await StartInAsync(NewOffice(router), count: 8, Settings));

        var clock = Stopwatch.StartNew();
        await PeerGroups.UntilRolesAsync(servers, roles => roles.Count(role => role is not ("leaf" or "alone")) >= 5);
        output.WriteLine($"Five are supernodes {clock.Elapsed.TotalSeconds:0} s after the last peer has started.");

        await PeerGroups.UntilRolesAsync(offices, roles => roles.All(role => role == "leaf"));
        await AssertAllSendsArriveAsync();
    }

    [MachinesFact]
    public async Task A_leaf_should_become_a_server_again_once_it_can_be_dialled()
    {
        await StartPublicAsync(0, count: 3);
        var office = NewOffice(2);
        var peers = await StartInAsync(office, 2);
        await PeerGroups.UntilRolesAsync([peers], roles => roles is ["leaf", "leaf"]);

        office.OpenFirewall();

        await PeerGroups.UntilRolesAsync([peers], roles => roles is ["0", "0"]);
        await AssertAllSendsArriveAsync();
        await AssertCountAsync(peers, others: 4);
    }

    [MachinesFact]
    public async Task A_permanent_supernode_should_only_warn_and_a_peer_without_the_check_should_stay_silent()
    {
        var servers = await StartPublicAsync(0, count: 4);
        var silent = await StartInAsync(NewOffice(2), 1, "hypertoken.link.check-reachability = off");
        var permanent = await StartInAsync(NewOffice(3), 1, "hypertoken.supernode.permanent = on");

        await Poll.UntilAsync(() => permanent.Log.Any(line => line.Contains("it stays a server")), () => string.Join('\n', permanent.Log));

        Assert.Equal(["0", "0"], await PeerGroups.AskAsync([silent, permanent], "roles"));
        Assert.DoesNotContain(silent.Log, line => line.Contains(Warning));
        await AssertAllSendsArriveAsync();
        await AssertCountAsync(servers, others: 5);
    }

    [MachinesFact]
    public async Task Peers_that_a_firewall_separates_should_reach_each_other_through_a_third()
    {
        await StartPublicAsync(0, count: 1);
        _machines.Value.Mute(from: 1, to: 2);
        PeerGroup[] separated = [await StartPublicAsync(1, count: 2), await StartPublicAsync(2, count: 2)];
        await Poll.UntilAsync(async () => await separated[1].AskAsync("count") is [not "0", _], () => "the last peer has not joined");

        await AssertAllSendsArriveAsync();
        await AssertCountAsync(separated[1], others: 4);
    }

    [LoadBalancerFact("nginx")]
    public async Task A_peer_behind_a_proxy_should_stay_a_server_if_the_proxy_works()
    {
        Assert.Null(Machines.SkipReason);
        const int Port = 4100;
        var servers = await StartPublicAsync(0, count: 3);
        Office[] offices = [NewOffice(2), NewOffice(3), NewOffice(4)];
        Keep(LoadBalancer.BeforePeer(_machines.Value.On(2), Machines.AddressOf(2), offices[0].Address, Port));
        var onRouter = await StartBehindProxyAsync(offices[0], proxyMachine: 2);

        // Its links come from another address than the one that it advertises.
        offices[1].OpenFirewall();
        Keep(LoadBalancer.BeforePeer(_machines.Value.On(1), Machines.AddressOf(1), offices[1].Address, Port));
        var elsewhere = await StartBehindProxyAsync(offices[1], proxyMachine: 1);

        // It starts last, so the others' checks have ended when it warns.
        var withoutProxy = await StartBehindProxyAsync(offices[2], proxyMachine: 4);
        await Poll.UntilAsync(() => withoutProxy.Error.Contains(Warning), () => withoutProxy.Error);

        Assert.DoesNotContain(Warning, onRouter.Error + elsewhere.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(servers.Log, line => line.Contains(Warning));
        await AssertCountAsync(servers, others: 5);

        async Task<NodeProcess> StartBehindProxyAsync(Office office, int proxyMachine)
        {
            var peer = Keep(NodeProcess.StartOn(
                office.On,
                [
                    "peer", "--listen", $"{office.Address}:{Port + 1}", "--open", "--join", _network.Bootstrap!,
                    "--advertise", $"ws://{Machines.AddressOf(proxyMachine)}:{Port}/overlay",
                ]));
            await peer.JoinedAsync();
            return peer;
        }
    }

    [ReleasedFact]
    public async Task Released_peers_should_share_such_a_network()
    {
        Assert.Null(Machines.SkipReason);
        await StartPublicAsync(0, count: 4);
        var offices = new[] { NewOffice(2), NewOffice(3) };
        NodeProcess[] released =
            [StartReleased(_machines.Value.On(1), Machines.AddressOf(1)), StartReleased(offices[1].On, offices[1].Address)];
        await Task.WhenAll(released.Select(peer => peer.JoinedAsync()));
        var peers = await StartInAsync(offices[0], 4);
        await PeerGroups.UntilRolesAsync([peers], roles => roles.All(role => role == "leaf"));

        await peers.AskAsync("broadcast");

        await Poll.UntilAsync(() => released.All(peer => peer.Messages > 0), () => "a released peer lacks the broadcast");
        var ids = await Task.WhenAll(released.Select(async peer => (await peer.ReadyAsync()).GetProperty("id").GetString()!));
        Assert.All(await _network.SendToAsync([.. ids, .. await _network.IdsAsync()]), outcome => Assert.Equal("Delivered", outcome));
    }

    public void Dispose()
    {
        _network.Dispose();
        while (_started.TryPop(out var started))
            started.Dispose();
        if (_machines.IsValueCreated)
            _machines.Value.Dispose();
    }

    private static async Task AssertCountAsync(PeerGroup origin, int others) =>
        Assert.Equal([$"{others}", "complete"], await origin.AskAsync("count"));

    private async Task AssertAllSendsArriveAsync() =>
        Assert.All(await _network.SendToAsync(await _network.IdsAsync()), outcome => Assert.Equal("Delivered", outcome));

    private Task<PeerGroup> StartPublicAsync(int machine, int count) =>
        _network.StartAsync(_machines.Value.On(machine), Machines.AddressOf(machine), count);

    private Task<PeerGroup> StartInAsync(Office office, int count, string settings = "") =>
        _network.StartAsync(office.On, office.Address, count, settings);

    private NodeProcess StartReleased(string[] machine, string host) =>
        Keep(NodeProcess.Launch(
            machine, ReleasedPrograms.Latest, ["peer", "--listen", $"{host}:4100", "--join", _network.Bootstrap!]));

    private Office NewOffice(int router) => Keep(new Office(_machines.Value, MachineCount, router));

    private T Keep<T>(T started)
        where T : IDisposable
    {
        _started.Push(started);
        return started;
    }
}
