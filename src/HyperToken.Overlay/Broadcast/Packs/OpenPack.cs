namespace HyperToken.Overlay.Broadcast.Packs;

/// <summary>
/// The broadcasts that this peer has numbered and not sent yet, and the rule for when they leave. It is Nagle's rule (RFC 896): a
/// message leaves at once unless earlier ones are under way, and what is published until those are acknowledged goes together.
/// </summary>
internal sealed class OpenPack
{
    /// <summary>The time after one pack at which the next leaves without an acknowledgement, so that a long way adds no round trip.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(5);

    /// <summary>While answers are late, a pack waits longer by up to this much, because more and shorter packs would make them later still.</summary>
    private static readonly TimeSpan MaxExtraWait = TimeSpan.FromMilliseconds(100);

    private readonly List<EnvelopeBody> _messages = [];
    private int _bytes;
    private Instant _pacedUntil;

    public IReadOnlyList<EnvelopeBody> Messages => _messages;

    public int Count => _messages.Count;

    public Instant LastLeftAt { get; private set; }

    /// <summary>Whether a receiver that follows <see cref="AckPolicy"/> acknowledges the last envelope at once.</summary>
    public bool IsPaced => LastLeftAt < _pacedUntil;

    /// <summary>
    /// How many callers waited for the log file when the last pack left. A commit wakes them together, so the pack waits for that many
    /// messages instead of an acknowledgement, and they share the next commit too.
    /// </summary>
    public int CommitGroup { get; set; }

    /// <summary>Adds the next message. Returns false if the pack has to leave first.</summary>
    public bool TryAdd(EnvelopeBody message)
    {
        var last = Count == 0 ? null : _messages[^1];
        var bytes = _bytes + PackCodec.LengthOf(message, last);
        if (last is not null && (Count == Pack.MaxMessages || bytes > Pack.MaxBytes || last.Incarnation != message.Incarnation))
            return false;

        // The caller may use its memory again before the pack leaves.
        _messages.Add(message with { Payload = message.Payload.ToArray(), CreatedMicros = (last ?? message).CreatedMicros });
        _bytes = bytes;
        return true;
    }

    /// <summary>Returns the time at which the pack should leave, unless an acknowledgement comes before.</summary>
    /// <param name="isWindowFull">Whether as many of this peer's envelopes are under way as may be.</param>
    /// <param name="awaitsAck">Whether an acknowledgement is expected soon.</param>
    /// <param name="lateness">How much longer than usual answers take.</param>
    /// <param name="linger">The time to wait after the last pack in any case.</param>
    public Instant DueAt(bool isWindowFull, bool awaitsAck, TimeSpan lateness, TimeSpan linger)
    {
        if (Count == Pack.MaxMessages)
            return Instant.Zero;
        if (Count == 0 || isWindowFull)
            return Instant.Never;

        var expectsMore = CommitGroup > 0 ? Count < CommitGroup : awaitsAck;
        var wait = expectsMore ? MaxWait + (lateness < MaxExtraWait ? lateness : MaxExtraWait) : TimeSpan.Zero;
        return LastLeftAt + (wait > linger ? wait : linger);
    }

    /// <summary>Returns the messages, and begins the next pack.</summary>
    public EnvelopeBody[] Close(Instant now)
    {
        var messages = _messages.ToArray();
        _messages.Clear();
        (_bytes, LastLeftAt) = (0, now);
        if (messages.Length > 1)
            _pacedUntil = now + AckPolicy.PacedFor;

        return messages;
    }
}
