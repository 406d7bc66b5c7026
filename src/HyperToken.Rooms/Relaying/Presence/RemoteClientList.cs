using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// The clients of all other relays. The lobby (local clients outside rooms) is notified when a remote client enters it while the network is
/// small, and when that client leaves it. Clients enter rooms through <see cref="RoomEventReceiver"/>.
/// </summary>
internal sealed class RemoteClientList(RelaySettings settings, ClientList own, RoomList rooms, RelayCounters counters)
{
    /// <summary>The clients that were announced to the lobby. The departures of other clients are not reported to it.</summary>
    private readonly HashSet<RemoteClient> _announced = [];

    /// <summary>The number of clients.</summary>
    public int Count { get; private set; }

    /// <summary>The clients that are announced to new clients.</summary>
    public IReadOnlyCollection<RemoteClient> Announced => _announced;

    /// <summary>Applies what a relay reports about one of its clients.</summary>
    public void Apply(ClientState state, RemoteRelay relay)
    {
        if (relay.Clients.TryGetValue(state.Id, out var client))
        {
            if (state.HasLeft)
            {
                relay.Clients.Remove(state.Id);
                Remove(client);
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

        if (state.Room.Length == 0 && !state.SkipsLobby)
            Announce(client);
        else
            Withdraw(client);
    }

    /// <summary>Removes all clients of a relay that is gone.</summary>
    public void RemoveAll(RemoteRelay relay)
    {
        foreach (var client in relay.Clients.Values)
            Remove(client);

        relay.Clients.Clear();
    }

    private void Announce(RemoteClient client)
    {
        if (own.Count + Count > settings.MaxPresence)
            counters.PresenceWithheld++;
        else if (_announced.Add(client))
            rooms.Lobby.Send(new MessageBatch([client.JoinedNotice]));
    }

    private void Remove(RemoteClient client)
    {
        Count--;
        Withdraw(client);
    }

    private void Withdraw(RemoteClient client)
    {
        if (_announced.Remove(client))
            rooms.Lobby.Send(new MessageBatch([ServerNotices.PeerLeft(client.Id)]));
    }
}
