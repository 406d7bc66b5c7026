using Akka.Actor;
using Akka.Cluster;
using Akka.Discovery;
using HyperToken.Discovery.Bootstrap;

namespace HyperToken.Discovery.Tests;

[Trait("Category", "Slow")]
public sealed class ClusterBootstrapTests(Network network) : IClassFixture<Network>
{
    [Fact]
    public async Task Five_nodes_that_start_at_once_should_form_one_cluster_and_a_late_one_should_join_it()
    {
        var nodes = Enumerable.Range(0, 5).Select(_ => network.StartNode("five", requiredNodes: 3)).ToList();
        nodes.ForEach(node => ClusterBootstrap.Start(node.System));
        await ShouldBeOneClusterAsync(nodes);

        nodes.Add(network.StartNode("five", requiredNodes: 3));
        ClusterBootstrap.Start(nodes[^1].System);
        await ShouldBeOneClusterAsync(nodes);
    }

    [Fact]
    public async Task Nodes_should_wait_until_there_are_enough()
    {
        var (one, other) = (network.StartNode("two", requiredNodes: 2), network.StartNode("two", requiredNodes: 2));
        var waiting = ClusterBootstrap.Start(one.System);
        await Poll.UntilAsync(
            () => waiting.Obstacle?.EndsWith("and sees 1.", StringComparison.Ordinal) == true, "it says what it waits for");

        ClusterBootstrap.Start(other.System);
        await ShouldBeOneClusterAsync([one, other]);
        await Poll.UntilAsync(() => waiting.Obstacle is null, "it waits no longer");
    }

    [Fact]
    public async Task The_remaining_nodes_should_form_the_cluster_if_the_chosen_founder_dies()
    {
        const string DiesAsInACrash = "akka.coordinated-shutdown.run-by-actor-system-terminate = off";
        var nodes = Enumerable.Range(0, 4).Select(_ => network.StartNode("dying", requiredNodes: 3, DiesAsInACrash)).ToList();

        // The first one answers like the others, and never gets to form the cluster.
        var first = nodes.MinBy(node => node.SelfAddress, Member.AddressOrdering)!;
        ServiceDirectory.For(first.System)
            .Register(new Lookup("dying"), new ServiceDiscovery.ResolvedTarget(first.SelfAddress.Host, first.SelfAddress.Port));
        first.System.ActorOf(Props.Create<BootstrapActor>(TimeProvider.System), BootstrapActor.Name);

        nodes.Remove(first);
        var waiting = nodes.ConvertAll(node => ClusterBootstrap.Start(node.System));
        await Poll.UntilAsync(
            () => waiting.TrueForAll(node => node.Obstacle == $"{first.SelfAddress} is to form the cluster."), "the others wait for it");

        await first.System.Terminate();
        await ShouldBeOneClusterAsync(nodes);
    }

    [Fact]
    public async Task A_node_should_not_try_to_join_a_cluster_that_is_gone_because_others_have_heard_of_it()
    {
        var nodes = Enumerable.Range(0, 3)
            .Select(_ => network.StartNode("gone", requiredNodes: 2))
            .OrderBy(node => node.SelfAddress, Member.AddressOrdering)
            .ToArray();
        var (gone, other) = (nodes[2].SelfAddress, nodes[1]);
        await nodes[2].System.Terminate();

        // The other node answers as if it had just heard of the cluster.
        ServiceDirectory.For(other.System)
            .Register(new Lookup("gone"), new ServiceDiscovery.ResolvedTarget(other.SelfAddress.Host, other.SelfAddress.Port));
        other.System.ActorOf(Props.Create<BootstrapActor>(TimeProvider.System), BootstrapActor.Name).Tell(new KnownNodes([gone], []));

        var waiting = ClusterBootstrap.Start(nodes[0].System);
        await Poll.UntilAsync(
            () => waiting.Obstacle?.StartsWith($"{gone} does not answer", StringComparison.Ordinal) == true,
            "it finds out that nobody is there");
    }

    [Fact]
    public async Task If_the_network_is_cut_in_two_only_the_part_with_enough_nodes_should_form_a_cluster()
    {
        var rest = new Network();
        await rest.InitializeAsync();
        try
        {
            var nodes = Enumerable.Range(0, 5).Select(i => (i < 3 ? network : rest).StartNode("parts", requiredNodes: 3)).ToList();
            var started = nodes.ConvertAll(node => ClusterBootstrap.Start(node.System));
            await ShouldBeOneClusterAsync(nodes[..3]);
            await Poll.UntilAsync(
                () => started[3..].TrueForAll(node => node.Obstacle?.EndsWith("and sees 2.", StringComparison.Ordinal) == true),
                "the others wait");

            await rest.MergeAsync(network);
            await ShouldBeOneClusterAsync(nodes);
        }
        finally
        {
            await rest.DisposeAsync();
        }
    }

    [Fact]
    public async Task A_node_should_tell_of_a_second_cluster()
    {
        Cluster[] nodes = [network.StartNode("cut", requiredNodes: 1), network.StartNode("cut", requiredNodes: 1)];
        foreach (var node in nodes)
            await node.JoinAsync(node.SelfAddress).WaitAsync(Poll.Timeout);

        ClusterBootstrap.Start(nodes[0].System);
        await Poll.UntilAsync(
            async () => (await Akka.Discovery.Discovery.Get(nodes[1].System).Default.Lookup("cut", Poll.Timeout)).Addresses.Count == 1,
            "it is registered");
        var other = ClusterBootstrap.Start(nodes[1].System);
        await Poll.UntilAsync(
            () => other.Obstacle?.StartsWith($"{nodes[0].SelfAddress} is in another cluster", StringComparison.Ordinal) == true,
            "it tells of the first");
    }

    [Fact]
    public async Task A_node_should_vote_for_one_founder_at_a_time()
    {
        var node = network.StartNode("votes", requiredNodes: 2);
        var time = new SetTime();
        var voter = node.System.ActorOf(Props.Create<BootstrapActor>(time));
        var (one, other) = (node.SelfAddress.WithPort(1), node.SelfAddress.WithPort(2));
        Assert.True(await GrantsAsync(other));
        Assert.False(await GrantsAsync(one));
        Assert.True(await GrantsAsync(other));

        time.Now += BootstrapActor.VoteLifetime;
        Assert.True(await GrantsAsync(one));

        time.Now += BootstrapActor.VoteLifetime;
        voter.Tell(new KnownNodes([], [one, other]));
        Assert.False(await GrantsAsync(other), "It sees one that comes first.");
        voter.Tell(new KnownNodes([other], []));
        Assert.False(await GrantsAsync(one), "It sees a cluster.");

        async Task<bool> GrantsAsync(Address founder) => (await voter.Ask<Vote>(new VoteRequest(founder), Poll.Timeout)).IsGranted;
    }

    [Theory]
    [InlineData("akka.cluster.seed-nodes = [\"akka.tcp://shop@127.0.0.1:1\"]", "has seed nodes")]
    [InlineData("akka.actor.provider = remote", "akka.actor.provider = cluster")]
    public void A_node_that_cannot_find_its_cluster_safely_should_be_refused(string setting, string reason)
    {
        var system = network.Start(
            $"akka {{ actor.provider = cluster, remote.dot-netty.tcp {{ hostname = 127.0.0.1, port = 0 }} }}\n{setting}");
        Assert.Contains(reason, Assert.Throws<InvalidOperationException>(() => ClusterBootstrap.Start(system)).Message);
    }

    [Fact]
    public async Task An_unregistered_node_that_sends_a_request_should_be_listed_as_a_candidate()
    {
        var node = network.StartNode("askers", requiredNodes: 2);
        var asked = node.System.ActorOf(Props.Create<BootstrapActor>(TimeProvider.System));
        var (one, other) = (node.SelfAddress.WithPort(1), node.SelfAddress.WithPort(2));
        await asked.Ask<KnownNodes>(new KnownNodesRequest(one), Poll.Timeout);
        Assert.Contains(one, (await asked.Ask<KnownNodes>(new KnownNodesRequest(other), Poll.Timeout)).Candidates);
    }

    [Fact]
    public void A_node_should_look_for_one_cluster()
    {
        var node = network.StartNode("twice", requiredNodes: 2);
        ClusterBootstrap.Start(node.System);
        Assert.Contains("already", Assert.Throws<InvalidOperationException>(() => ClusterBootstrap.Start(node.System)).Message);
    }

    private static async Task ShouldBeOneClusterAsync(IReadOnlyCollection<Cluster> nodes)
    {
        var all = nodes.Select(node => node.SelfAddress).ToHashSet();
        foreach (var node in nodes)
        {
            await Poll.UntilAsync(
                () => all.SetEquals(node.State.Members.Where(member => member.Status == MemberStatus.Up).Select(member => member.Address)),
                $"{node.SelfAddress} is in a cluster with all others");
        }
    }

    private sealed class SetTime : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
