using System.Diagnostics;
using HyperToken.Overlay;

namespace HyperToken.Peers;

/// <summary>The protocol's clock: monotonic microseconds since this instance was created. An actor system's peers share one.</summary>
internal sealed class PeerClock
{
    private readonly long _originTimestamp = Stopwatch.GetTimestamp();

    /// <summary>Supplies the UTC time. Tests replace it to simulate clock skew.</summary>
    public TimeProvider WallClock { get; set; } = TimeProvider.System;

    /// <summary>Supplies <see cref="Stopwatch"/> timestamps. Tests replace it to control deadlines.</summary>
    public TimeProvider Timestamps { get; set; } = TimeProvider.System;

    /// <summary>The UTC time at which <see cref="Now"/> was zero. It follows adjustments of <see cref="WallClock"/>.</summary>
    public DateTimeOffset TimeOrigin => WallClock.GetUtcNow() - (Now - Instant.Zero);

    public Instant Now => new(Stopwatch.GetElapsedTime(_originTimestamp, Timestamps.GetTimestamp()).Ticks / TimeSpan.TicksPerMicrosecond);
}
