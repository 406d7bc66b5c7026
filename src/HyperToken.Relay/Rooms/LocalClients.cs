using HyperToken.Overlay;
using HyperToken.Overlay.Relaying;
using HyperToken.Relay.Clients;

namespace HyperToken.Relay.Rooms;

/// <summary>The connections of server code to a relay. The relay's actor owns them.</summary>
internal sealed class LocalClients(RelayComponent relay, RelayOutput output)
{
    private readonly Dictionary<LocalConnection, RelayClient> _clients = [];
    private readonly Queue<TaskCompletionSource> _heldUp = [];

    public void Handle(RelayActor.IClientEvent happened, Instant now)
    {
        switch (happened)
        {
            case LocalConnection.Opened opened:
                _clients.Add(opened.Connection, relay.Connect(opened.Connection, now));
                break;
            case LocalConnection.Said said:
                if (_clients.TryGetValue(said.Connection, out var sender))
                    relay.Receive(sender, said.Message, now, output);

                _heldUp.Enqueue(said.Handled);
                GoOn();
                break;
            case LocalConnection.Closed closed when _clients.Remove(closed.Connection, out var client):
                client.Departure = closed.IsGoodbye ? Departure.Goodbye : Departure.Cut;
                relay.Disconnect(client, now);
                break;
        }
    }

    /// <summary>Resumes blocked senders once the peer has worked off its publishing backlog.</summary>
    public void GoOn()
    {
        while (!output.IsBehind && _heldUp.TryDequeue(out var handled))
            handled.SetResult();
    }

    /// <summary>Ends all connections, because the actor stops or has crashed.</summary>
    public void EndAll()
    {
        foreach (var connection in _clients.Keys)
            connection.End();
    }
}
