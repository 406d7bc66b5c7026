namespace HyperToken.Overlay.Broadcast.Packs;

/// <summary>
/// The broadcasts that this peer has numbered and not sent yet, and the rule for when they leave. It is Nagle's rule (RFC 896): a
/// message leaves at once unless earlier ones are under way, and what is published until those are acknowledged goes together.
/// </summary>
internal sealed class OpenPack
{
    /// <summary>The time after one pack at which the next leaves without an acknowledgement, so that a long way adds no round trip.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(5);

    /// <summary>
    /// The number of single messages that may be under way where receivers acknowledge them late. A publisher that gets this far ahead
    /// says enough to fill packs, which are acknowledged at once.
    /// </summary>
    public const int SinglesUnderWay = 16;

    private readonly List<EnvelopeBody> _messages = [];
    private int _bytes;
    private Instant _lastLeftAt;
    private bool _wasLastSingle = true;

    public IReadOnlyList<EnvelopeBody> Messages => _messages;

    public int Count => _messages.Count;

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
    /// <param name="underWay">The number of this peer's envelopes that most receivers have yet to acknowledge.</param>
    /// <param name="window">The number that may be under way.</param>
    /// <param name="areAcksDelayed">Whether receivers acknowledge single messages late.</param>
    public Instant DueAt(int underWay, int window, bool areAcksDelayed)
    {
        if (Count == Pack.MaxMessages)
            return Instant.Zero;
        if (Count == 0 || underWay >= window)
            return Instant.Never;

        return underWay < (areAcksDelayed && _wasLastSingle ? SinglesUnderWay : 1) ? Instant.Zero : _lastLeftAt + MaxWait;
    }

    /// <summary>Returns the messages, and begins the next pack.</summary>
    public EnvelopeBody[] Close(Instant now)
    {
        var messages = _messages.ToArray();
        _messages.Clear();
        (_bytes, _lastLeftAt, _wasLastSingle) = (0, now, messages.Length == 1);
        return messages;
    }
}
