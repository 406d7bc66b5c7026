using Akka.Remote.Transport;
using HyperToken.MultiNode.Kit;

namespace HyperToken.MultiNode.Specs;

/// <summary>A minority is cut off, both sides go on, and the cut heals.</summary>
public class MinorityCutOffSpec : ClusterSpec
{
    private readonly CutNodes _nodes;
    private readonly ThrottleTransportAdapter.Direction _direction;

    public MinorityCutOffSpec() : this(new CutNodes(), typeof(MinorityCutOffSpec), ThrottleTransportAdapter.Direction.Both)
    {
    }

    /// <param name="nodes">The nodes.</param>
    /// <param name="spec">The spec.</param>
    /// <param name="direction">The direction in which the majority drops its traffic with the minority.</param>
    protected MinorityCutOffSpec(CutNodes nodes, Type spec, ThrottleTransportAdapter.Direction direction)
        : base(nodes, spec) => (_nodes, _direction) = (nodes, direction);

    [MultiNodeFact]
    public async Task Every_node_should_get_every_message_once_after_the_partition_heals()
    {
        await JoinAllAsync();
        await PublishAsync(50);
        await UntilReceivedAsync(50, Roles);
        await EnterBarrierAsync("all have heard each other");

        await RunOnAsync(() => _nodes.ForEachCutAsync((node, other) => TestConductor.Blackhole(node, other, _direction)), _nodes.First);
        await EnterBarrierAsync("the minority is cut off");

        var (mySide, otherSide) = _nodes.Minority.Contains(Myself)
            ? (_nodes.Minority, _nodes.Majority)
            : (_nodes.Majority, _nodes.Minority);
        await HaveLinksAsync(mySide.Except([Myself]));
        await PublishAsync(50);
        await UntilReceivedAsync(100, mySide);
        await UntilReceivedAsync(50, otherSide);
        await EnterBarrierAsync("both sides went on");

        await RunOnAsync(() => _nodes.ForEachCutAsync((node, other) => TestConductor.PassThrough(node, other, _direction)), _nodes.First);
        await UntilReceivedAsync(100, Roles);
    }

    public sealed class CutNodes : MultiNodeConfig
    {
        public CutNodes()
        {
            First = Role("first");
            Majority = [First, Role("second"), Role("third")];
            Minority = [Role("fourth"), Role("fifth")];

            // The test transport must keep these links on Akka.Remote. Otherwise they would bypass the cut.
            CommonConfig = $"{QuickToNotice}\nhypertoken.link.cluster-port = 0";
            TestTransport = true;
        }

        public RoleName First { get; }

        public RoleName[] Majority { get; }

        public RoleName[] Minority { get; }

        /// <summary>Changes each link between the majority and the minority.</summary>
        public async Task ForEachCutAsync(Func<RoleName, RoleName, Task> change)
        {
            foreach (var node in Majority)
            {
                foreach (var other in Minority)
                    await change(node, other);
            }
        }
    }
}
