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

/// <summary>Random peers with slow links. Their frames travel longer in both directions.</summary>
/// <param name="Share">The share of slow peers, 0 to 1.</param>
/// <param name="Factor">The factor for the travel time, 1 to 1,000.</param>
public sealed record SlowPeerOptions(double Share, double Factor);

/// <summary>Random peers that can send and receive less than the others.</summary>
/// <param name="Share">The share of these peers, 0 to 1.</param>
/// <param name="Bandwidth">The bytes per second that each can send, and as many that it can receive, at least 1.</param>
public sealed record SlowLineOptions(double Share, long Bandwidth);

/// <summary>Hostile peers. They are no bootstrap peers, publish nothing, and are left out of the figures about deliveries.</summary>
/// <param name="Share">The share of hostile peers, 0 to 0.9.</param>
/// <param name="Conduct">What they do, at least one.</param>
public sealed record HostileOptions(double Share, HostileConduct Conduct = HostileConduct.Drop | HostileConduct.Delay | HostileConduct.Claim | HostileConduct.Lie);

/// <summary>
/// What hostile peers do. Each of them follows one of the ways to treat broadcasts, as evenly distributed as chance has it. If they
/// lie, all of them do.
/// </summary>
[Flags]
public enum HostileConduct
{
    /// <summary>They swallow broadcasts without a word.</summary>
    Drop = 1,

    /// <summary>They acknowledge broadcasts at once, and forward them 5 s later.</summary>
    Delay = 2,

    /// <summary>They acknowledge broadcasts and say that everybody behind them is served, but forward nothing.</summary>
    Claim = 4,

    /// <summary>In lookups they name only each other.</summary>
    Lie = 8,

    /// <summary>
    /// All their addresses are in one network, as if a single machine ran them, while everybody else has a network of its own. Tables
    /// have to be built by the protocol.
    /// </summary>
    Crowd = 16,
}

/// <summary>A span of virtual time.</summary>
/// <param name="From">The start, at least 0.</param>
/// <param name="To">The end, not before the start.</param>
public sealed record TimeWindow(TimeSpan From, TimeSpan To);
