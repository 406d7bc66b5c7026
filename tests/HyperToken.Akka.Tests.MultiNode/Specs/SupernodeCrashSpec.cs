using HyperToken.MultiNode.Kit;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Supernode;

namespace HyperToken.MultiNode.Specs;

/// <summary>A supernode dies while its leaves publish.</summary>
public sealed class SupernodeCrashSpec : ClusterSpec
{
    private readonly Nodes _nodes;

    public SupernodeCrashSpec() : this(new Nodes())
    {
    }

    private SupernodeCrashSpec(Nodes nodes) : base(nodes, typeof(SupernodeCrashSpec)) => _nodes = nodes;

    [MultiNodeFact]
    public async Task The_leaves_of_a_crashed_supernode_should_lose_no_messages()
    {
        await RunOnAsync(JoinClusterAsync, _nodes.First);
        await EnterBarrierAsync("the first node is there");
        await RunOnAsync(JoinClusterAsync, [.. Roles.Skip(1)]);
        await EnterBarrierAsync("all nodes are there");
        await RunOnAsync(() => KnowAsync(_nodes.Supernodes.Length - 1), _nodes.Supernodes);
        await RunOnAsync(
            () => EventuallyAsync(async () => Assert.Equal(_nodes.Supernodes.Length, await CountSupernodesAsync())), _nodes.Leaves);
        await EnterBarrierAsync("every leaf has its supernodes");
        await GreetAsync();

        await PublishAsync(50);
        await UntilReceivedAsync(50, Roles);
        await EnterBarrierAsync("all have heard each other");

        await RunOnAsync(() => PublishAsync(50), _nodes.Leaves);
        await RunOnAsync(KillOwnSupernodeAsync, _nodes.First);
        await RunOnAsync(() => PublishAsync(100), _nodes.Leaves);
        await UntilReceivedAsync(200, _nodes.Leaves);
        await RunOnAsync(async () => Assert.Equal(PeerRole.Leaf, (await RoleAsync())?.Role), _nodes.Leaves);
    }

    private async Task KillOwnSupernodeAsync()
    {
        // A busy machine may make a leaf change its supernode at any time.
        Contact? primary = null;
        await EventuallyAsync(async () => Assert.NotNull(primary = (await RoleAsync())?.Primary));
        await TestConductor.Exit(RoleOf(primary!), 0);
    }

    private async Task<int> CountSupernodesAsync() => await RoleAsync() is { Role: PeerRole.Leaf } leaf ? leaf.Supernodes.Count : 0;

    private async Task<RoleSnapshot?> RoleAsync() => (await Peer.Peer.InspectAsync()).Role?.Snapshot;

    private sealed class Nodes : MultiNodeConfig
    {
        public Nodes()
        {
            First = Role("first");
            Leaves = [First, Role("second")];
            Supernodes = [Role("third"), Role("fourth"), Role("fifth")];
            CommonConfig =
                $"{QuickToNotice}\nhypertoken {{ strategy = supernode, supernode.preset = quick, supernode.min-supernodes = 1 }}";
            NodeConfig(Supernodes, ["hypertoken.supernode.permanent = on"]);

            // The leaves must stay leaves however long the start takes. By default, a peer that is alone for ten seconds elects itself, and
            // supernodes promote their leaves until there are five (min-supernodes).
            NodeConfig(Leaves, ["hypertoken.supernode { election-delay = 1 h, min-uptime = 1 h }"]);
        }

        public RoleName First { get; }

        public RoleName[] Supernodes { get; }

        public RoleName[] Leaves { get; }
    }
}
