using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast;

/// <summary>Tells both sides when a broadcast is too long for a peer, so that their operators can make the limits equal.</summary>
internal sealed class TooLongNotices
{
    private (MessageId Message, PeerId From) _latest;

    /// <summary>Reports a message, or a chunk of it, that this peer has refused.</summary>
    public void OnRefused(Contact from, MessageId id, EnvelopeBody message, Turn turn)
    {
        // One notice is enough for all chunks that a neighbour sends in a row.
        if (_latest == (message.WholeId, from.Id))
            return;

        _latest = (message.WholeId, from.Id);
        turn.Signal(TooLongReceived.Of(message));
        Send(from, id, turn);
    }

    /// <summary>
    /// Handles a neighbour's notice. A peer that has only forwarded the message passes it on if it has a link to the origin, as a
    /// supernode has to its leaves. Otherwise the origin would get a notice from each part of a large network.
    /// </summary>
    public static void OnNotice(Contact from, HeldMessage? held, Turn turn)
    {
        if (held is null)
            return;

        var origin = held.Envelope.OpenAll()[0].Origin;
        if (origin == turn.Neighbours.Table.Self)
            turn.Signal(new RefusedAsTooLong(from.Id));
        else if (origin != from.Id && turn.Neighbours.Find(origin) is { } contact)
            Send(contact, held.Id, turn);
    }

    private static void Send(Contact to, MessageId id, Turn turn)
    {
        if (turn.Neighbours.AbilitiesOf(to.Id).HasFlag(LinkAbilities.RefusalCauses))
            turn.Send(to, new DeclineFrame(id, IsJunk: false) { IsTooLong = true });
    }
}

/// <summary>This peer has refused a broadcast or a direct message that exceeds <see cref="BroadcastSettings.MaxPayloadBytes"/>.</summary>
internal sealed record TooLongReceived(PeerId Origin, int Length) : PeerSignal
{
    public static TooLongReceived Of(EnvelopeBody message) => new(message.Origin, message.WholeLength);
}

/// <summary>A message of this peer was too long for another peer, or for one that gets it through that peer.</summary>
internal sealed record RefusedAsTooLong(PeerId By) : PeerSignal;
