using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Signatures;

/// <summary>
/// Decides when broadcasts need no signature. In a cluster that only its members can join, a signature proves nothing: an attacker who
/// could forge a member's message can send the node any message anyway. So members trust each other, and a member starts signing only when
/// an outside peer or a log may need its messages. This state outlives a crash of the peer.
/// </summary>
/// <param name="signer">Signs, on demand, messages that were sent unsigned.</param>
internal sealed class ClosedCluster(MessageSigner signer)
{
    /// <summary>Beyond this, members without a link are forgotten.</summary>
    private const int MaxMembers = 1024;

    private readonly HashSet<PeerId> _members = [];
    private bool _hasRequestedSigning;
    private bool _isArchived;

    public MessageSigner Signer => signer;

    /// <summary>
    /// Whether a log or a peer that needs signatures has been seen. It is never reset, because a disconnected peer may return.
    /// </summary>
    public bool MustSign { get; private set; }

    /// <summary>Whether a neighbour has declared itself a member. Members exchange broadcasts without signatures.</summary>
    public bool Includes(in PeerId neighbour) => _members.Contains(neighbour);

    public bool MaySkipSignature(PeerNeighbours neighbours) => !MustSign && AreAllPeersMembers(neighbours);

    /// <summary>
    /// Whether this peer knows all peers, and all of them are members. It cannot be sure in a network with
    /// supernodes, or with enough contacts to fill a bucket, which could hide further peers.
    /// </summary>
    public bool AreAllPeersMembers(PeerNeighbours neighbours)
    {
        var table = neighbours.Table;
        if (neighbours.Role is not null || table.Count == 0 || table.Count >= table.K)
            return false;

        for (var bucket = table.LowestBucket; bucket < PeerId.Bits; bucket++)
        {
            foreach (ref readonly var entry in table.Bucket(bucket))
            {
                if (!_members.Contains(entry.Contact.Id))
                    return false;
            }
        }

        return true;
    }

    /// <summary>Records whether the peer at the other end of a new link is a member.</summary>
    public void OnLinkUp(Contact self, Contact neighbour, LinkTrust trust, LinkAbilities abilities, Turn turn)
    {
        if (_members.Count >= MaxMembers)
            _members.RemoveWhere(each => !turn.Neighbours.HasLink(each));

        var isMember = trust == LinkTrust.Cluster && abilities.HasFlag(LinkAbilities.ClosedCluster);
        if (isMember)
            _members.Add(neighbour.Id);
        else
            _members.Remove(neighbour.Id);

        MustSign |= !isMember;

        // Other members may have no link to an outside peer that receives their messages through this peer, so ask them to sign.
        // A member that links later is asked individually: a second HelloFrame on a link is that request.
        if (!isMember)
            RequestSigningOnce(self, turn);
        else if (_isArchived || turn.Neighbours.Linked.Any(each => !Includes(each.Id)))
            turn.Send(neighbour, new HelloFrame(self));
    }

    /// <summary>Makes all members sign, because this peer may serve their messages after their origin has left.</summary>
    public void OnArchiveStarted(Contact self, Turn turn)
    {
        _isArchived = MustSign = true;
        _hasRequestedSigning = false;
        RequestSigningOnce(self, turn);
    }

    /// <summary>
    /// Makes this peer sign from now on, because another member has linked to an outside peer, started its log, or taken a role that serves
    /// leaves.
    /// </summary>
    public void OnSigningRequested() => MustSign = true;

    /// <summary>Asks all linked members to sign. The request is a second <see cref="HelloFrame"/> on the link.</summary>
    private void RequestSigningOnce(Contact self, Turn turn)
    {
        if (_hasRequestedSigning)
            return;

        _hasRequestedSigning = true;
        foreach (var member in turn.Neighbours.Linked.Where(each => Includes(each.Id)))
            turn.Send(member, new HelloFrame(self));
    }
}
