using System.Diagnostics.CodeAnalysis;
using HyperToken.Overlay.Clients;

namespace HyperToken.Overlay.Relaying;

/// <summary>
/// The clients that have named a session. Such a client can come back after its connection broke. It is then the same client as
/// before: nobody was told that it had left, and it gets what it has missed. A checked client has no session, because it would keep
/// rights that the application may have withdrawn since.
/// </summary>
/// <param name="resumeLimit">The time within which a client may come back. Zero if clients never can.</param>
/// <param name="counters">Counts what could not be kept for clients that are away.</param>
internal sealed class SessionList(TimeSpan resumeLimit, RelayCounters counters)
{
    /// <summary>The maximum number of clients that the relay keeps while they are away.</summary>
    private const int MaxAway = 1000;

    private readonly Dictionary<string, RelayClient> _sessions = [];
    private readonly HashSet<RelayClient> _away = [];

    /// <summary>The time at which the next client has been away for too long.</summary>
    public Instant NextDeadline => Instant.EarliestOf(_away, client => client.Away!.Until);

    /// <summary>Gives a client a session, unless it is checked or another client has the session.</summary>
    public void Add(RelayClient client, string session)
    {
        if (!client.Traits.IsChecked && _sessions.TryAdd(session, client))
            client.Session = session;
    }

    /// <summary>Ends the session of a client that has left, if it has one.</summary>
    public void Remove(RelayClient client)
    {
        _away.Remove(client);
        if (client.Session is { } session)
            _sessions.Remove(session);
    }

    /// <summary>Keeps messages for a client whose connection has ended.</summary>
    /// <returns>False if the client has no session, or too many others are away.</returns>
    public bool TryKeep(RelayClient client, Instant now)
    {
        if (client.Session is null || resumeLimit == TimeSpan.Zero || _away.Count >= MaxAway)
            return false;

        client.Port = new AwayPort(now + resumeLimit, counters);
        (client.IsListening, client.Departure) = (false, Departure.Overdue);
        return _away.Add(client);
    }

    /// <summary>Connects a client that has come back.</summary>
    /// <param name="session">The session that the client names.</param>
    /// <param name="port">Sends messages to the client.</param>
    /// <param name="client">The client.</param>
    /// <param name="previous">
    /// The client's previous port: an <see cref="AwayPort"/>, unless nobody has reported the end of its connection yet.
    /// </param>
    /// <returns>False if no client has this session.</returns>
    public bool TryResume(
        string session, IClientPort port, [NotNullWhen(true)] out RelayClient? client, [NotNullWhen(true)] out IClientPort? previous)
    {
        (client, previous) = (null, null);
        if (port is IClientTraits { Traits.IsChecked: true } || !_sessions.TryGetValue(session, out client))
            return false;

        _away.Remove(client);
        previous = client.Port;
        (client.Port, client.Format) = (port, MessageFormat.Json);
        (client.IsListening, client.Departure) = (false, Departure.Cut);
        client.Traits = (port as IClientTraits)?.Traits ?? client.Traits;
        return true;
    }

    /// <summary>Returns the clients that have been away for too long.</summary>
    public IReadOnlyList<RelayClient> ExpiredAt(Instant now) => [.. _away.Where(client => client.Away!.Until <= now)];
}

/// <summary>Keeps what a client misses while it is away.</summary>
internal sealed class AwayPort : IClientPort
{
    /// <summary>The maximum number of bytes for one client. Each message counts 64 bytes more than it has.</summary>
    private const int MaxBytes = 256 << 10;

    private const int MessageCost = 64;

    private readonly Queue<(ReadOnlyMemory<byte> Message, MessageFormat Format, Urgency Urgency)> _missed = [];
    private readonly RelayCounters _counters;
    private int _bytes;

    public AwayPort(Instant until, RelayCounters counters) => (Until, _counters) = (until, counters);

    /// <summary>The time until which the client may come back. There is no point in coming back once a message that must arrive was lost.</summary>
    public Instant Until { get; private set; }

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
            Until = Instant.Zero;
    }

    /// <summary>Sends everything to the client that has come back.</summary>
    public void HandOver(IClientPort port)
    {
        while (_missed.TryDequeue(out var missed))
            port.Send(missed.Message, missed.Format, missed.Urgency);
    }
}
