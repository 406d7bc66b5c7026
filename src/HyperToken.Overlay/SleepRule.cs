namespace HyperToken.Overlay;

/// <summary>
/// Notices that a machine was suspended. Its monotonic clock stands still meanwhile, and its boot-time clock does not. Hosts add the
/// difference to the protocol's time, so that ages, time-outs and leases pass as they do at all other peers. Nobody can set either clock.
/// </summary>
internal static class SleepRule
{
    /// <summary>A smaller difference may come from reading the two clocks one after the other.</summary>
    private static readonly TimeSpan MinSleep = TimeSpan.FromSeconds(1);

    /// <summary>A busy machine may run a timer some seconds late.</summary>
    private static readonly TimeSpan MinStandstill = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Returns for how long a peer has stood still although its clock has run, or zero. That is how a sleep looks on Windows, and a stopped
    /// process on any system.
    /// </summary>
    /// <param name="dueAt">When the peer should have run next, but not before it has last run.</param>
    /// <param name="now">The current time.</param>
    public static TimeSpan Standstill(Instant dueAt, Instant now) => dueAt + MinStandstill <= now ? now - dueAt : TimeSpan.Zero;

    /// <summary>Returns how long the machine has slept in all. It never decreases.</summary>
    /// <param name="known">The previous result, at first zero.</param>
    /// <param name="monotonic">The time since the host's origin by the monotonic clock.</param>
    /// <param name="bootTime">The same by the boot-time clock.</param>
    public static TimeSpan TotalSleep(TimeSpan known, TimeSpan monotonic, TimeSpan bootTime) =>
        bootTime - monotonic - known >= MinSleep ? bootTime - monotonic : known;
}
