using HyperToken.Overlay;
using HyperToken.Overlay.Relaying;

namespace HyperToken.Relay.Clients;

/// <summary>
/// Collects the clients that come and go, and tells the relay of all of them at once. Each client hears of every other one. So when thousands come or go
/// together, as when a network fails, one after the other would make millions of notices, many of them for clients that have gone too.
/// </summary>
internal sealed class ClientTurnover
{
    /// <summary>A client that comes or goes alone is not kept waiting. Those that follow wait for this long at most.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly RelayComponent _relay;
    private readonly ClientWriter _writer;
    private readonly List<ClientConnection> _arriving = [];
    private readonly List<ClientConnection> _leaving = [];
    private Instant _nextAt = Instant.Zero;

    public ClientTurnover(RelayComponent relay, ClientWriter writer) => (_relay, _writer) = (relay, writer);

    /// <summary>When <see cref="FlushIfDue"/> has to be called next.</summary>
    public Instant NextDeadline => _arriving.Count + _leaving.Count == 0 ? Instant.Never : _nextAt;

    /// <summary>Notes a client that has connected.</summary>
    public void Came(ClientConnection connection, Instant now) => Collect(_arriving, connection, now);

    /// <summary>Notes a client that has said goodbye.</summary>
    public void Left(ClientConnection connection, Instant now)
    {
        connection.Client!.Departure = Departure.Goodbye;
        Collect(_leaving, connection, now);
    }

    /// <summary>Notes a client whose connection broke. If it has a session, it may come back.</summary>
    public void Lost(ClientConnection connection, Instant now)
    {
        if (_relay.TryKeep(connection.Client!, now))
            connection.Client = null;
        else
            Collect(_leaving, connection, now);
    }

    /// <summary>Tells the relay, if it is time.</summary>
    public void FlushIfDue(Instant now)
    {
        if (NextDeadline <= now)
            Flush(now);
    }

    /// <summary>Tells the relay. This comes before any message that a newcomer may have sent or should hear.</summary>
    public void Flush(Instant now)
    {
        if (_arriving.Count + _leaving.Count == 0)
            return;

        _nextAt = now + Pause;
        Forget(_leaving, now);
        _leaving.Clear();
        if (_arriving.Count == 0)
            return;

        var newcomers = _arriving.Where(connection => connection is { Closing: null, IsReadToEnd: false } && !TryResume(connection, now)).ToArray();
        _arriving.Clear();
        var clients = _relay.Connect(newcomers, now);
        for (var i = 0; i < newcomers.Length; i++)
        {
            newcomers[i].Client = clients[i];
            if (newcomers[i].Session is { } session)
                _relay.Remember(clients[i], session);
        }
    }

    private bool TryResume(ClientConnection connection, Instant now)
    {
        if (connection.Session is null || _relay.Resume(connection, connection.Session, now, out var replaced) is not { } client)
            return false;

        connection.Client = client;
        if (replaced is ClientConnection previous)
        {
            previous.Client = null;
            previous.Close(CloseReason.Replaced, CloseContent.Of(CloseReason.Replaced), now);
        }

        return true;
    }

    /// <summary>Tells the relay at once that it has these clients no longer.</summary>
    public void Forget(IReadOnlyCollection<ClientConnection> connections, Instant now)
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

        // Those that wait in the mailbox now come along.
        if (now >= _nextAt)
            _writer.FlushSoon();
    }
}
