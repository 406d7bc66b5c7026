using Akka.Actor;
using Akka.Cluster;
using Microsoft.Extensions.Logging;

namespace HyperToken.Caching;

/// <summary>Watches for cluster events after which invalidations may be lost without a reported gap.</summary>
internal sealed class MemberWatcher(Isolation isolation, Action<string> drop, ILogger log) : UntypedActor
{
    public const string NotJoined = "this node is in no cluster";

    private readonly Cluster _cluster = Cluster.Get(Context.System);

    protected override void PreStart() => _cluster.Subscribe(
        Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.IReachabilityEvent));

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ClusterEvent.UnreachableMember { Member: var member }:
                isolation.Begin(Unreachable(member));
                log.LogWarning("Caches may be stale until {Member} is reachable again, or is removed", member.Address);
                break;
            case ClusterEvent.ReachableMember { Member: var member }:
                isolation.End(Unreachable(member));
                break;
            case ClusterEvent.MemberRemoved removed:
                OnRemoved(removed.Member, hasLeft: removed.PreviousStatus is MemberStatus.Leaving or MemberStatus.Exiting);
                break;
            case ClusterEvent.IMemberEvent changed:
                if (changed.Member.UniqueAddress == _cluster.SelfUniqueAddress)
                    isolation.End(NotJoined);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private static string Unreachable(Member member) => $"{member.Address} is unreachable";

    private void OnRemoved(Member member, bool hasLeft)
    {
        var wasUnreachable = isolation.End(Unreachable(member));
        if (member.UniqueAddress == _cluster.SelfUniqueAddress)
        {
            if (!hasLeft)
                drop("the cluster has downed this node");
        }
        else if ((wasUnreachable || !hasLeft) && !_cluster.IsTerminated)
        {
            // IsTerminated is checked because, once this node has terminated, it sees even running members as removed.
            drop($"{member.Address} has gone without leaving in order, so its last invalidations may be lost");
        }
    }
}
