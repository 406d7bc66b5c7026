namespace HyperToken.Overlay.Relaying;

/// <summary>Limits the rate of a client's messages. In any period of one window, at most the given number is admitted.</summary>
public sealed class MessageRate
{
    private readonly Instant[] _admitted;
    private readonly TimeSpan _window;
    private int _next;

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
        if (oldest != Instant.Never && now - oldest < _window)
            return false;

        _admitted[_next] = now;
        _next = (_next + 1) % _admitted.Length;
        return true;
    }
}
