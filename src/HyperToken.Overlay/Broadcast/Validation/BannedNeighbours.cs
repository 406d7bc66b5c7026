using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Validation;

/// <summary>
/// Cuts a peer's ties to the neighbours that it <see cref="PeerNeighbours.ShutsOut"/>, and renews them when a ban ends. To the other
/// components, such a neighbour is simply unreachable, so they find their ways around it as they do after a crash.
/// </summary>
internal sealed class BannedNeighbours(PeerId self)
{
    /// <summary>The contacts that were cut off. There is at most one for each ban.</summary>
    private readonly Dictionary<PeerId, Contact> _cutOff = [];

    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>Removes the peers that are shut out from a supernode's referrals, or a leaf would wait for them for ever.</summary>
    public static RegisteredFrame WithoutBanned(RegisteredFrame response, Turn turn) => response with
    {
        Others = [.. response.Others.Where(other => !turn.Neighbours.ShutsOut(other.Contact, turn.Now))],
        Rival = response.Rival is { } rival && turn.Neighbours.ShutsOut(rival.Contact, turn.Now) ? null : response.Rival,
    };

    public void OnBansChanged(Turn turn)
    {
        var table = turn.Neighbours.Table;
        var role = turn.Neighbours.Role;
        IEnumerable<Contact> inRoles = role is null ? [] : [.. role.Supernodes, .. role.PrimaryLeaves, .. role.StandbyLeaves];

        // The table comes first, because it ignores a failure at another address than the one it knows.
        foreach (var contact in table.Closest(self, table.Count).Concat(turn.Neighbours.Linked).Concat(inRoles).DistinctBy(each => each.Id))
            CutOffIfBanned(contact, turn);

        Reconnect(turn);
    }

    /// <summary>A link may have been opening when the ban began, and the table may have had the contact in reserve.</summary>
    public void OnSignal(PeerSignal signal, Turn turn)
    {
        if (signal is LinkOpened opened)
            CutOffIfBanned(opened.Contact, turn);
        else if (signal is ContactAdded added)
            CutOffIfBanned(added.Contact, turn);
    }

    public void Advance(Turn turn)
    {
        if (NextDeadline <= turn.Now)
            Reconnect(turn);
    }

    private void CutOffIfBanned(Contact contact, Turn turn)
    {
        if (!turn.Neighbours.ShutsOut(contact, turn.Now))
            return;

        _cutOff[contact.Id] = contact;
        NextDeadline = Instant.Min(NextDeadline, turn.Neighbours.Bans.EndOf(contact.Id));
        turn.Signal(new LinkUnwanted(contact));
        turn.Signal(new SendFailed(contact, Frame: null));
    }

    /// <summary>Pings those whose bans have ended, because they have given this peer up, and would take minutes to try again.</summary>
    private void Reconnect(Turn turn)
    {
        NextDeadline = Instant.Never;
        foreach (var (id, contact) in _cutOff)
        {
            if (turn.Neighbours.Bans.Contains(id, turn.Now))
            {
                NextDeadline = Instant.Min(NextDeadline, turn.Neighbours.Bans.EndOf(id));
                continue;
            }

            _cutOff.Remove(id);
            if (contact.IsDialable)
                turn.Send(contact, PingFrame.Untracked);
        }
    }
}
