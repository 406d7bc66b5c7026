using HyperToken.Overlay;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Options.Files;

namespace HyperToken.Simulation.Network;

/// <summary>Decides the fate of each frame: how long it travels, and whether it arrives.</summary>
internal sealed class LinkModel
{
    private const long ShortestMicros = 1_000;
    private readonly ulong _linkSeed;
    private readonly ulong _frameSeed;
    private readonly ulong _slowSeed;
    private readonly ulong _bandwidthSeed;
    private readonly long? _bandwidth;
    private readonly long _bandwidthRange;
    private readonly ulong _slowBelow;
    private readonly long _slowLatencyPercent;
    private readonly SlowLineOptions? _slowLines;
    private readonly ulong _slowLineBelow;
    private readonly bool _isPerLink;
    private readonly ILatencyDistribution _latency;
    private readonly Partition? _partition;
    private ulong _lossBelow;

    /// <summary>Prepares the model for one simulation.</summary>
    public LinkModel(SimulationOptions options)
    {
        _linkSeed = options.Seed ^ StatelessRandom.Salt("link");
        _frameSeed = options.Seed ^ StatelessRandom.Salt("frame");
        _slowSeed = options.Seed ^ StatelessRandom.Salt("slow");
        _bandwidthSeed = options.Seed ^ StatelessRandom.Salt("bandwidth");
        _bandwidth = options.Bandwidth;
        _bandwidthRange = options.MaxBandwidth - options.Bandwidth ?? 0;
        _lossBelow = StatelessRandom.Threshold(options.Loss);
        _slowBelow = StatelessRandom.Threshold(options.SlowPeers?.Share ?? 0);
        _slowLatencyPercent = (long)((options.SlowPeers?.Factor ?? 1) * 100);
        _isPerLink = options.LatencyScope == LatencyScope.Link;
        _partition = options.Partition is null ? null : new Partition(options.Partition, options.Seed);
        Sleep = options.Sleep is null ? null : new SleepSchedule(options.Sleep, options.Seed);
        _slowLines = options.SlowLines;
        _slowLineBelow = StatelessRandom.Threshold(options.SlowLines?.Share ?? 0);
        Regions = options.Regions is { } count ? new RegionMap(count, options.Seed) : null;
        _latency = options.Latency switch
        {
            UniformLatency uniform => new UniformDistribution(uniform),
            LogNormalLatency logNormal => new LogNormalDistribution(logNormal),
            RegionLatency regions => new RegionDistribution(regions, Regions ?? new RegionMap(regions.Regions.Count, options.Seed)),
            MeasuredLatency { Micros: var micros } => new RegionDistribution(
                micros, Regions ?? (micros.GetLength(0) < options.Peers ? new RegionMap(micros.GetLength(0), options.Seed) : null)),
            _ => throw new ArgumentException($"The latency {options.Latency} is not supported.", nameof(options)),
        };
    }

    /// <summary>The shortest time that a frame can travel, in microseconds.</summary>
    public long MinMicros => Math.Max(ShortestMicros, _isPerLink ? Jittered(_latency.MinMicros, bits: 0) : _latency.MinMicros);

    /// <summary>The peers' regions, or null without <see cref="SimulationOptions.Regions"/>.</summary>
    public RegionMap? Regions { get; }

    /// <summary>The partition, or null if there is none.</summary>
    public Partition? Partition => _partition;

    /// <summary>The suspended peers, or null if there are none.</summary>
    public SleepSchedule? Sleep { get; }

    /// <summary>Ends all losses and the partition. Call this only while the workers are paused.</summary>
    public void EndFaults()
    {
        _lossBelow = 0;
        _partition?.End();
    }

    /// <summary>Decides whether a frame arrives. Returns false if it is lost.</summary>
    /// <param name="sender">The sender's index.</param>
    /// <param name="receiver">The receiver's index.</param>
    /// <param name="sequence">The sender's event count, which distinguishes the frames on a link.</param>
    /// <param name="at">The time of departure.</param>
    /// <param name="micros">The latency in microseconds, if the frame arrives.</param>
    public bool TryTransmit(int sender, int receiver, uint sequence, Instant at, out long micros)
    {
        micros = 0;
        var frameBits = StatelessRandom.Bits(_frameSeed, Pair(sender, receiver), sequence);
        if (_lossBelow != 0 && StatelessRandom.Mix(frameBits) < _lossBelow)
            return false;
        if (IsCutOff(sender, receiver, at))
            return false;

        micros = LatencyMicros(sender, receiver, frameBits);
        return true;
    }

    /// <summary>Whether a partition or the receiver's sleep stops all frames.</summary>
    public bool IsCutOff(int sender, int receiver, Instant at) =>
        _partition?.Passes(sender, receiver, at) == false || Sleep?.IsAsleep(receiver, at) == true;

    /// <summary>Returns the latency of something that cannot be lost, such as the opening of a link.</summary>
    public long LatencyMicros(int sender, int receiver, uint sequence) =>
        LatencyMicros(sender, receiver, StatelessRandom.Bits(_frameSeed, Pair(sender, receiver), sequence));

    /// <summary>Returns the bytes per second that a peer can send, and receive, or null if there is no limit.</summary>
    public long? BandwidthOf(int peer) =>
        HasSlowLine(peer) ? _slowLines!.Bandwidth
        : _bandwidthRange == 0 ? _bandwidth
        : _bandwidth + StatelessRandom.Below(StatelessRandom.Bits(_bandwidthSeed, (ulong)peer, 0), _bandwidthRange + 1);

    /// <summary>Whether a peer has the bandwidth of <see cref="SlowLineOptions"/>. This does not affect its latency.</summary>
    public bool HasSlowLine(int peer) => _slowLineBelow != 0 && StatelessRandom.Bits(_bandwidthSeed, (ulong)peer, 1) < _slowLineBelow;

    public bool CrossesRegions(int sender, int receiver) => Regions is { } regions && regions.Of(sender) != regions.Of(receiver);

    /// <summary>Returns a typical round trip.</summary>
    public TimeSpan RoundTrip(int one, int other) =>
        TimeSpan.FromMicroseconds(LatencyMicros(one, other, sequence: 0) + LatencyMicros(other, one, sequence: 0));

    private long LatencyMicros(int sender, int receiver, ulong frameBits)
    {
        var micros = _isPerLink
            ? Jittered(
                _latency.SampleMicros(
                    sender, receiver, StatelessRandom.Bits(_linkSeed, Pair(Math.Min(sender, receiver), Math.Max(sender, receiver)), 0)),
                frameBits)
            : _latency.SampleMicros(sender, receiver, frameBits);
        if (_slowBelow != 0 && (HasHighLatency(sender) || HasHighLatency(receiver)))
            micros = micros * _slowLatencyPercent / 100;

        return Math.Max(ShortestMicros, micros);
    }

    private bool HasHighLatency(int peer) => StatelessRandom.Bits(_slowSeed, (ulong)peer, 0) < _slowBelow;

    /// <summary>Scales a latency to between 95 and 105 %.</summary>
    private static long Jittered(long micros, ulong bits) => micros * (9_500 + StatelessRandom.Below(bits, 1_001)) / 10_000;

    private static ulong Pair(int first, int second) => ((ulong)(uint)first << 32) | (uint)second;
}
