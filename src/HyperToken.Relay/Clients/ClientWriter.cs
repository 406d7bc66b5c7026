using Akka.Actor;
using HyperToken.Overlay;

namespace HyperToken.Relay.Clients;

/// <summary>
/// Flushes the clients' send queues after the actor has routed everything in its mailbox. So the busier the relay is, the more messages
/// share one write.
/// </summary>
internal sealed class ClientWriter
{
    private readonly IActorRef _relay;
    private readonly List<ClientConnection> _scheduled = [];
    private bool _isFlushScheduled;

    /// <param name="relay">The relay's actor. It is notified when there is something to write, and when a pending write completes.</param>
    public ClientWriter(IActorRef relay) => _relay = relay;

    /// <summary>
    /// The connections that were congested at a send. <c>NeedsBackPressure</c> removes those that have caught up or stalled.
    /// </summary>
    public HashSet<ClientConnection> Congested { get; } = [];

    /// <summary>Whether to apply back-pressure, so that congested clients that are still reading do not lose messages.</summary>
    public bool NeedsBackPressure(Instant now)
    {
        if (Congested.Count == 0)
            return false;

        Congested.RemoveWhere(connection => !connection.IsDraining(now));
        return Congested.Count > 0;
    }

    public void ScheduleFlush(ClientConnection connection)
    {
        FlushSoon();
        _scheduled.Add(connection);
    }

    /// <summary>Schedules a flush behind the messages that are now in the actor's mailbox.</summary>
    public void FlushSoon()
    {
        if (_isFlushScheduled)
            return;

        _isFlushScheduled = true;
        _relay.Tell(RelayMessages.Flush.Instance, ActorRefs.NoSender);
    }

    /// <summary>Writes to all scheduled connections.</summary>
    /// <param name="onOverflow">Closes a connection whose queue has overflowed. It may schedule further connections.</param>
    public void Flush(Action<ClientConnection> onOverflow)
    {
        for (var i = 0; i < _scheduled.Count; i++)
        {
            var connection = _scheduled[i];
            if (connection.HasOverflowed)
                onOverflow(connection);

            connection.OnFlushStarted();
            Write(connection);
        }

        _scheduled.Clear();
        _isFlushScheduled = false;
    }

    /// <summary>Writes to one connection.</summary>
    public void Write(ClientConnection connection) => connection.Write(_relay);
}
