using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Ordering;

namespace HyperToken.Messaging.Payloads;

/// <summary>
/// Puts the messages of each publisher back into the order in which it published them. A message that had to be repaired arrives after
/// later ones, so the later messages wait for it, up to a time-out. Instances are not thread-safe.
/// </summary>
internal sealed class TopicInbox
{
    private const int MaxHeldBack = 100_000;
    private const int DefaultMaxHeldBytes = 64 << 20;
    private const int MaxPublishers = 10_000;
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(1);
    private readonly OriginOrder<TopicMessage?> _order;
    private readonly Action<TopicMessage?> _release;
    private readonly int _maxHeldBytes = DefaultMaxHeldBytes;
    private Action<TopicMessage> _deliver = static _ => { };
    private long _heldBytes;

    /// <param name="patience">The maximum time that a message waits for an earlier one.</param>
    /// <param name="newUntil">
    /// The time until which the subscribers' node counts as new. Before that, each publisher's messages begin with the first that the node
    /// receives, even if earlier ones arrive by repair.
    /// </param>
    public TopicInbox(TimeSpan patience, Instant newUntil)
    {
        _order = new OriginOrder<TopicMessage?>(patience, MaxHeldBack, MaxPublishers, onGapSkipped: static () => { }, SettleTime)
        {
            ReceiverIsNewUntil = newUntil,
        };

        // A closure would be allocated for every message.
        _release = Release;
    }

    internal MemoryShare Memory { init => _maxHeldBytes = value.Scale(DefaultMaxHeldBytes); }

    /// <summary>The time from which the inbox receives every broadcast, and so all messages of a publisher that starts later.</summary>
    internal Instant StartedAt { get; init; } = Instant.Never;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _order.NextDeadline;

    /// <summary>
    /// Adds a received broadcast. Pass every broadcast, whatever it carries: a publisher numbers all its broadcasts together.
    /// </summary>
    /// <param name="broadcast">The broadcast.</param>
    /// <param name="message">Its message, or null if it has none for subscribers.</param>
    /// <param name="now">The current time.</param>
    /// <param name="deliver">Receives the messages whose turn has come.</param>
    internal void Hear(EnvelopeBody broadcast, TopicMessage? message, Instant now, Action<TopicMessage> deliver)
    {
        _deliver = deliver;

        // A peer's clock starts with its process, so the time of a broadcast is its publisher's uptime. If that is less than the age of
        // this inbox, the publisher started later, and all its messages will arrive.
        if (broadcast.CreatedMicros < now.Micros - StartedAt.Micros)
            _order.ExpectFromStart(broadcast.Origin, broadcast.Incarnation, now, _release);

        var droppedBefore = _order.DroppedAsTooEarly;
        _heldBytes += message?.Content.Length ?? 0;
        _order.Add(broadcast.Origin, broadcast.Incarnation, broadcast.Sequence, message, now, _release);
        if (_order.DroppedAsTooEarly > droppedBefore)
            _heldBytes -= message?.Content.Length ?? 0;

        while (_heldBytes > _maxHeldBytes && _order.Held > 0)
            _order.SkipOldestGap(_release);
    }

    /// <summary>Skips messages that have been missing for too long.</summary>
    public void Advance(Instant now, Action<TopicMessage> deliver)
    {
        _deliver = deliver;
        _order.Advance(now, _release);
    }

    /// <summary>Returns messages that have arrived before, each publisher's in the order in which it published them.</summary>
    /// <param name="recent">All broadcasts that the peer still keeps, in the order of their arrival.</param>
    /// <param name="withWaiting">
    /// Whether to include the messages that <see cref="Hear"/> or <see cref="Advance"/> will deliver later, because they wait for earlier
    /// ones.
    /// </param>
    public IEnumerable<TopicMessage> Replay(IReadOnlyList<EnvelopeBody> recent, bool withWaiting)
    {
        ArgumentNullException.ThrowIfNull(recent);
        var publishers = recent.GroupBy(broadcast => (broadcast.Origin, broadcast.Incarnation))
            .ToDictionary(
                publisher => publisher.Key, publisher => new Queue<EnvelopeBody>(publisher.OrderBy(broadcast => broadcast.Sequence)));

        // Publishers stay interleaved as on arrival, but each position takes its publisher's lowest remaining sequence number.
        return recent.Select(broadcast => publishers[(broadcast.Origin, broadcast.Incarnation)].Dequeue())
            .Where(broadcast => withWaiting || !_order.IsHeld(broadcast.Origin, broadcast.Incarnation, broadcast.Sequence))
            .Select(TopicMessage.TryReadForSubscribers)
            .OfType<TopicMessage>();
    }

    /// <summary>Delivers a message whose turn has come. Null is a placeholder for a broadcast that carries no topic message.</summary>
    private void Release(TopicMessage? message)
    {
        if (message is null)
            return;

        _heldBytes -= message.Content.Length;
        _deliver(message);
    }
}
