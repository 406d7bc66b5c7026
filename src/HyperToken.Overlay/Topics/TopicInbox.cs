using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Relaying;

namespace HyperToken.Overlay.Topics;

/// <summary>
/// Puts the messages of each publisher back into the order in which it published them. A message that had to be repaired arrives after later ones, so
/// those wait for it, but not for ever. Instances are not thread-safe.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TopicInbox
{
    private const int MaxHeldBack = 100_000;
    private const int UsualMaxHeldBytes = 64 << 20;
    private const int MaxPublishers = 10_000;
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(1);
    private readonly RelayCounters _counters = new();
    private readonly OriginOrder<TopicMessage?> _order;
    private readonly Action<TopicMessage?> _open;
    private readonly int _maxHeldBytes = UsualMaxHeldBytes;
    private Action<TopicMessage> _deliver = static _ => { };
    private long _heldBytes;

    /// <param name="patience">The maximum time that a message waits for an earlier one.</param>
    public TopicInbox(TimeSpan patience) : this(patience, newUntil: Instant.Zero)
    {
    }

    /// <param name="patience">The maximum time that a message waits for an earlier one.</param>
    /// <param name="newUntil">
    /// Until when the subscribers' node counts as new. Before that, each publisher's messages begin with the first that the node hears, even if earlier ones
    /// arrive by repair.
    /// </param>
    public TopicInbox(TimeSpan patience, Instant newUntil)
    {
        _order = new OriginOrder<TopicMessage?>(patience, MaxHeldBack, MaxPublishers, _counters, SettleTime) { NewUntil = newUntil };

        // A closure would be allocated for every message.
        _open = Open;
    }

    internal MemoryShare Memory { init => _maxHeldBytes = value.Of(UsualMaxHeldBytes); }

    /// <summary>The time from which it hears every broadcast, so all those of a publisher that has started later.</summary>
    internal Instant StartedAt { get; init; } = Instant.Never;

    /// <summary>How many messages were left out, because a new node had already heard later ones.</summary>
    public long TooEarly => _order.TooEarly;

    /// <summary>How often a missing message was given up. If it arrives later, it is delivered out of order.</summary>
    public long GapsGivenUp => _counters.GapsGivenUp;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _order.NextDeadline;

    /// <summary>Takes a broadcast that has arrived. Pass every one, whatever it carries: a publisher numbers all its broadcasts together.</summary>
    /// <param name="broadcast">The broadcast.</param>
    /// <param name="now">The current time.</param>
    /// <param name="deliver">Receives the messages whose turn has come.</param>
    public void Hear(EnvelopeBody broadcast, Instant now, Action<TopicMessage> deliver)
    {
        ArgumentNullException.ThrowIfNull(broadcast);
        Hear(broadcast, TopicMessage.TryReadForSubscribers(broadcast), now, deliver);
    }

    /// <summary>The same for a broadcast that was read already. Its message is null if it has none for subscribers.</summary>
    internal void Hear(EnvelopeBody broadcast, TopicMessage? message, Instant now, Action<TopicMessage> deliver)
    {
        _deliver = deliver;

        // A peer's clock begins with its process, so the time of a broadcast is its publisher's age.
        if (broadcast.CreatedMicros < now.Micros - StartedAt.Micros)
            _order.ExpectFromStart(broadcast.Origin, broadcast.Incarnation, now, _open);

        var tooEarly = _order.TooEarly;
        _heldBytes += message?.Content.Length ?? 0;
        _order.Add(broadcast.Origin, broadcast.Incarnation, broadcast.Sequence, message, now, _open);
        _heldBytes -= _order.TooEarly > tooEarly ? message?.Content.Length ?? 0 : 0;
        while (_heldBytes > _maxHeldBytes && _order.Held > 0)
            _order.GiveUpOldest(_open);
    }

    /// <summary>Gives up messages that have been missing for too long.</summary>
    public void Advance(Instant now, Action<TopicMessage> deliver)
    {
        _deliver = deliver;
        _order.Advance(now, _open);
    }

    /// <summary>Returns messages that have arrived before, in the order of their publishers.</summary>
    /// <param name="recent">All broadcasts that the peer still keeps, in the order of their arrival.</param>
    /// <param name="withWaiting">
    /// Whether to include those that <see cref="Hear(EnvelopeBody, Instant, Action{TopicMessage})"/> or <see cref="Advance"/> will deliver
    /// later, because they wait for earlier ones.
    /// </param>
    public IEnumerable<TopicMessage> Replay(IReadOnlyList<EnvelopeBody> recent, bool withWaiting)
    {
        ArgumentNullException.ThrowIfNull(recent);
        var publishers = recent.GroupBy(broadcast => (broadcast.Origin, broadcast.Incarnation))
            .ToDictionary(publisher => publisher.Key, publisher => new Queue<EnvelopeBody>(publisher.OrderBy(broadcast => broadcast.Sequence)));
        return recent.Select(broadcast => publishers[(broadcast.Origin, broadcast.Incarnation)].Dequeue())
            .Where(broadcast => withWaiting || !_order.IsHeld(broadcast.Origin, broadcast.Incarnation, broadcast.Sequence))
            .Select(TopicMessage.TryReadForSubscribers)
            .OfType<TopicMessage>();
    }

    /// <summary>Of a broadcast that is no message of a topic, only the place in the order was kept.</summary>
    private void Open(TopicMessage? message)
    {
        if (message is null)
            return;

        _heldBytes -= message.Content.Length;
        _deliver(message);
    }
}
