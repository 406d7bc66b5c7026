using HyperToken.Overlay;
using HyperToken.Relay.Clients;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Rooms;

/// <summary>The in-process connections to a relay, one for each <see cref="ServerRoom"/>. The relay's actor owns them.</summary>
internal sealed class LocalClients(RelayComponent relay, RelayOutput output)
{
    private readonly Dictionary<LocalConnection, RelayClient> _clients = [];
    private readonly Queue<TaskCompletionSource> _blocked = [];

    public void Handle(RelayMessages.IClientEvent clientEvent, Instant now)
    {
        switch (clientEvent)
        {
            case LocalConnection.Opened opened:
                _clients.Add(opened.Connection, relay.Connect(opened.Connection, now));
                break;
            case LocalConnection.Submitted submitted:
                if (!submitted.Connection.IsEvicted && _clients.TryGetValue(submitted.Connection, out var sender))
                    relay.Receive(sender, submitted.Message, now, output);

                _blocked.Enqueue(submitted.Handled);
                ResumeSenders();
                break;
            case LocalConnection.Closed closed when _clients.Remove(closed.Connection, out var client):
                client.Departure = closed.IsGraceful ? Departure.Graceful : Departure.ConnectionLost;
                relay.Disconnect(client, now);
                break;
        }
    }

    /// <summary>Resumes blocked senders once the peer has worked off its publishing backlog.</summary>
    public void ResumeSenders()
    {
        while (!output.IsBacklogFull && _blocked.TryDequeue(out var handled))
            handled.SetResult();
    }

    /// <summary>Ends all connections, because the actor stops or has crashed.</summary>
    public void EndAll()
    {
        foreach (var connection in _clients.Keys)
            connection.End();
    }
}
