using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>
/// The clients of all other relays. The lobby (local clients outside rooms) is notified when a remote client enters it while the network is
/// small, and when that client leaves it.
/// A legacy relay's clients also enter their rooms here; for the others, see <see cref="RoomEventReceiver"/>.
/// </summary>
internal sealed class RemoteClientList(
    RelaySettings settings, ClientList own, RoomList rooms, RoomMoves moves, RoomArchive archive, SyncQueue sync, RelayCounters counters)
{
    /// <summary>The clients that were announced to the lobby. The departures of other clients are not reported to it.</summary>
    private readonly HashSet<RemoteClient> _announced = [];

    /// <summary>The number of clients.</summary>
    public int Count { get; private set; }

    /// <summary>The clients that are announced to new clients.</summary>
    public IReadOnlyCollection<RemoteClient> Announced => _announced;

    /// <summary>Applies what a relay reports about one of its clients.</summary>
    public void Apply(ClientState state, RemoteRelay relay, Instant now)
    {
        var room = state.Room.Length == 0 ? null : state.Room;
        var departure = Departure.Of(state);
        if (relay.Clients.TryGetValue(state.Id, out var client))
        {
            if (state.HasLeft)
            {
                relay.Clients.Remove(state.Id);
                Remove(client, departure, now);
                return;
            }
        }
        else if (!state.HasLeft && relay.Clients.Count < settings.MaxRemoteClients)
        {
            client = new RemoteClient(state.Id, state.Module);
            relay.Clients.Add(state.Id, client);
            Count++;
        }
        else
        {
            return;
        }

        if (room is null && !state.SkipsLobby)
            Announce(client);
        else if (_announced.Remove(client))
            rooms.Lobby.Send(new MessageBatch([ServerNotices.PeerLeft(client.Id)]));

        if (relay.PlacesRooms == true)
            return;

        if (room is not null)
        {
            archive.TryLoad(room, now);
            rooms.Bind(rooms.GetOrCreate(room), state.NameDigest, now);
        }

        // A room can become empty at one relay while a client joins it at another. Then only one of the two has the state, so synchronize.
        // FoundState says whether the room had state at the member's own relay when it entered.
        var member = room is null ? null : state.Member;
        var hasJustEntered = member is not null && member.Entry != client.Member?.Entry;
        if (hasJustEntered && member!.FoundState != rooms.HasState(room!))
            sync.Schedule(relay);

        client.PlainUser = state.User;
        moves.Move(client, room, member, departure, now);
    }

    /// <summary>Removes all clients of a relay that is gone.</summary>
    public void RemoveAll(RemoteRelay relay, Departure departure, Instant now)
    {
        foreach (var client in relay.Clients.Values)
            Remove(client, departure, now);

        relay.Clients.Clear();
    }

    private void Announce(RemoteClient client)
    {
        if (own.Count + Count > settings.MaxPresence)
            counters.PresenceWithheld++;
        else if (_announced.Add(client))
            rooms.Lobby.Send(new MessageBatch([client.JoinedNotice]));
    }

    private void Remove(RemoteClient client, Departure departure, Instant now)
    {
        Count--;
        moves.Move(client, code: null, member: null, departure, now);
        if (_announced.Remove(client))
            rooms.Lobby.Send(new MessageBatch([ServerNotices.PeerLeft(client.Id)]));
    }
}
