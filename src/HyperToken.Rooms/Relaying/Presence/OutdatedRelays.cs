using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// The relays whose messages lack fields that rooms depend on. They are ignored with their clients, because sharing a room with one could
/// lose its state or undo an erasure. No handshake keeps them out, because other peers pass their broadcasts on.
/// </summary>
internal sealed class OutdatedRelays(RelaySettings settings, RemoteRelayList relays)
{
    /// <summary>The last outdated incarnation of each. A relay that is updated keeps its id.</summary>
    private readonly Dictionary<PeerId, ulong> _incarnations = [];

    /// <summary>The relay that was ignored last. The host warns, and resets this.</summary>
    public PeerId? LastIgnored { get; set; }

    /// <summary>Whether a message comes from a relay that is known to be outdated.</summary>
    public bool HasSent(EnvelopeBody envelope) =>
        _incarnations.TryGetValue(envelope.Origin, out var incarnation) && envelope.Incarnation <= incarnation;

    /// <summary>Whether a relay's own message is to be ignored. If it shows that its sender is outdated, the sender is dropped.</summary>
    public bool Ignores(EnvelopeBody envelope, RelayMessage message, Instant now)
    {
        if (!HasSent(envelope))
        {
            if (message is { PlacesRooms: true } and not { Presence.Profile.RelayCount: 0 })
                return false;

            Add(envelope.Origin, envelope.Incarnation, now);
        }

        LastIgnored = envelope.Origin;
        return true;
    }

    private void Add(PeerId id, ulong incarnation, Instant now)
    {
        // Those that still run are recognized again by their next heartbeat.
        if (_incarnations.Count >= settings.MaxRelays)
            _incarnations.Clear();

        _incarnations[id] = incarnation;
        if (relays.Find(id.Prefix) is { } known && known.Id == id && known.Incarnation <= incarnation)
            relays.Remove(known, Departure.ConnectionLost, now);
    }
}
