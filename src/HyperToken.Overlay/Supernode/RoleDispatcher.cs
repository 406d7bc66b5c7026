using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Supernode;

/// <summary>
/// Passes frames and queries to <see cref="LeafDuties"/> or <see cref="SupernodeDuties"/>, depending on the peer's current role. It is a
/// struct to save an object for each simulated peer.
/// </summary>
internal readonly struct RoleDispatcher(OwnRole own, LeafDuties leaf, SupernodeDuties supernode, ReliabilityMeter reliability)
{
    /// <summary>The estimated number of peers in the network, or 0 if it is unknown.</summary>
    public int EstimatedSize => own.Role == PeerRole.Supernode ? (int)supernode.Census().Peers : leaf.Supernodes.NetworkSize;

    /// <summary>Whether enough peers qualify as supernodes. A leaf assumes so while it has a primary supernode.</summary>
    public bool HasStablePeers => own.Role == PeerRole.Supernode ? supernode.HasStablePeers : leaf.Supernodes.HasPrimary;

    /// <summary>Counts or estimates the peers of the network, for the automatic choice of a strategy.</summary>
    public SizeSample SizeOfNetwork(RoutingStrategy strategy) => own.Role == PeerRole.Supernode
        ? supernode.SizeOfNetwork(isMesh: strategy == RoutingStrategy.Naive)
        : new SizeSample(leaf.Supernodes.NetworkSize, IsExact: false);

    /// <summary>Handles a frame. <paramref name="hasRoles"/> says whether the current strategy uses supernodes and leaves.</summary>
    public void OnFrame(Contact from, Frame frame, bool hasRoles, Turn turn)
    {
        if (from.Id == own.Self.Id || !RoleFrames.IsPlausible(frame))
            return;

        // The contact's role may have changed since the link was opened. Reporting the link again updates the stored contact.
        if (turn.Neighbours.HasLink(from.Id) && turn.Neighbours.Find(from.Id)?.Mode != from.Mode)
            turn.Neighbours.OnLinkOpened(from);

        switch (frame)
        {
            case RegisterFrame register when own.Phase == RolePhase.Supernode:
                supernode.Register(from, register, hasRoles, turn);
                break;
            case RegisterFrame register:
                leaf.SendReferrals(from, register, EstimatedSize, turn);
                break;
            case RegisteredFrame registered:
                reliability.Succeeded(turn.Now);
                leaf.OnRegistered(from, registered, turn);
                if (own.Phase == RolePhase.SteppingDown && leaf.Supernodes.HasPrimary)
                {
                    supernode.StepDown(turn.Output);
                    leaf.BeginLeavingMesh(turn.Now);
                }

                break;
            case DetachFrame:
                own.HasChanged |= supernode.Leaves.Remove(from.Id);
                break;
            case GoodbyeFrame:
                OnContactLost(from, turn);
                break;
            case AnnounceFrame announce:
                leaf.OnAnnounce(from, announce, turn);
                break;
            case InviteFrame invite when hasRoles:
                leaf.OnInvite(from, invite, turn);
                break;
            case CandidateFrame:
                turn.Send(from, new ConfirmFrame(own.Phase == RolePhase.Supernode && supernode.Needs(from)));
                break;
            case ConfirmFrame confirm:
                leaf.OnConfirm(from, confirm, turn.Output);
                break;
        }
    }

    /// <summary>Forgets a contact that is gone.</summary>
    public void OnContactLost(Contact contact, Turn turn)
    {
        own.HasChanged |= supernode.Leaves.Remove(contact.Id);
        leaf.OnContactLost(contact, turn);
    }
}
