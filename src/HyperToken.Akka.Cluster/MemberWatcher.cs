using System.Diagnostics;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using HyperToken.Clustering.Links;
using HyperToken.TopicHosts;
using HyperToken.Messaging;

namespace HyperToken.Clustering;

/// <summary>
/// Notifies a peer of every change in the cluster's membership and reachability, and stops with that peer. A member that has exited (left
/// gracefully) is still reported until its link closes, because its peer sends its last messages while the cluster removes it.
/// </summary>
/// <param name="peer">The peer's actor.</param>
/// <param name="linked">Lists the addresses of the peer's neighbours.</param>
/// <param name="grace">The longest time for which a member is reported after its removal.</param>
internal sealed class MemberWatcher(IActorRef peer, Func<IEnumerable<string>> linked, TimeSpan grace) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly Dictionary<UniqueAddress, Member> _members = [];
    private readonly HashSet<UniqueAddress> _unreachable = [];
    private string[]? _lastReported;
    private bool _hasLeader;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Context.Watch(peer);
        _cluster.Subscribe(
            Self,
            ClusterEvent.InitialStateAsEvents,
            typeof(ClusterEvent.IMemberEvent),
            typeof(ClusterEvent.IReachabilityEvent),
            typeof(ClusterEvent.LeaderChanged));
    }

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ClusterEvent.UnreachableMember lost:
                SetReachable(lost.Member, isReachable: false);
                break;
            case ClusterEvent.ReachableMember found:
                SetReachable(found.Member, isReachable: true);
                break;
            case ClusterEvent.MemberRemoved removed:
                SetReachable(removed.Member, isReachable: true);
                if (removed.HasExited())
                    RemoveWhenUnlinked(new Exited(removed.Member.UniqueAddress, Stopwatch.GetTimestamp()));
                else
                    _members.Remove(removed.Member.UniqueAddress);
                break;
            case Exited exited:
                RemoveWhenUnlinked(exited);
                break;
            case ClusterEvent.IMemberEvent changed:
                RemovePreviousIncarnation(changed.Member.UniqueAddress);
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

        NotifyPeer();
    }

    private void SetReachable(Member member, bool isReachable)
    {
        var hasChanged = isReachable ? _unreachable.Remove(member.UniqueAddress) : _unreachable.Add(member.UniqueAddress);
        if (!hasChanged)
            return;

        string[] unreachable = [.. _unreachable.Select(each => each.Address.ToString())];
        new ActorMailbox<PeerSide>(peer).Post(side => side.OnUnreachableMembers(unreachable));
    }

    /// <summary>
    /// Removes an exited member at once if a new process has its address. The peer must see the address removed before it is added again,
    /// or it would mistake the new process for the old one.
    /// </summary>
    private void RemovePreviousIncarnation(UniqueAddress next)
    {
        // Only an exited member has a timer, which polls until its link has closed.
        if (_members.Keys.FirstOrDefault(each => each.Address == next.Address && Timers.IsTimerActive(each)) is not { } earlier)
            return;

        Timers.Cancel(earlier);
        _members.Remove(earlier);
        NotifyPeer();
    }

    private void RemoveWhenUnlinked(Exited exited)
    {
        if (Stopwatch.GetElapsedTime(exited.At) < grace && linked().Any(each => MemberAddress.NodeIn(each) == exited.Member.Address))
            Timers.StartSingleTimer(exited.Member, exited, PollInterval);
        else
            _members.Remove(exited.Member);
    }

    /// <summary>
    /// Sends the peer the other members if they have changed, unless this node knows no leader or is down. A new node learns the members
    /// one by one and the leader last. A downed node sees all members as removed, although they still run.
    /// </summary>
    private void NotifyPeer()
    {
        if (!_hasLeader || _members.GetValueOrDefault(_cluster.SelfUniqueAddress) is null or { Status: MemberStatus.Down }
            || _cluster.IsTerminated)
            return;

        string[] others =
            [.. _members.Keys.Where(member => member.Address != _cluster.SelfAddress).Select(member => member.Address.ToString()).Order()];
        if (_lastReported?.SequenceEqual(others) != true)
        {
            _lastReported = others;
            new ActorMailbox<PeerSide>(peer).Post(side => side.OnClusterMembers(others));
        }
    }

    private sealed record Exited(UniqueAddress Member, long At) : IDeadLetterSuppression, INoSerializationVerificationNeeded;
}
