using HyperToken.MultiNode.Kit;

namespace HyperToken.MultiNode.Specs;

/// <summary>The process of a node is killed while all publish.</summary>
public sealed class KilledNodeSpec : ClusterSpec
{
    private readonly Nodes _nodes;

    public KilledNodeSpec() : this(new Nodes())
    {
    }

    private KilledNodeSpec(Nodes nodes) : base(nodes, typeof(KilledNodeSpec)) => _nodes = nodes;

    [MultiNodeFact]
    public async Task The_survivors_should_lose_no_messages_among_themselves()
    {
        await JoinAllAsync();
        await PublishAsync(50);
        await UntilReceivedAsync(50, Roles);
        await EnterBarrierAsync("all have heard each other");

        await RunOnAsync(() => PublishAsync(int.MaxValue), _nodes.Victim);
        await RunOnAsync(() => PublishAsync(50), _nodes.Survivors);
        await RunOnAsync(KillVictimAsync, _nodes.First);
        await RunOnAsync(() => PublishAsync(100), _nodes.Survivors);
        await UntilReceivedAsync(200, _nodes.Survivors);
        await KnowAsync(_nodes.Survivors.Length - 1);
    }

    private async Task KillVictimAsync()
    {
        await EventuallyAsync(() => Assert.True(HeardOf(_nodes.Victim).Count > 50, "The victim does not publish."));
        await TestConductor.Exit(_nodes.Victim, 0);
    }

    private sealed class Nodes : MultiNodeConfig
    {
        public Nodes()
        {
            First = Role("first");
            Survivors = [First, Role("second"), Role("third")];
            Victim = Role("victim");
            CommonConfig = QuickToNotice;
        }

        public RoleName First { get; }

        public RoleName[] Survivors { get; }

        public RoleName Victim { get; }
    }
}
