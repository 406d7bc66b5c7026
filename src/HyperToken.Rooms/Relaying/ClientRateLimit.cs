namespace HyperToken.Rooms.Relaying;

/// <summary>Limits the rate of a client's messages. In any period of one window, at most the given number is admitted.</summary>
internal sealed class MessageRate
{
    private readonly Instant[] _admitted;
    private readonly TimeSpan _window;
    private int _next;

    /// <summary>How far reading had fallen behind when the last pause ended. Time without a pause makes up for it.</summary>
    private TimeSpan _lag;
    private Instant _pauseEndedAt = Instant.Zero;

    /// <param name="maxMessages">The maximum number of messages per window, at least 1.</param>
    /// <param name="window">The length of the window, above zero.</param>
    public MessageRate(int maxMessages, TimeSpan window)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxMessages, 1);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(window, TimeSpan.Zero);
        _admitted = new Instant[maxMessages];
        Array.Fill(_admitted, Instant.Never);
        _window = window;
    }

    /// <summary>Decides whether to process a message that has arrived.</summary>
    /// <returns>Whether to process it. Refused messages do not count.</returns>
    public bool Admit(Instant now)
    {
        // The message admitted <c>maxMessages</c> ago must be at least one window old.
        var oldest = _admitted[_next];
        var allowedFrom = oldest == Instant.Never ? Instant.Zero : oldest + _window;
        if (now < allowedFrom)
            return false;

        _admitted[_next] = Instant.Max(allowedFrom, now - LagAt(now));
        _next = (_next + 1) % _admitted.Length;
        return true;
    }

    /// <summary>
    /// Records a time in which the relay did not read from the client. The messages that have piled up then come at once, so each counts as
    /// having arrived as early in the pause as the limit allows.
    /// </summary>
    internal void NotePause(Instant from, Instant until)
    {
        _lag = LagAt(from) + (until - from);
        _pauseEndedAt = until;
    }

    private TimeSpan LagAt(Instant now)
    {
        var madeUp = now - _pauseEndedAt;
        return madeUp < _lag ? _lag - madeUp : TimeSpan.Zero;
    }
}
