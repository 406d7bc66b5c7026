using Akka.Actor;
using HyperToken.MultiNode.Kit;

namespace HyperToken.MultiNode.Specs;

/// <summary>All nodes stop at the same moment, as when the power fails, and start again. Then all shut down together.</summary>
public sealed class FullRestartSpec : ClusterSpec
{
    public FullRestartSpec() : this(new Nodes())
    {
    }

    private FullRestartSpec(Nodes nodes) : base(nodes, typeof(FullRestartSpec))
    {
    }

    [MultiNodeFact]
    public async Task The_nodes_should_find_each_other_again()
    {
        await JoinAllAsync();
        ((ExtendedActorSystem)Member).Abort();
        await Member.WhenTerminated;
        await EnterBarrierAsync("no node runs any more");

        await JoinClusterAsync();
        await KnowAsync(Roles.Count - 1);
        await EnterBarrierAsync("everybody knows everybody again");
        await GreetAsync();

        await PublishAsync(50);
        await UntilReceivedAsync(50, Roles);
        await EnterBarrierAsync("all have heard each other");

        await Member.Terminate();
        await EventuallyAsync(() => Assert.True(Peer.Peer.Stopped.IsCancellationRequested));
    }

    private sealed class Nodes : MultiNodeConfig
    {
        public Nodes()
        {
            foreach (var name in (string[])["first", "second", "third", "fourth"])
                Role(name);

            CommonConfig = $"{QuickToNotice}\n{Restartable}";
        }
    }
}
