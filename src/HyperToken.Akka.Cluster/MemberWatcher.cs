using Akka.Actor;
using Akka.Cluster;
using HyperToken.Components;
using HyperToken.Overlay.Wiring;

namespace HyperToken.Clustering;

/// <summary>Tells a peer the other members of its cluster whenever they change. It stops with that peer.</summary>
internal sealed class MemberWatcher(IActorRef peer) : UntypedActor
{
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly Dictionary<UniqueAddress, Member> _members = [];
    private string[]? _told;
    private bool _hasLeader;

    protected override void PreStart()
    {
        Context.Watch(peer);
        _cluster.Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.LeaderChanged));
    }

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ClusterEvent.MemberRemoved removed:
                _members.Remove(removed.Member.UniqueAddress);
                break;
            case ClusterEvent.IMemberEvent changed:
                _members[changed.Member.UniqueAddress] = changed.Member;
                break;
            case ClusterEvent.LeaderChanged changed:
                _hasLeader = changed.Leader is not null;
                break;
            case Terminated:
                Context.Stop(Self);
                return;
            default:
                Unhandled(message);
                return;
        }

        TellPeer();
    }

    /// <summary>
    /// A new node learns the members one by one, and the leader last. A downed one sees them all go, although they still run.
    /// </summary>
    private void TellPeer()
    {
        if (!_hasLeader || _members.GetValueOrDefault(_cluster.SelfUniqueAddress) is null or { Status: MemberStatus.Down }
            || _cluster.IsTerminated)
            return;

        string[] others =
            [.. _members.Keys.Where(member => member.Address != _cluster.SelfAddress).Select(member => member.Address.ToString()).Order()];
        if (_told?.SequenceEqual(others) != true)
            peer.Tell(new NodeMessage(new MembersChanged(_told = others)), ActorRefs.NoSender);
    }
}
