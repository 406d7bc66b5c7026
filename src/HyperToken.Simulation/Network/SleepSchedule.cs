using HyperToken.Overlay;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;

namespace HyperToken.Simulation.Network;

/// <summary>Which peers are suspended, and when. Nothing reaches them meanwhile.</summary>
internal sealed class SleepSchedule(SleepOptions options, ulong seed)
{
    private readonly ulong _seed = seed ^ StatelessRandom.Salt("sleep");
    private readonly ulong _sleepsBelow = StatelessRandom.Threshold(options.Share);

    public Instant StartsAt { get; private set; } = Instant.Never;

    public Instant EndsAt => StartsAt + options.Length;

    public void ScheduleRelativeTo(Instant firstBroadcast) => StartsAt = firstBroadcast + options.Start;

    public bool Includes(int peer) => StatelessRandom.Bits(_seed, (ulong)peer, 0) < _sleepsBelow;

    public bool IsAsleep(int peer, Instant at) => StartsAt <= at && at < EndsAt && Includes(peer);

    /// <summary>Whether a peer sleeps for the whole time between two instants.</summary>
    public bool SleepsThrough(int peer, Instant from, Instant until) => until <= EndsAt && IsAsleep(peer, from);
}
