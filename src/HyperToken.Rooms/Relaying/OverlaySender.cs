using Google.Protobuf;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Wire;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Sends messages of this relay's clients to the rest of the overlay. A broadcast in the lobby is an ordinary broadcast of the overlay,
/// so peers that are not relays receive it too, unless its sender is one of the <see cref="Visitors"/>.
/// </summary>
internal sealed class OverlaySender(
    PeerId self,
    RelaySettings settings,
    PresencePublisher presence,
    RemoteRelayList relays,
    RoomEventSender events,
    LetterSender letters,
    RelayCounters counters)
{
    /// <summary>The maximum overhead in bytes of wrapping a client's message for another relay: ids, a room and their lengths.</summary>
    private const int MaxEnvelopeBytes = 200;

    /// <summary>Broadcasts a client's message to its room, or to all peers and all clients outside rooms if it is in none.</summary>
    /// <param name="client">The sender.</param>
    /// <param name="message">The message.</param>
    /// <param name="place">The message's position in this relay's stream, if it is a <see cref="RoomPost"/>.</param>
    /// <param name="turn">The current time and the output.</param>
    public void Publish(RelayClient client, ClientMessage message, Place? place, RelayTurn turn)
    {
        if (!CheckLengthAndReport(client, message))
            return;

        presence.PublishChanges(turn);
        if (client is { Room: null, Traits.IsVisitor: true })
        {
            counters.Withheld++;
            turn.Output.Publish(InternalMessageTypes.Lobby, message.Bytes, client.Id);
        }
        else if (client.Room is null)
        {
            turn.Output.Publish(TypeOf(message), message.Bytes, client.Id);
        }
        else if (relays.Count > 0)
        {
            var broadcast = new RoomBroadcast { Client = client.Id, Message = ContentOf(message) };
            if (client.Member is { } member)
            {
                broadcast.Author = member.Id;
                broadcast.User = member.User;
                broadcast.Place = place;
                broadcast.Post = message.Post;
            }

            events.Publish(new RoomMessage { Room = client.Room, Broadcast = broadcast }, turn);
        }
    }

    /// <summary>Broadcasts a member's writes to its room's state.</summary>
    public void Publish(RelayClient client, ClientMessage message, RoomWrites writes, RelayTurn turn)
    {
        presence.PublishChanges(turn);
        if (relays.Count == 0 || !CheckLengthAndReport(client, message))
            return;

        var roomEvent = new RoomMessage { Room = client.Room, Writes = writes };
        events.Publish(roomEvent, turn);
        client.LastWriteEvent = (client.Room, roomEvent.Number);
    }

    /// <summary>
    /// Sends a client's message to a peer or to a client of another relay. The caller has found no such local client, so an id from this
    /// relay is unaddressable.
    /// </summary>
    public void Send(Letter letter, RelayClient client, ClientMessage message, RelayTurn turn)
    {
        letter.Message = ContentOf(message);
        letter.AfterEvent = client.LastWriteEvent.Room == client.Room ? client.LastWriteEvent.Number : 0;
        if (PeerId.TryParse(letter.Target, out var peer))
            SendToPeer(peer, client, message, turn);
        else if (!ClientId.TryReadHome(letter.Target, out var home) || home == self.Prefix)
            counters.Unaddressable++;
        else if (message.Bytes.Length > MaxBytesOf(client))
            RefuseTooLong(message, client);
        else
            letters.Send(home, letter, turn);
    }

    private void SendToPeer(PeerId peer, RelayClient client, ClientMessage message, RelayTurn turn)
    {
        if (client.Traits.IsVisitor)
        {
            counters.Withheld++;
            client.Send(ServerNotices.Error(Visitors.Rule), Urgency.Certain);
        }
        else
        {
            turn.Output.SendFor(client.Id, peer, TypeOf(message), message.Bytes);
        }
    }

    /// <summary>
    /// The maximum length of a client's message. A member's messages also carry its id and user. The size of its state, without its
    /// self-description (<c>Me</c>), is reserved for those.
    /// </summary>
    private int MaxBytesOf(RelayClient client) =>
        settings.MaxPayloadBytes - MaxEnvelopeBytes - (client.Member is { } member ? member.CalculateSize() - member.Me.Length : 0);

    /// <summary>Whether the overlay can carry a message. If not, and other relays would miss it, the sender gets an error.</summary>
    private bool CheckLengthAndReport(RelayClient client, ClientMessage message)
    {
        var fits = message.Bytes.Length <= MaxBytesOf(client);
        if (!fits && relays.Count > 0)
            RefuseTooLong(message, client);

        return fits;
    }

    private void RefuseTooLong(ClientMessage message, RelayClient client)
    {
        counters.LettersLost++;
        counters.TooLong++;
        var error = $"The message is too long for clients of other relays: {message.Bytes.Length} bytes; allowed: {MaxBytesOf(client)}.";
        client.Send(ServerNotices.Error(error), Urgency.Certain);
    }

    private static string TypeOf(ClientMessage message) =>
        message.Type is { Length: > EnvelopeBody.MaxTypeLength } type ? type[..EnvelopeBody.MaxTypeLength] : message.Type ?? string.Empty;

    private static ByteString ContentOf(ClientMessage message) => UnsafeByteOperations.UnsafeWrap(message.Bytes);
}
