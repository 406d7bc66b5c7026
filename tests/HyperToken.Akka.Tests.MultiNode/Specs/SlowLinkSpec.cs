using Akka.Remote.Transport;
using HyperToken.MultiNode.Kit;

namespace HyperToken.MultiNode.Specs;

/// <summary>One node has a link that would need over a minute for messages that the other nodes receive in a moment.</summary>
public sealed class SlowLinkSpec : ClusterSpec
{
    private const int Messages = 100;
    private const int Bytes = 10_000;
    private const float Megabits = 0.1f;
    private readonly Nodes _nodes;

    public SlowLinkSpec() : this(new Nodes())
    {
    }

    private SlowLinkSpec(Nodes nodes) : base(nodes, typeof(SlowLinkSpec)) => _nodes = nodes;

    [MultiNodeFact]
    public async Task A_slow_node_should_slow_nobody_else()
    {
        await JoinAllAsync();
        await RunOnAsync(
            () => ForEachLinkAsync(other => TestConductor.Throttle(other, _nodes.Slow, ThrottleTransportAdapter.Direction.Send, Megabits)),
            _nodes.First);
        await EnterBarrierAsync("one node has a slow line");

        await RunOnAsync(() => PublishAsync(Messages, Bytes), _nodes.First);
        await RunOnAsync(() => UntilReceivedAsync(Messages, _nodes.First), _nodes.Others);
        await EnterBarrierAsync("the others have everything");

        RunOn(() => Assert.InRange(HeardOf(_nodes.First).Count, 0, Messages - 1), _nodes.Slow);
        await EnterBarrierAsync("the slow one has not");

        await RunOnAsync(
            () => ForEachLinkAsync(other => TestConductor.PassThrough(other, _nodes.Slow, ThrottleTransportAdapter.Direction.Send)),
            _nodes.First);
        await RunOnAsync(() => UntilReceivedAsync(Messages, _nodes.First), _nodes.Slow);
    }

    private async Task ForEachLinkAsync(Func<RoleName, Task> change)
    {
        foreach (var other in _nodes.Others)
            await change(other);
    }

    private sealed class Nodes : MultiNodeConfig
    {
        public Nodes()
        {
            First = Role("first");
            Others = [First, Role("second"), Role("third")];
            Slow = Role("slow");
            CommonConfig = QuickToNotice;
            TestTransport = true;
        }

        public RoleName First { get; }

        public RoleName[] Others { get; }

        public RoleName Slow { get; }
    }
}
