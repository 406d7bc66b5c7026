using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Signatures;

/// <summary>
/// Decides when broadcasts need no signature. In a cluster that only its members can join, a signature proves nothing: anybody who could
/// forge a member's message can send the node any message anyway. So members believe each other, and a member signs only from the moment
/// at which somebody else may need its messages. It outlives a crash of its peer.
/// </summary>
internal sealed class ClosedCluster
{
    /// <summary>Beyond this, members without a link are forgotten.</summary>
    private const int MaxMembers = 1024;

    private readonly HashSet<PeerId> _members = [];
    private bool _hasOutsiders;

    /// <summary>Whether this peer has met one that needs signatures. That one may be cut off now, so this never ends.</summary>
    public bool HasMetOthers { get; private set; }

    /// <summary>Whether a neighbour has said that it is a member too. It sends and takes broadcasts without signatures.</summary>
    public bool Includes(in PeerId neighbour) => _members.Contains(neighbour);

    /// <summary>Whether this peer is linked to everybody, and all are members. A full bucket could hide others.</summary>
    public bool IsAmongMembers(PeerNeighbours neighbours)
    {
        var table = neighbours.Table;
        if (HasMetOthers || neighbours.Role is not null || table.Count == 0 || table.Count >= table.K)
            return false;

        for (var bucket = table.LowestBucket; bucket < PeerId.Bits; bucket++)
        {
            foreach (ref readonly var entry in table.Bucket(bucket))
            {
                if (!Includes(entry.Contact.Id))
                    return false;
            }
        }

        return true;
    }

    /// <summary>Notes what the other side of a new link has said of itself.</summary>
    public void OnLinkUp(Contact self, Contact neighbour, LinkTrust trust, LinkAbilities abilities, Turn turn)
    {
        if (_members.Count >= MaxMembers)
            _members.RemoveWhere(member => !turn.Neighbours.HasLink(member));

        var isMember = trust == LinkTrust.Cluster && abilities.HasFlag(LinkAbilities.ClosedCluster);
        if (isMember)
            _members.Add(neighbour.Id);
        else
            Exclude(neighbour.Id);

        // The other members may never hear of an outsider that gets their messages through this peer.
        var isFirstOutsider = trust != LinkTrust.Cluster && !_hasOutsiders;
        _hasOutsiders |= isFirstOutsider;
        IEnumerable<Contact> untold = isFirstOutsider ? turn.Neighbours.Linked : isMember && _hasOutsiders ? [neighbour] : [];
        foreach (var member in untold.Where(each => Includes(each.Id)))
            turn.Send(member, new HelloFrame(self));
    }

    /// <summary>Notes a neighbour that is no member, or has taken that back with a second hello.</summary>
    public void Exclude(in PeerId neighbour)
    {
        _members.Remove(neighbour);
        HasMetOthers = true;
    }
}
