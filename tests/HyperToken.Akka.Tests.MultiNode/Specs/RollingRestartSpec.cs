using HyperToken.MultiNode.Kit;

namespace HyperToken.MultiNode.Specs;

/// <summary>Nodes restart one after the other, as during an update, while the first one keeps publishing.</summary>
public sealed class RollingRestartSpec : ClusterSpec
{
    private readonly Nodes _nodes;

    public RollingRestartSpec() : this(new Nodes())
    {
    }

    private RollingRestartSpec(Nodes nodes) : base(nodes, typeof(RollingRestartSpec)) => _nodes = nodes;

    [MultiNodeFact]
    public async Task Nothing_should_get_lost()
    {
        await JoinAllAsync();
        using var areBack = new CancellationTokenSource();
        var traffic = Myself == _nodes.First ? PublishUntilAsync(areBack.Token) : Task.CompletedTask;
        foreach (var node in _nodes.Restarting)
        {
            await RunOnAsync(RestartAsync, node);
            await EnterBarrierAsync($"{node.Name} is back");
        }

        await areBack.CancelAsync();
        await traffic;
        await PublishLastAsync();
        await HearToTheEndAsync(Roles);

        // A restarted node receives the messages published after its restart.
        RunOn(() => Assert.All(Roles, node => Assert.Equal(1, HeardOf(node)[0])), _nodes.Staying);
    }

    private async Task PublishUntilAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await PublishAsync(1);
            await Task.Delay(10, CancellationToken.None);
        }
    }

    private async Task RestartAsync()
    {
        await PublishAsync(50);
        await Member.Terminate();
        await JoinClusterAsync();
        await KnowAsync(Roles.Count - 1);
        await PublishAsync(50);
    }

    private sealed class Nodes : MultiNodeConfig
    {
        public Nodes()
        {
            First = Role("first");
            Staying = [First, Role("second")];
            Restarting = [Role("third"), Role("fourth")];
            NodeConfig(Restarting, [Restartable]);

            // A node that shuts down gives up its last messages and its place in the cluster after seconds. A busy machine needs longer.
            CommonConfig = $$"""
                {{QuickToNotice}}
                akka.coordinated-shutdown { default-phase-timeout = 60 s, phases.cluster-exiting.timeout = 60 s }
                hypertoken { publish.leave-wait = 30 s, link { close-timeout = 20 s, keep-alive = 20 s } }
                """;
        }

        public RoleName First { get; }

        public RoleName[] Staying { get; }

        public RoleName[] Restarting { get; }
    }
}
