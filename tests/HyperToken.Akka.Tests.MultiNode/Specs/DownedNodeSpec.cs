using Akka.Cluster;
using Akka.Remote.Transport;
using HyperToken.MultiNode.Kit;

namespace HyperToken.MultiNode.Specs;

/// <summary>The split-brain resolver downs a node that was cut off. Its peer leaves, and the node comes back as a new one.</summary>
public sealed class DownedNodeSpec : ClusterSpec
{
    private readonly Nodes _nodes;

    public DownedNodeSpec() : this(new Nodes())
    {
    }

    private DownedNodeSpec(Nodes nodes) : base(nodes, typeof(DownedNodeSpec)) => _nodes = nodes;

    [MultiNodeFact]
    public async Task A_downed_node_should_leave_and_may_come_back()
    {
        await JoinAllAsync();
        await PublishAsync(50);
        await UntilReceivedAsync(50, Roles);
        await EnterBarrierAsync("all have heard each other");

        await RunOnAsync(
            () => ForEachLinkAsync((node, other) => TestConductor.Blackhole(node, other, ThrottleTransportAdapter.Direction.Both)),
            _nodes.First);
        await EnterBarrierAsync("one node is cut off");

        await RunOnAsync(
            async () =>
            {
                await Member.WhenTerminated;
                Assert.True(Peer.Peer.Stopped.IsCancellationRequested);
            },
            _nodes.CutOff);
        await RunOnAsync(
            () => EventuallyAsync(() => Assert.Equal(_nodes.Staying.Length, Cluster.Get(Member).State.Members.Count)), _nodes.Staying);
        await RunOnAsync(() => KnowAsync(_nodes.Staying.Length - 1), _nodes.Staying);
        await EnterBarrierAsync("it is downed");

        await RunOnAsync(
            () => ForEachLinkAsync((node, other) => TestConductor.PassThrough(node, other, ThrottleTransportAdapter.Direction.Both)),
            _nodes.First);
        await EnterBarrierAsync("the cut has healed");

        await RunOnAsync(JoinClusterAsync, _nodes.CutOff);
        await KnowAsync(Roles.Count - 1);
        await EnterBarrierAsync("it is back");

        // Its sequence numbers start again, so its messages must not be mistaken for those from before the restart.
        await PublishLastAsync();
        await HearToTheEndAsync(Roles);
        RunOn(() => Assert.Equal(51, HeardOf(_nodes.CutOff).Count), _nodes.Staying);
    }

    /// <summary>Changes all links at once: the resolver downs both ends of a single link that is cut.</summary>
    private Task ForEachLinkAsync(Func<RoleName, RoleName, Task> change) =>
        Task.WhenAll(_nodes.Staying.Select(node => change(node, _nodes.CutOff)));

    private sealed class Nodes : MultiNodeConfig
    {
        public Nodes()
        {
            First = Role("first");
            Staying = [First, Role("second")];
            CutOff = Role("third");
            CommonConfig = $$"""
                {{QuickToNotice}}
                akka.cluster {
                  downing-provider-class = "Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster"

                  # The resolver must not down a node that only waits for a core, nor decide before all nodes have noticed the cut.
                  failure-detector.acceptable-heartbeat-pause = 8 s
                  split-brain-resolver { active-strategy = keep-majority, stable-after = 5 s, down-all-when-unstable = off }
                }
                """;
            NodeConfig([CutOff], [Restartable]);
            TestTransport = true;
        }

        public RoleName First { get; }

        public RoleName[] Staying { get; }

        public RoleName CutOff { get; }
    }
}
