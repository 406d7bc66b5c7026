using System.Globalization;
using System.Net;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Simulation.Search;
using HyperToken.Simulation.Sites;

namespace HyperToken.Simulation.Tests.Runs;

/// <summary>Small networks whose peers have IP addresses. None of them is told which address to advertise.</summary>
public sealed class SiteTests
{
    private static readonly PeerSettings Settings = new() { ChecksReachability = true };

    private SiteRun _run = new(Settings, seed: 1);
    private int _outerAddresses;

    [Fact]
    public void No_random_network_should_break_an_invariant_or_be_worse_than_without_the_check()
    {
        var count = int.Parse(Environment.GetEnvironmentVariable("HYPERTOKEN_SITE_SEEDS") ?? "40", CultureInfo.InvariantCulture);

        var findings = Enumerable.Range(1, count).AsParallel().AsOrdered().SelectMany(seed => new AddressRun((ulong)seed).Run()).ToArray();

        Assert.True(findings is [], string.Join('\n', findings.Select(each => $"seed {each.Seed}: {each.Invariant}: {each.Figures}")));
    }

    [Theory]
    [InlineData(1142)] // The only witness of a cloud VM is starved, and the VM then has no neighbour for a while.
    [InlineData(4413)] // An office cannot dial the supernodes that another office has elected.
    [InlineData(5768)] // An office cannot dial its own forwarded port, behind which the only other supernode is.
    public void A_random_network_that_once_failed_should_keep_every_invariant(ulong seed) => Assert.Empty(new AddressRun(seed).Run());

    [Fact]
    public void A_cloud_VM_should_not_become_a_leaf_while_nobody_has_tried_its_outer_address()
    {
        Start(NewPublic()).StarvedDialBacks = 1;
        var vm = Start(NewSite("10.0.0", count: 1, Host.Port)[0]);

        RunFor(seconds: 60);

        Assert.Equal((false, vm.Host.OuterAddress), (vm.HasEverWithheldAddress, vm.Contact.Address));
    }

    [Fact]
    public void A_cloud_VM_should_stay_a_server_and_advertise_its_outer_address()
    {
        var vm = Start(NewSite("10.0.0", count: 1, forwardedPort: Host.Port)[0]);
        var laptop = Start(NewHome());
        RunFor(seconds: 30);
        var newcomers = new[] { Start(NewPublic()), Start(NewHome()) };
        RunFor(seconds: 30);

        Assert.Equal(vm.Host.OuterAddress, vm.Contact.Address);
        Assert.Equal([false, true, false, true], _run.Alive.Select(peer => peer.HasEverWithheldAddress));
        Assert.Equal(0, _run.CountLostSends([vm, laptop, .. newcomers]));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(20)]
    public void An_office_that_joins_a_rented_server_should_use_its_line_as_little_as_without_the_check(int secondsBetweenStarts)
    {
        var withCheck = PayloadsOnTheLine();
        Assert.All(_run.Alive, peer => Assert.Equal(ContactMode.Server, peer.Contact.Mode));
        _run = new SiteRun(new PeerSettings(), seed: 1);

        Assert.InRange(withCheck, 1, PayloadsOnTheLine() * 3 / 2);

        int PayloadsOnTheLine()
        {
            Start(NewPublic());
            foreach (var host in NewSite("192.168.1", count: 12))
            {
                Start(host);
                RunFor(secondsBetweenStarts);
            }

            RunFor(seconds: 60);
            Assert.Equal(0, _run.CountLostBroadcasts());
            return _run.Alive.Sum(peer => peer.Links.PayloadsAcrossSites);
        }
    }

    [Fact]
    public void An_office_should_become_leaves_if_more_servers_are_outside_and_stay_so()
    {
        StartAll(Enumerable.Range(0, 8).Select(_ => NewPublic()));
        var office = StartAll(NewSite("192.168.1", count: 4));
        RunFor(seconds: 60);
        var records = Array.ConvertAll(office, peer => peer.Contact);

        RunFor(seconds: 3_600);

        Assert.All(office, peer => Assert.True(peer.HasWithheldAddress));
        Assert.Equal(records, office.Select(peer => peer.Contact));
    }

    [Fact]
    public void A_visitor_should_make_no_server_of_a_private_subnet_a_leaf()
    {
        var servers = StartAll(NewSite("10.0.0", count: 10, forwardedPort: Host.Port));
        RunFor(seconds: 30);
        var visitor = Start(NewPublic());
        RunFor(seconds: 10);

        Assert.Equal(0, _run.CountLostSends([visitor]));
        RunFor(seconds: 600);

        Assert.All(servers, server => Assert.Equal(server.Host.LocalAddress, server.Contact.Address));
        Assert.DoesNotContain(servers, server => server.HasEverWithheldAddress);
    }

    [Fact]
    public void Containers_with_the_same_address_should_find_their_hosts_and_outlast_the_first()
    {
        var containers = StartAll(Enumerable.Range(0, 3).Select(_ => NewSite("172.17.0", count: 1, forwardedPort: Host.Port)[0]));
        RunFor(seconds: 10);

        containers[0].IsUp = false;

        Assert.All(containers, container => Assert.Equal(container.Host.OuterAddress, container.Contact.Address));
        Assert.Equal(0, _run.CountLostBroadcasts());
    }

    [Fact]
    public void A_public_machine_should_dial_no_private_address_and_an_office_should_find_itself()
    {
        var servers = StartAll(Enumerable.Range(0, 2).Select(_ => NewPublic()));
        var site = new Site(NextOuterAddress());
        var office = StartAll(Enumerable.Range(2, 6).Select(last => new Host(IPAddress.Parse($"192.168.{last % 2}.{last}"), site)));
        StartAll(Enumerable.Range(0, 14).Select(_ => NewHome()));

        RunFor(seconds: 600);

        Assert.All(servers, server => Assert.DoesNotContain(server.Links.DialledInVain, address => address.Contains("192.168.")));
        Assert.All(office, peer => Assert.All(office, mate => Assert.True(mate == peer || peer.Links.Find(mate.Id) is not null)));
    }

    [Fact]
    public void One_public_peer_should_serve_thirty_at_home()
    {
        Start(NewPublic());
        var homes = StartAll(Enumerable.Range(0, 30).Select(_ => NewHome()));

        RunFor(seconds: 20);

        Assert.All(homes, home => Assert.True(home.HasWithheldAddress));
        Assert.Equal((0, 0), (_run.CountLostSends(_run.Alive), _run.CountLostBroadcasts()));
    }

    [Fact]
    public void A_starved_witness_should_make_nobody_a_leaf()
    {
        Start(NewPublic()).StarvedDialBacks = 4;
        var peer = Start(NewPublic());

        RunFor(seconds: 120);

        Assert.Equal((false, OwnReachability.Dialable), (peer.HasEverWithheldAddress, peer.Reachability));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    public void A_network_of_supernodes_should_have_five_that_can_be_dialled_after_twenty_seconds(ulong seed)
    {
        _run = new SiteRun(Settings with { Strategy = RoutingStrategy.Supernode }, seed);
        StartAll(Enumerable.Range(0, 6).Select(_ => NewPublic()));
        StartAll(Enumerable.Range(0, 24).Select(_ => NewHome()));

        RunFor(seconds: 20);

        var supernodes = _run.Alive.Where(peer => peer.Contact.Mode == ContactMode.Server).ToArray();
        Assert.Equal((5, 5), (supernodes.Length, supernodes.Count(supernode => supernode.Host.Site is null)));
    }

    /// <summary>Supernodes in two offices could not dial each other, and sends between their leaves would fail.</summary>
    /// <param name="outerFormat">The outer addresses lie on the internet, or in a company's LAN.</param>
    /// <param name="officesAfterSeconds">The offices start before the first election, just after it, or much later.</param>
    [Theory]
    [InlineData("198.18.{0}.1", 0)]
    [InlineData("10.0.0.{0}", 0)]
    [InlineData("10.0.0.{0}", 12)]
    [InlineData("10.0.0.{0}", 30)]
    public void Offices_should_leave_the_role_of_supernode_to_peers_that_all_can_dial(string outerFormat, int officesAfterSeconds)
    {
        IPAddress Outer(int number) => IPAddress.Parse(string.Format(CultureInfo.InvariantCulture, outerFormat, number + 2));
        for (var seed = 1UL; seed <= 10; seed++)
        {
            _run = new SiteRun(Settings with { Strategy = RoutingStrategy.Supernode }, seed);
            StartAll(Enumerable.Range(0, 6).Select(number => new Host(Outer(number), site: null)));
            RunFor(officesAfterSeconds);
            for (var office = 6; office < 9; office++)
                StartAll(new Site(Outer(office)).AddHosts($"192.168.{office}", count: 8, forwardedPort: null));

            RunFor(seconds: 90);

            var supernodes = _run.Alive.Where(peer => peer.Contact.Mode == ContactMode.Server).ToArray();
            Assert.InRange(supernodes.Length, 5, 6);
            Assert.All(supernodes, supernode => Assert.Null(supernode.Host.Site));
            Assert.Equal(0, _run.CountLostSends(_run.Alive));
        }
    }

    /// <summary>Returns at every step of the way from a leaf to a server of its own.</summary>
    public static TheoryData<int> OfflineSeconds => [.. Enumerable.Range(5, 16).Select(step => 2 * step), 300];

    /// <summary>The seed decides whether repair or a supernode reaches the returning leaf first.</summary>
    [Theory]
    [MemberData(nameof(OfflineSeconds))]
    public void What_a_leaf_has_published_offline_should_reach_every_server_when_it_returns(int offlineSeconds) =>
        Assert.All(Enumerable.Range(1, 20), seed => PublishOfflineAndReturn(offlineSeconds, (ulong)seed));

    private void PublishOfflineAndReturn(int offlineSeconds, ulong seed)
    {
        var repair = new RepairSettings { Window = TimeSpan.FromSeconds(12), Retention = TimeSpan.FromSeconds(24) };
        _run = new SiteRun(Settings with { Broadcast = new BroadcastSettings { Repair = repair } }, seed);
        _outerAddresses = 0;
        var servers = StartAll(Enumerable.Range(0, 4).Select(_ => NewPublic()));
        var laptop = Start(NewHome());
        RunFor(seconds: 30);

        laptop.Host.Site!.IsOnline = false;
        List<MessageId> lines = [];
        for (var line = 0; line < 10; line++)
        {
            var delay = line * TimeSpan.FromSeconds(offlineSeconds) / 10;
            laptop.After(delay, () => lines.Add(laptop.Local.Broadcast("line", default, laptop.Now)));
        }

        RunFor(offlineSeconds);
        laptop.Host.Site.IsOnline = true;
        RunFor(seconds: 120);

        Assert.All(servers, server => Assert.Equal(lines.ToHashSet(), server.Delivered.ToHashSet()));
        Assert.All(servers, server => Assert.Equal(10, server.Delivered.Count));
    }

    private void RunFor(int seconds) => _run.Network.RunFor(TimeSpan.FromSeconds(seconds));

    /// <summary>All peers join through the first.</summary>
    private SitePeer Start(Host host) => _run.Start(host, _run.Network.Peers.FirstOrDefault());

    private SitePeer[] StartAll(IEnumerable<Host> hosts) => [.. hosts.Select(Start)];

    private IPAddress NextOuterAddress() => IPAddress.Parse($"198.18.{++_outerAddresses}.1");

    private Host NewPublic() => new(NextOuterAddress(), site: null);

    private Host NewHome() => NewSite($"192.168.{_outerAddresses}", count: 1)[0];

    private Host[] NewSite(string subnet, int count, int? forwardedPort = null) =>
        new Site(NextOuterAddress()).AddHosts(subnet, count, forwardedPort);
}
