using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Akka.Remote;

namespace HyperToken.Clustering;

/// <summary>Feeds an <see cref="Expulsion"/> with Akka's events, and publishes its verdict. It stops with the peer.</summary>
internal sealed class ExpulsionWatcher(IActorRef peer, AkkaCluster view) : UntypedActor
{
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly Expulsion _expulsion = new(Cluster.Get(Context.System).SelfAddress);

    protected override void PreStart()
    {
        Context.Watch(peer);
        Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
        _cluster.Subscribe(
            Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.IReachabilityEvent));
    }

    /// <summary>
    /// The cluster's events come through the event stream too. If the cluster has terminated, the stream's unsubscriber may be gone, and
    /// the call would cause a dead letter.
    /// </summary>
    protected override void PostStop()
    {
        if (!_cluster.IsTerminated)
            Context.System.EventStream.Unsubscribe(Self);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ClusterEvent.IMemberEvent { Member: var member } when !IsPredecessor(member):
                _expulsion.OnMember(member.Address, member.Status);
                if (message is ClusterEvent.MemberRemoved { PreviousStatus: MemberStatus.Down } && member.Address == _cluster.SelfAddress)
                    ShutDown();
                break;
            case ClusterEvent.UnreachableMember { Member: var member } when !IsPredecessor(member):
                _expulsion.OnUnreachable(member.Address);
                break;
            case ClusterEvent.ReachableMember reachable:
                _expulsion.OnReachable(reachable.Member.Address);
                break;
            case ThisActorSystemQuarantinedEvent quarantined:
                _expulsion.OnQuarantinedBy(quarantined.RemoteAddress);
                break;
            case Terminated:
                Context.Stop(Self);
                return;
        }

        // A cluster that shuts down reports all members as removed, which does not bring this node back.
        var reason = _expulsion.Reason ?? (_cluster.IsTerminated ? view.ExpulsionReason : null);
        if (reason is not null && view.ExpulsionReason is null)
            Context.GetLogger().Warning("{Reason} It is not ready, and its topics refuse messages", reason);

        view.ExpulsionReason = reason;
    }

    /// <summary>
    /// Akka.NET misses this for a node that has heard that it is unreachable, and has downed all members. As their leader, it
    /// removes itself before it notices that it is down, and would run on for ever.
    /// </summary>
    private void ShutDown()
    {
        if (_cluster.Settings.RunCoordinatedShutdownWhenDown)
            _ = CoordinatedShutdown.Get(Context.System).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
    }

    private bool IsPredecessor(Member member) =>
        member.Address == _cluster.SelfAddress && member.UniqueAddress != _cluster.SelfUniqueAddress;
}
