using System.Diagnostics.CodeAnalysis;
using HyperToken.Overlay.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// The clients that have a session, which they can resume after a lost connection. A resumed client keeps its id and receives the messages
/// that it missed, and other clients do not see it leave. A client that requires authorization gets no session, because it would keep
/// permissions that the application may have revoked.
/// </summary>
/// <param name="resumeLimit">The time within which a client may resume. Zero disables resumption.</param>
/// <param name="counters">Counts the messages that could not be buffered.</param>
internal sealed class SessionList(TimeSpan resumeLimit, RelayCounters counters)
{
    /// <summary>The maximum number of suspended sessions.</summary>
    private const int MaxSuspended = 1000;

    private readonly Dictionary<string, RelayClient> _sessions = [];
    private readonly HashSet<RelayClient> _suspended = [];

    /// <summary>The time at which the next suspended session expires.</summary>
    public Instant NextDeadline => Instant.EarliestOf(_suspended, client => client.OfflineBuffer!.ExpiresAt);

    /// <summary>Gives a client a session, unless the client requires authorization or the secret is in use.</summary>
    public void Add(RelayClient client, string sessionSecret)
    {
        if (!client.Traits.RequiresAuthorization && _sessions.TryAdd(sessionSecret, client))
            client.SessionSecret = sessionSecret;
    }

    /// <summary>Ends the session of a client that has left, if it has one.</summary>
    public void Remove(RelayClient client)
    {
        _suspended.Remove(client);
        if (client.SessionSecret is { } sessionSecret)
            _sessions.Remove(sessionSecret);
    }

    /// <summary>Suspends the session of a disconnected client, and starts to buffer its messages.</summary>
    /// <returns>False if the client has no session, resumption is disabled, or too many sessions are suspended.</returns>
    public bool TrySuspend(RelayClient client, Instant now)
    {
        if (client.SessionSecret is null || resumeLimit == TimeSpan.Zero || _suspended.Count >= MaxSuspended)
            return false;

        // The departure set here applies only if the client does not resume.
        client.Port = new BufferingPort(now + resumeLimit, counters);
        client.ReceivesNews = false;
        client.Departure = Departure.SessionExpired;
        return _suspended.Add(client);
    }

    /// <summary>Resumes a session on a new connection.</summary>
    /// <param name="sessionSecret">The secret that the client presents.</param>
    /// <param name="port">Sends messages to the client.</param>
    /// <param name="client">The client.</param>
    /// <param name="previous">
    /// The client's previous port: a <see cref="BufferingPort"/>, unless the disconnection has not been reported yet.
    /// </param>
    /// <returns>False if no client has this session, or the new connection requires authorization.</returns>
    public bool TryResume(
        string sessionSecret, IClientPort port, [NotNullWhen(true)] out RelayClient? client, [NotNullWhen(true)] out IClientPort? previous)
    {
        client = null;
        previous = null;
        if (port is IClientTraits { Traits.RequiresAuthorization: true } || !_sessions.TryGetValue(sessionSecret, out client))
            return false;

        _suspended.Remove(client);
        previous = client.Port;
        client.Port = port;
        client.Format = MessageFormat.Json;
        client.ReceivesNews = false;
        client.HasFrozen = false;
        client.Departure = Departure.ConnectionLost;
        client.Traits = (port as IClientTraits)?.Traits ?? client.Traits;
        return true;
    }

    /// <summary>Returns the clients whose sessions have expired.</summary>
    public IReadOnlyList<RelayClient> ExpiredAt(Instant now) => [.. _suspended.Where(client => client.OfflineBuffer!.ExpiresAt <= now)];
}

/// <summary>Buffers messages for a disconnected client.</summary>
internal sealed class BufferingPort : IClientPort
{
    /// <summary>The capacity for one client, in bytes. Each message counts as its length plus 64 bytes.</summary>
    private const int MaxBytes = 256 << 10;

    private const int MessageCost = 64;

    private readonly Queue<(ReadOnlyMemory<byte> Message, MessageFormat Format, Urgency Urgency)> _missed = [];
    private readonly RelayCounters _counters;
    private int _bytes;

    public BufferingPort(Instant expiresAt, RelayCounters counters)
    {
        ExpiresAt = expiresAt;
        _counters = counters;
    }

    /// <summary>The time at which the session expires. It expires at once if a message that must arrive is dropped.</summary>
    public Instant ExpiresAt { get; private set; }

    public void Send(ReadOnlyMemory<byte> message, MessageFormat format, Urgency urgency)
    {
        if (_bytes + message.Length + MessageCost <= MaxBytes)
        {
            _bytes += message.Length + MessageCost;
            _missed.Enqueue((message, format, urgency));
            return;
        }

        _counters.AwayDropped++;
        if (urgency == Urgency.Certain)
            ExpiresAt = Instant.Zero;
    }

    /// <summary>Sends the buffered messages to the resumed client.</summary>
    public void FlushTo(IClientPort port)
    {
        while (_missed.TryDequeue(out var missed))
            port.Send(missed.Message, missed.Format, missed.Urgency);
    }
}
