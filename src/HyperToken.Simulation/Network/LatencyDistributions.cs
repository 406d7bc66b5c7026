using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;

namespace HyperToken.Simulation.Network;

/// <summary>A distribution of latencies, which may depend on the two peers.</summary>
internal interface ILatencyDistribution
{
    /// <summary>The shortest latency in microseconds, at least 1,000.</summary>
    long MinMicros { get; }

    /// <summary>Returns a latency in microseconds.</summary>
    /// <param name="sender">The sender's index.</param>
    /// <param name="receiver">The receiver's index.</param>
    /// <param name="bits">64 random bits.</param>
    long Micros(int sender, int receiver, ulong bits);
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

    public long Micros(int sender, int receiver, ulong bits) => MinMicros + Draw.Below(bits, _width);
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

    public long Micros(int sender, int receiver, ulong bits) => _quantiles.At(bits);
}

/// <summary>
/// The distribution for <see cref="RegionLatency"/>. Links between the same two regions vary by up to 10 % in either direction.
/// </summary>
internal sealed class RegionDistribution : ILatencyDistribution
{
    private readonly ulong _seed;
    private readonly long[,] _micros;
    private readonly int _regions;

    public RegionDistribution(RegionLatency options, ulong seed)
    {
        _seed = seed ^ Draw.Salt("region");
        _regions = options.Regions.Count;
        _micros = new long[_regions, _regions];
        MinMicros = long.MaxValue;
        for (var row = 0; row < _regions; row++)
        {
            for (var column = 0; column < _regions; column++)
            {
                _micros[row, column] = (long)(options.Milliseconds[row][column] * 1000);
                MinMicros = Math.Min(MinMicros, Math.Max(1_000, _micros[row, column] * 9 / 10));
            }
        }
    }

    public long MinMicros { get; }

    public long Micros(int sender, int receiver, ulong bits)
    {
        var middle = _micros[RegionOf(sender), RegionOf(receiver)];
        return Math.Max(1_000, (middle * 9 / 10) + Draw.Below(bits, (middle / 5) + 1));
    }

    private int RegionOf(int peer) => (int)Draw.Below(Draw.Bits(_seed, (ulong)peer, 0), _regions);
}
