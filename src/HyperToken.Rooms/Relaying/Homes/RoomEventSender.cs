using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>Numbers the events of this relay's clients, and sends them to the other holders of their room.</summary>
internal sealed class RoomEventSender(RelaySettings settings, OpenRooms openRooms, RemoteRelayList relays, RoomChannel channel)
{
    /// <summary>With more receivers, copies would load the sender's line more than the broadcast tree loads anybody's.</summary>
    private const int MaxCopies = 7;

    /// <summary>Publishes that a client has entered a room, changed its profile, or left.</summary>
    public void OnClientChanged(RelayClient client, ClientState state, Instant now)
    {
        var room = state.HasLeft ? null : client.Room;
        if (client.AnnouncedRoom is { } former && former != room)
        {
            var departure = new ClientState { Id = state.Id, HasLeft = true, IsLost = state.IsLost, MayReturn = state.MayReturn };
            Send(new RoomMessage { Room = former, Client = departure }, now);
        }

        client.AnnouncedRoom = room;
        if (room is not null)
            Send(new RoomMessage { Room = room, Client = state, IsProvisional = openRooms.Find(room)?.IsProvisional == true }, now);
    }

    /// <summary>Sends an event in letters, so that no letter of a client overtakes it.</summary>
    public void Send(RoomMessage message, Instant now)
    {
        if (Number(message) is { } open)
            channel.Send(open.Holders.Select(holder => holder.Relay), message, now);
    }

    /// <summary>Sends an event in letters or as a broadcast. Only the latter slows down the clients when the lines are full.</summary>
    public void Publish(RoomMessage message, RelayTurn turn)
    {
        if (Number(message) is not { Holders: var holders })
            return;

        var bytes = message.CalculateSize();
        var isBroadcast = holders.Count > MaxCopies || holders.Count == relays.Count
            || holders.Exists(holder => channel.WouldCongest(holder.Relay, bytes));

        // A broadcast could overtake the roster from which a holder counts.
        var byLetter = holders.FindAll(holder => !isBroadcast || !holder.HasResponded);
        if (bytes + ((byLetter.Count + 2) * sizeof(ulong)) > settings.MaxPayloadBytes)
            byLetter = holders;

        channel.Send(byLetter.Select(holder => holder.Relay), message, turn.Now);
        if (byLetter.Count == holders.Count)
            return;

        message.Except.AddRange(byLetter.Select(holder => holder.Relay.Id.Prefix));
        turn.Publish(new RelayMessage { RoomEvent = message });
    }

    private OpenRoom? Number(RoomMessage message)
    {
        if (openRooms.Find(message.Room) is not { Holders.Count: > 0 } open)
            return null;

        message.Number = ++open.LastEvent;
        return open;
    }
}
