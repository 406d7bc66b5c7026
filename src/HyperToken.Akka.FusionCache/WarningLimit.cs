namespace HyperToken.Caching;

/// <summary>Counts events, and allows a few warnings a minute, so that a flood of bad messages cannot fill the log.</summary>
internal sealed class WarningLimit(TimeProvider clock)
{
    public const int PerMinute = 10;

    private readonly Lock _lock = new();
    private long _count;
    private long _minuteBegan = clock.GetTimestamp();
    private long _inMinute;

    /// <summary>Counts an event, and returns whether a warning about it may be logged.</summary>
    /// <param name="count">The number of events so far, including this one.</param>
    public bool TryAcquire(out long count)
    {
        lock (_lock)
        {
            if (clock.GetElapsedTime(_minuteBegan) >= TimeSpan.FromMinutes(1))
                (_minuteBegan, _inMinute) = (clock.GetTimestamp(), 0);

            count = ++_count;
            return ++_inMinute <= PerMinute;
        }
    }
}
