using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Signatures;

/// <summary>
/// Decides when broadcasts need no signature. In a cluster that only its members can join, a signature proves nothing: anybody who could
/// forge a member's message can send the node any message anyway. So members believe each other, and a member signs only from the moment
/// at which somebody else may need its messages. It outlives a crash of its peer.
/// </summary>
/// <param name="signer">Signs earlier messages late.</param>
internal sealed class ClosedCluster(MessageSigner signer)
{
    /// <summary>Beyond this, members without a link are forgotten.</summary>
    private const int MaxMembers = 1024;

    private readonly HashSet<PeerId> _members = [];
    private bool _hasWarnedAll;
    private bool _hasLog;

    public MessageSigner Signer => signer;

    /// <summary>Whether a peer that needs signatures, or a log, is known to take part. It may be cut off now, so this never ends.</summary>
    public bool MustSign { get; private set; }

    /// <summary>Whether a neighbour has said that it is a member too. It sends and takes broadcasts without signatures.</summary>
    public bool Includes(in PeerId neighbour) => _members.Contains(neighbour);

    /// <summary>Whether this peer is linked to everybody, and all are members. A full bucket could hide others.</summary>
    public bool IsAmongMembers(PeerNeighbours neighbours)
    {
        var table = neighbours.Table;
        if (MustSign || neighbours.Role is not null || table.Count == 0 || table.Count >= table.K)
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
        _ = isMember ? _members.Add(neighbour.Id) : _members.Remove(neighbour.Id);
        MustSign |= !isMember;

        // Other members may have no link to a peer that gets their messages through this one.
        if (!isMember)
            WarnMembersOnce(self, turn);
        else if (_hasLog || turn.Neighbours.Linked.Any(each => !Includes(each.Id)))
            turn.Send(neighbour, new HelloFrame(self));
    }

    /// <summary>Makes all members sign, because a log keeps messages for readers that may come when their origin has gone.</summary>
    public void OnLogStarted(Contact self, Turn turn)
    {
        _hasLog = MustSign = true;
        _hasWarnedAll = false;
        WarnMembersOnce(self, turn);
    }

    /// <summary>Notes that a member has met somebody else, has started its log, or has taken a role that serves leaves.</summary>
    public void OnSecondHello() => MustSign = true;

    /// <summary>A second hello on a link is the warning.</summary>
    private void WarnMembersOnce(Contact self, Turn turn)
    {
        if (_hasWarnedAll)
            return;

        _hasWarnedAll = true;
        foreach (var member in turn.Neighbours.Linked.Where(each => Includes(each.Id)))
            turn.Send(member, new HelloFrame(self));
    }
}
