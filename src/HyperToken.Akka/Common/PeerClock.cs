using System.Diagnostics;
using HyperToken.Overlay;

namespace HyperToken.Common;

/// <summary>
/// The protocol's clock: monotonic microseconds since this instance was created, including the time for which the machine was suspended.
/// An actor system's peers share one.
/// </summary>
internal sealed class PeerClock
{
    /// <summary>A busy peer reads the time for every message, and should not read two clocks each time.</summary>
    private static readonly TimeSpan SleepCheckInterval = TimeSpan.FromMilliseconds(1);

    // The order of these two, and that in NoticeSleep, ensures that a delay between two readings never looks like a sleep.
    private readonly long _originTimestamp = Stopwatch.GetTimestamp();
    private readonly TimeSpan? _bootOrigin = BootClock.Read();

    private readonly Lock _sleepLock = new();
    private long _sleptTicks;
    private long _checkedAtTicks;

    /// <summary>Supplies the UTC time. Tests replace it to simulate clock skew.</summary>
    public TimeProvider WallClock { get; set; } = TimeProvider.System;

    /// <summary>Supplies <see cref="Stopwatch"/> timestamps. Tests replace it to control deadlines.</summary>
    public TimeProvider Timestamps { get; set; } = TimeProvider.System;

    /// <summary>Reads the <see cref="BootClock"/>. Tests replace it to simulate a sleep.</summary>
    public Func<TimeSpan?> BootTime { get; set; } = BootClock.Read;

    /// <summary>The UTC time at which <see cref="Now"/> was zero. It follows adjustments of <see cref="WallClock"/>.</summary>
    public DateTimeOffset TimeOrigin => WallClock.GetUtcNow() - (Now - Instant.Zero);

    public Instant Now => Read(out _);

    /// <summary>How long the machine has slept in all, as of the latest reading.</summary>
    public TimeSpan Slept => new(Volatile.Read(ref _sleptTicks));

    /// <summary>Returns <see cref="Now"/>, and how much of it the machine has slept.</summary>
    public Instant Read(out TimeSpan slept)
    {
        var awake = Stopwatch.GetElapsedTime(_originTimestamp, Timestamps.GetTimestamp());
        if (awake.Ticks - Volatile.Read(ref _checkedAtTicks) >= SleepCheckInterval.Ticks)
            NoticeSleep();

        slept = Slept;
        return Instant.Zero + (awake + slept);
    }

    private void NoticeSleep()
    {
        var bootTime = BootTime() - _bootOrigin;

        // Not from Timestamps: a clock that a test has stopped is not asleep.
        var monotonic = Stopwatch.GetElapsedTime(_originTimestamp);
        if (bootTime is { } elapsed && SleepRule.TotalSleep(Slept, monotonic, elapsed) > Slept)
        {
            lock (_sleepLock)
                Volatile.Write(ref _sleptTicks, SleepRule.TotalSleep(Slept, monotonic, elapsed).Ticks);
        }

        Volatile.Write(ref _checkedAtTicks, monotonic.Ticks);
    }
}
