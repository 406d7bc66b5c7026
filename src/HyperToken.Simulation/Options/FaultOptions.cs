namespace HyperToken.Simulation.Options;

/// <summary>Churn: from the first broadcast on, peers leave without notice and return later.</summary>
/// <param name="MeanSession">The average time for which a peer stays, at least 1 s.</param>
/// <param name="MeanDowntime">The average time for which a peer is away, at least 0. It returns with an empty routing table.</param>
public sealed record ChurnOptions(TimeSpan MeanSession, TimeSpan MeanDowntime)
{
    /// <summary>
    /// The shape of the Weibull distribution of session lengths, 0.2 to 10. Shape 1 is the exponential distribution. Below 1,
    /// many sessions are short and a few very long.
    /// </summary>
    public double Shape { get; init; } = 1;
}

/// <summary>A random part of the network that is cut off from the rest for some time.</summary>
/// <param name="Share">The share of peers that are cut off, above 0 and below 1.</param>
/// <param name="Start">The start, relative to the first broadcast, at least 0.</param>
/// <param name="Length">The duration, above 0. The partition then heals.</param>
public sealed record PartitionOptions(double Share, TimeSpan Start, TimeSpan Length)
{
    /// <summary>Whether only frames from the cut-off part are lost, while frames to it still arrive.</summary>
    public bool IsOneWay { get; init; }
}

/// <summary>Random peers whose machines are suspended for some time. Their monotonic clocks stop, and their links break.</summary>
/// <param name="Share">The share of peers that sleep, above 0 and below 1.</param>
/// <param name="Start">The start, relative to the first broadcast, at least 0.</param>
/// <param name="Length">The duration, above 0. The peers then publish the broadcasts that were due meanwhile.</param>
public sealed record SleepOptions(double Share, TimeSpan Start, TimeSpan Length)
{
    /// <summary>Whether the boot-time clock stops too, as in a paused virtual machine, so that no peer notices its sleep.</summary>
    public bool IsPausedVm { get; init; }
}

/// <summary>Random peers with slow links. Their frames travel longer in both directions.</summary>
/// <param name="Share">The share of slow peers, 0 to 1.</param>
/// <param name="Factor">The factor for the travel time, 1 to 1,000.</param>
public sealed record SlowPeerOptions(double Share, double Factor);

/// <summary>Random peers with a bandwidth limit of their own.</summary>
/// <param name="Share">The share of these peers, 0 to 1.</param>
/// <param name="Bandwidth">The bandwidth of each such peer in bytes per second in each direction, at least 1.</param>
public sealed record SlowLineOptions(double Share, long Bandwidth);

/// <summary>Hostile peers. They are not bootstrap peers, publish nothing, and are excluded from the delivery statistics.</summary>
/// <param name="Share">The share of hostile peers, 0 to 0.9.</param>
/// <param name="Conduct">Their behaviours, at least one.</param>
public sealed record HostileOptions(
    double Share, HostileConduct Conduct = HostileConduct.Drop | HostileConduct.Delay | HostileConduct.Claim | HostileConduct.Lie);

/// <summary>
/// The behaviours of hostile peers. Each hostile peer picks one of the selected broadcast behaviours at random. If <see cref="Lie"/> is
/// selected, all of them lie.
/// </summary>
[Flags]
public enum HostileConduct
{
    /// <summary>Hostile peers drop broadcasts without acknowledging them.</summary>
    Drop = 1,

    /// <summary>Hostile peers acknowledge broadcasts immediately, and forward them 5 s later.</summary>
    Delay = 2,

    /// <summary>Hostile peers acknowledge broadcasts and report their subtree as served, but forward nothing.</summary>
    Claim = 4,

    /// <summary>Hostile peers return only each other in lookups.</summary>
    Lie = 8,

    /// <summary>
    /// All hostile peers have addresses in one subnet, as if a single machine ran them, while each honest peer has its own subnet. This
    /// requires routing tables that the protocol has built.
    /// </summary>
    Crowd = 16,
}

/// <summary>A span of virtual time.</summary>
/// <param name="From">The start, at least 0.</param>
/// <param name="To">The end, not before the start.</param>
public sealed record TimeWindow(TimeSpan From, TimeSpan To);
