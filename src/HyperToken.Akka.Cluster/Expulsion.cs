using Akka.Actor;
using Akka.Cluster;

namespace HyperToken.Clustering;

/// <summary>
/// Decides whether the cluster has expelled this node. A node that was paused or cut off never hears that it was downed. It only finds
/// itself quarantined, and runs on until its own split-brain resolver gives up.
/// </summary>
internal sealed class Expulsion(Address self)
{
    private readonly SortedSet<Address> _members = new(Member.AddressOrdering);
    private readonly HashSet<Address> _unreachable = [];
    private readonly HashSet<Address> _quarantining = [];
    private bool _isDowned;

    /// <summary>Why this node counts as expelled, or null.</summary>
    public string? Reason =>
        _isDowned ? "The cluster has downed this node."
        : _quarantining.Count > 0 && IsOnLosingSide() ? "The cluster has expelled this node: other members have quarantined it."
        : null;

    public void OnMember(Address member, MemberStatus status)
    {
        _isDowned |= member == self && status == MemberStatus.Down;
        if (status is not (MemberStatus.Down or MemberStatus.Exiting or MemberStatus.Removed))
        {
            _members.Add(member);
            return;
        }

        _members.Remove(member);
        OnReachable(member);
    }

    public void OnReachable(Address member)
    {
        _unreachable.Remove(member);
        _quarantining.Remove(member);
    }

    public void OnUnreachable(Address member) => AddIfMember(_unreachable, member);

    public void OnQuarantinedBy(Address node) => AddIfMember(_quarantining, node);

    private void AddIfMember(HashSet<Address> set, Address node)
    {
        if (_members.Contains(node))
            set.Add(node);
    }

    /// <summary>
    /// An expelled node may quarantine healthy ones too, so a quarantine alone proves nothing. As with Akka's default resolver, the
    /// majority wins, and the lowest address breaks a tie.
    /// </summary>
    private bool IsOnLosingSide()
    {
        var others = _quarantining.Union(_unreachable).ToHashSet();
        return 2 * others.Count > _members.Count || (2 * others.Count == _members.Count && others.Contains(_members.Min!));
    }
}
