using HyperToken.Overlay;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Clients;

/// <summary>
/// Batches connections and disconnections for the relay. Each client is notified of every other client. When thousands reconnect together,
/// handling them one by one would produce millions of notices, many for clients that have disconnected too.
/// </summary>
internal sealed class ConnectionBatcher
{
    /// <summary>The first change after a quiet period is applied without this delay. Later changes wait at most this long.</summary>
    private static readonly TimeSpan BatchInterval = TimeSpan.FromMilliseconds(50);

    private readonly RelayComponent _relay;
    private readonly ClientWriter _writer;
    private readonly List<ClientConnection> _arriving = [];
    private readonly List<ClientConnection> _leaving = [];
    private Instant _nextAt = Instant.Zero;

    public ConnectionBatcher(RelayComponent relay, ClientWriter writer)
    {
        _relay = relay;
        _writer = writer;
    }

    /// <summary>When <see cref="FlushIfDue"/> has to be called next.</summary>
    public Instant NextDeadline => _arriving.Count + _leaving.Count == 0 ? Instant.Never : _nextAt;

    public void OnConnected(ClientConnection connection, Instant now) => Collect(_arriving, connection, now);

    /// <summary>Records a client that has closed its connection gracefully.</summary>
    public void OnClosed(ClientConnection connection, Instant now)
    {
        connection.Client!.Departure = Departure.Graceful;
        Collect(_leaving, connection, now);
    }

    /// <summary>Records a lost connection. A client with a session may resume.</summary>
    public void OnLost(ClientConnection connection, Instant now)
    {
        if (_relay.TryKeep(connection.Client!, now))
            connection.Client = null;
        else
            Collect(_leaving, connection, now);
    }

    public void FlushIfDue(Instant now)
    {
        if (NextDeadline <= now)
            Flush(now);
    }

    /// <summary>Applies the pending changes. Call it before routing a message that a new client may have sent or should receive.</summary>
    public void Flush(Instant now)
    {
        if (_arriving.Count + _leaving.Count == 0)
            return;

        _nextAt = now + BatchInterval;
        DisconnectNow(_leaving, now);
        _leaving.Clear();
        if (_arriving.Count == 0)
            return;

        var newcomers = new List<ClientConnection>();
        foreach (var connection in _arriving)
        {
            if (_relay.RemovedUsers.Refuses(connection.Traits.RemovableUser, now))
                connection.Evict(EvictionReason.UserRemoved, now);

            var isOpen = connection is { ClosingReason: null, HasReadEnded: false };
            if (isOpen && !TryResume(connection, now))
                newcomers.Add(connection);
        }

        _arriving.Clear();
        var clients = _relay.Connect(newcomers, now);
        for (var i = 0; i < newcomers.Count; i++)
        {
            newcomers[i].Client = clients[i];
            if (newcomers[i].SessionSecret is { } sessionSecret)
                _relay.Remember(clients[i], sessionSecret);
        }
    }

    private bool TryResume(ClientConnection connection, Instant now)
    {
        if (connection.SessionSecret is null
            || _relay.Resume(connection, connection.SessionSecret, now, out var replaced) is not { } client)
            return false;

        connection.Client = client;
        if (replaced is ClientConnection previous)
        {
            previous.Client = null;
            previous.Close(CloseReason.Replaced, CloseFramePayload.Of(CloseReason.Replaced), now);
        }

        return true;
    }

    /// <summary>Removes these clients from the relay at once.</summary>
    public void DisconnectNow(IReadOnlyCollection<ClientConnection> connections, Instant now)
    {
        var clients = connections.Select(connection => connection.Client).OfType<RelayClient>().ToArray();
        foreach (var connection in connections)
            connection.Client = null;

        if (clients.Length > 0)
            _relay.Disconnect(clients, now);
    }

    private void Collect(List<ClientConnection> connections, ClientConnection connection, Instant now)
    {
        connections.Add(connection);

        // The writer's flush message also flushes this batch. Changes that are already in the mailbox come before it, and join the batch.
        if (now >= _nextAt)
            _writer.FlushSoon();
    }
}
