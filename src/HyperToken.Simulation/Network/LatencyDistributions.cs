using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;

namespace HyperToken.Simulation.Network;

/// <summary>A distribution of latencies, which may depend on the two peers.</summary>
internal interface ILatencyDistribution
{
    /// <summary>A lower bound of the latency in microseconds, at least 1,000.</summary>
    long MinMicros { get; }

    /// <summary>Returns a latency in microseconds.</summary>
    /// <param name="sender">The sender's index.</param>
    /// <param name="receiver">The receiver's index.</param>
    /// <param name="bits">64 random bits.</param>
    long SampleMicros(int sender, int receiver, ulong bits);
}

/// <summary>The distribution for <see cref="UniformLatency"/>.</summary>
internal sealed class UniformDistribution : ILatencyDistribution
{
    private readonly long _width;

    public UniformDistribution(UniformLatency options)
    {
        MinMicros = (long)options.Min.TotalMicroseconds;
        _width = (long)options.Max.TotalMicroseconds - MinMicros + 1;
    }

    public long MinMicros { get; }

    public long SampleMicros(int sender, int receiver, ulong bits) => MinMicros + StatelessRandom.Below(bits, _width);
}

/// <summary>The distribution for <see cref="LogNormalLatency"/>.</summary>
internal sealed class LogNormalDistribution : ILatencyDistribution
{
    private const long Shortest = 1_000;
    private const long Longest = 60_000_000;
    private readonly Quantiles _quantiles;

    public LogNormalDistribution(LogNormalLatency options) =>
        _quantiles = Quantiles.LogNormal(options.Median.TotalMicroseconds, options.Sigma, Shortest, Longest);

    public long MinMicros => _quantiles.At(0);

    public long SampleMicros(int sender, int receiver, ulong bits) => _quantiles.At(bits);
}

/// <summary>
/// The distribution for a latency matrix. Peers are assigned to random regions, and links between the same two regions vary by up to 10 %
/// up or down. Without a <c>RegionMap</c>, each peer has its own row, and the values are used unchanged.
/// </summary>
internal sealed class RegionDistribution : ILatencyDistribution
{
    private readonly int[,] _micros;
    private readonly RegionMap? _regions;

    public RegionDistribution(RegionLatency options, RegionMap regions)
        : this(MicrosOf(options), regions)
    {
    }

    /// <param name="micros">The matrix.</param>
    /// <param name="regions">Maps peers to rows, or null if each peer has its own row.</param>
    public RegionDistribution(int[,] micros, RegionMap? regions)
    {
        _micros = micros;
        _regions = regions;
        MinMicros = Math.Max(1_000, Shortest(micros) * 9L / 10);
    }

    public long MinMicros { get; }

    public long SampleMicros(int sender, int receiver, ulong bits)
    {
        if (_regions is null)
            return _micros[sender, receiver];

        long middle = _micros[_regions.Of(sender), _regions.Of(receiver)];
        return Math.Max(1_000, (middle * 9 / 10) + StatelessRandom.Below(bits, (middle / 5) + 1));
    }

    /// <summary>
    /// Returns the lowest latency. Uses a loop, because LINQ would box each of the millions of numbers in a measured matrix.
    /// </summary>
    private static int Shortest(int[,] micros)
    {
        var shortest = int.MaxValue;
        foreach (var each in micros)
            shortest = Math.Min(shortest, each);

        return shortest;
    }

    private static int[,] MicrosOf(RegionLatency options)
    {
        var micros = new int[options.Regions.Count, options.Regions.Count];
        foreach (var (from, row) in options.Milliseconds.Index())
        {
            foreach (var (to, milliseconds) in row.Index())
                micros[from, to] = (int)(milliseconds * 1000);
        }

        return micros;
    }
}
