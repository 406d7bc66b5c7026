namespace HyperToken.Simulation.Options;

/// <summary>The distribution of the time that a frame travels between two peers.</summary>
public closed record LatencyOptions
{
    /// <summary>The default distribution: uniform from 10 to 100 ms.</summary>
    public static readonly LatencyOptions Default = new UniformLatency(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(100));
}

/// <summary>A uniform distribution between two bounds.</summary>
/// <param name="Min">The shortest latency, 1 ms to 1 minute.</param>
/// <param name="Max">The longest latency, at least <paramref name="Min"/> and at most 1 minute.</param>
public sealed record UniformLatency(TimeSpan Min, TimeSpan Max) : LatencyOptions;

/// <summary>A log-normal distribution: most latencies are short, a few very long.</summary>
/// <param name="Median">The median, 1 ms to 10 s.</param>
/// <param name="Sigma">The standard deviation of the natural logarithm, 0 to 2. Latencies are limited to between 1 ms and 1 minute.</param>
public sealed record LogNormalLatency(TimeSpan Median, double Sigma) : LatencyOptions;

/// <summary>Latencies between regions. Every peer lives in one region.</summary>
/// <param name="Regions">The names of the regions, 1 to 64.</param>
/// <param name="Milliseconds">
/// The one-way latencies from each row's region to each column's region, 1 to 60,000 ms. The matrix has one row and one column
/// per region.
/// </param>
public sealed record RegionLatency(IReadOnlyList<string> Regions, IReadOnlyList<IReadOnlyList<double>> Milliseconds) : LatencyOptions
{
    /// <summary>
    /// Five regions of the world. The latencies are similar to those that public clouds publish (half the round trip, rounded).
    /// </summary>
    public static readonly RegionLatency World = new(
        ["north-america", "south-america", "europe", "asia", "oceania"],
        [
            [15, 60, 45, 80, 80],
            [60, 15, 95, 140, 140],
            [45, 95, 12, 75, 135],
            [80, 140, 75, 25, 60],
            [80, 140, 135, 60, 12],
        ]);
}

/// <summary>The scope of a random latency.</summary>
public enum LatencyScope
{
    /// <summary>Each pair of peers has one latency. Individual frames vary from it by up to 5 %.</summary>
    Link = 0,

    /// <summary>Each frame has its own latency.</summary>
    Frame = 1,
}
