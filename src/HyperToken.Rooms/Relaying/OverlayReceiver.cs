using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Ordering;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Wire;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Passes messages from the overlay on to this relay's clients, and processes the messages of other relays. Clients also receive the
/// broadcasts of peers that are not relays.
/// </summary>
internal sealed class OverlayReceiver(
    RelaySettings settings,
    RoomList rooms,
    RoomHomes homes,
    RemovedUsers removedUsers,
    ClientRouter router,
    RemoteRelayList relays,
    OutdatedRelays outdated,
    LetterSender letterSender,
    LetterReceiver letterReceiver,
    RelayCounters counters)
{
    /// <summary>The maximum number of broadcasts that wait for earlier ones.</summary>
    private const int MaxHeldBack = 10_000;

    /// <summary>Restores the original order of each relay's broadcasts, joins and departures, on which clients rely.</summary>
    private readonly OriginOrder<EnvelopeBody> _order = new(
        settings.OrderPatience, MaxHeldBack, settings.MaxRelays, () => counters.GapsGivenUp++);

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _order.NextDeadline;

    /// <summary>Processes a direct message at once, and a broadcast after all earlier broadcasts of its origin.</summary>
    public void Receive(EnvelopeBody message, RelayTurn turn)
    {
        if (message.Target is null)
            _order.Add(message.Origin, message.Incarnation, message.Sequence, message, turn.Now, next => OnBroadcast(next, turn));
        else if (RelayComponent.IsBetweenRelays(message) && TryParse(message, out var parsed))
            OnDirectMessage(parsed, message, turn);
    }

    /// <summary>Passes on the broadcast of a peer that is not a relay, or of the application of this relay's own peer.</summary>
    public void OnPeerBroadcast(in PeerId peer, string type, ReadOnlyMemory<byte> payload)
    {
        if (PeerMessage.TryCreate(type, payload, peer.ToString()) is { } message)
            counters.Withheld += rooms.Lobby.SendExceptToVisitors(message);
        else
            counters.Refused++;
    }

    /// <summary>Stops waiting for broadcasts that are missing for too long.</summary>
    public void Advance(RelayTurn turn) => _order.Advance(turn.Now, message => OnBroadcast(message, turn));

    private void OnDirectMessage(RelayMessage message, EnvelopeBody from, RelayTurn turn)
    {
        if (message.PeerLetter is { } letter)
            letterReceiver.Receive(letter, from.Origin);
        else if (message.Letters is { } letters && SenderOf(from, message, turn.Now) is { } relay)
            letterReceiver.Receive(letters, relay, turn.Now);
    }

    private void OnBroadcast(EnvelopeBody message, RelayTurn turn)
    {
        // The gap may have held the last event of a room, which no later one would reveal.
        if (_order.TakeSkipped())
            relays.Find(message.Origin.Prefix)?.NeedsReset = true;

        if (RelayComponent.IsBetweenRelays(message))
        {
            if (TryParse(message, out var parsed) && SenderOf(message, parsed, turn.Now) is { } relay)
                OnRelayMessage(parsed, message.Sequence, relay, turn);
        }
        else if (message.Type is InternalMessageTypes.Topic or InternalMessageTypes.Status or ClaimConflict.MessageType)
        {
            // Topic messages hold .NET objects, and the other two types are internal to peers. Clients can use none of them.
        }
        else if (message.ClientId is { } client)
        {
            if (outdated.HasSent(message))
                return;

            // GetOrAddSender also records that the relay is alive.
            var relay = relays.GetOrAddSender(message, turn.Now);
            if (Read(client, message.Payload, message.Origin, relay) is { } clientMessage)
                counters.Direct += rooms.Lobby.Send(
                    clientMessage.From(client), Urgency.Broadcast, directRecipients: clientMessage.DirectPeerIds);
        }
        else
        {
            OnPeerBroadcast(message.Origin, message.Type, message.Payload);
        }
    }

    private void OnRelayMessage(RelayMessage message, ulong sequence, RemoteRelay relay, RelayTurn turn)
    {
        switch (message.SaysCase)
        {
            case RelayMessage.SaysOneofCase.Presence:
                if (message.Presence.Profile is not null)
                    relay.ProfileSequence = sequence;

                relays.Receive(message.Presence, relay, turn.Now);
                if (message.Presence.Version > relay.RosterVersion)
                    letterSender.RequestRoster(relay, turn);

                router.ResolveRoomRequests(turn);
                break;
            case RelayMessage.SaysOneofCase.Roster:
                relays.Receive(message.Roster, relay, turn.Now);
                router.ResolveRoomRequests(turn);
                break;
            case RelayMessage.SaysOneofCase.Farewell:
                relay.HasHandedOver = message.Farewell.HasHandedOver;
                relays.Remove(relay, Departure.ConnectionLost, turn.Now);
                break;
            case RelayMessage.SaysOneofCase.RoomEvent:
                homes.OnBroadcast(relay, message.RoomEvent, turn.Now);
                break;
            case RelayMessage.SaysOneofCase.RoomEnds:
                rooms.Ends.Merge(message.RoomEnds, isFresh: true, turn.Now);
                break;
            case RelayMessage.SaysOneofCase.Removal:
                removedUsers.Merge(message.Removal, turn.Now);
                break;
        }
    }

    private RemoteRelay? SenderOf(EnvelopeBody envelope, RelayMessage message, Instant now) =>
        outdated.Ignores(envelope, message, now) ? null : relays.GetOrAddSender(envelope, now);

    private ClientMessage? Read(string client, ReadOnlyMemory<byte> bytes, in PeerId origin, RemoteRelay? relay)
    {
        var usesJsModule = relay?.Clients.GetValueOrDefault(client)?.ModuleVersion > 0;
        var message = RemoteMessageReader.TryRead(client, bytes, origin, settings.MaxUnpackedBytes, usesJsModule);
        if (message is null)
            counters.Refused++;

        return message;
    }

    private bool TryParse(EnvelopeBody message, [NotNullWhen(true)] out RelayMessage? parsed)
    {
        try
        {
            parsed = RelayMessage.Parser.ParseFrom(message.Payload.Span);
            return true;
        }
        catch (InvalidProtocolBufferException)
        {
            counters.Refused++;
            parsed = null;
            return false;
        }
    }
}
