namespace HyperToken.Overlay.Strategy;

/// <summary>
/// Chooses the strategy for a peer on <see cref="RoutingStrategy.Auto"/>: naive, supernode or Kademlia, depending on the
/// smoothed size of the network.
/// </summary>
/// <remarks>
/// Hysteresis keeps the strategy stable. A threshold is crossed upwards only if the size exceeds it by the margin in
/// <see cref="AutoSettings.Hysteresis"/>, and downwards only if the size falls below it by the same margin. An exact count needs no margin
/// upwards. A network whose size oscillates around a threshold therefore changes only once. After a change, the strategy stays for the
/// dwell time, <see cref="AutoSettings.Dwell"/>.
/// </remarks>
internal sealed class StrategySelector
{
    private readonly AutoSettings _settings;
    private readonly NetworkSizeSmoother _size = new();
    private Instant? _changedAt;
    private Instant? _stabilityChangedAt;
    private bool? _hasStableNodes;
    private bool _isSecondChoice;

    /// <summary>Creates a selector. Its first change does not wait for the dwell time.</summary>
    /// <param name="settings">The thresholds and margins.</param>
    /// <param name="current">The initial strategy. Naive suits a peer that knows nobody.</param>
    public StrategySelector(AutoSettings settings, RoutingStrategy current = RoutingStrategy.Naive)
    {
        ArgumentNullException.ThrowIfNull(settings);
        _settings = settings;
        Current = current;
    }

    /// <summary>The current strategy.</summary>
    public RoutingStrategy Current { get; private set; }

    /// <summary>The smoothed number of peers, at least 1.</summary>
    public int NetworkSize => (int)Math.Round(_size.Size);

    /// <summary>Adds an estimate of the network's size.</summary>
    /// <param name="networkSize">The number of peers, this one included.</param>
    /// <param name="isExact">Whether the number was counted in a complete routing table instead of estimated.</param>
    /// <param name="hasStableNodes">Whether there are peers stable enough to be supernodes.</param>
    /// <param name="now">The current time, not before that of the last sample.</param>
    /// <returns>Whether <see cref="Current"/> has changed.</returns>
    public bool Sample(int networkSize, bool isExact, bool hasStableNodes, Instant now)
    {
        _size.Add(networkSize, isExact);
        UpdateStableNodes(hasStableNodes, now);
        if (now - _changedAt < _settings.Dwell)
            return false;

        var next = Next(isExact ? networkSize : _size.Size / (1 + _settings.Hysteresis), _size.Size * (1 + _settings.Hysteresis));
        if (next == Current)
            return false;

        // A medium-sized network without stable peers uses Kademlia only as its second choice.
        _isSecondChoice = _hasStableNodes == false && next != _settings.Thresholds.Choose(NetworkSize, hasStableNodes: true);
        Current = next;
        _changedAt = now;
        return true;
    }

    /// <param name="minSize">The lower bound of the network's size, with the margin subtracted.</param>
    /// <param name="maxSize">The upper bound of the network's size, with the margin added.</param>
    private RoutingStrategy Next(double minSize, double maxSize)
    {
        // Stable peers have vanished or appeared since the last choice. The size is not the cause, so no margin applies.
        if (_hasStableNodes == false ? Current == RoutingStrategy.Supernode : _isSecondChoice)
            return Choose(_size.Size);

        var lowest = Choose(minSize);
        var highest = Choose(maxSize);
        return Rank(lowest) > Rank(Current) ? lowest
            : Rank(highest) < Rank(Current) ? highest
            : Current;
    }

    private RoutingStrategy Choose(double networkSize) =>
        _settings.Thresholds.Choose((int)Math.Min(networkSize, int.MaxValue), _hasStableNodes == true);

    /// <summary>
    /// Accepts a change in the presence of stable peers only after the dwell time, so that short interruptions do not matter.
    /// </summary>
    private void UpdateStableNodes(bool hasStableNodes, Instant now)
    {
        _hasStableNodes ??= hasStableNodes;
        if (hasStableNodes == _hasStableNodes)
        {
            _stabilityChangedAt = null;
            return;
        }

        _stabilityChangedAt ??= now;
        if (now - _stabilityChangedAt < _settings.Dwell)
            return;

        _hasStableNodes = hasStableNodes;
        _stabilityChangedAt = null;
    }

    /// <summary>Orders the strategies by the size of network that they suit.</summary>
    private static int Rank(RoutingStrategy strategy) => strategy switch
    {
        RoutingStrategy.Naive => 0,
        RoutingStrategy.Supernode => 1,
        _ => 2,
    };
}

/// <summary>
/// Smooths estimates of the network's size. It starts with their unweighted mean and then
/// weights each new one by a tenth. Both means are geometric, because estimates are off by a factor. Independent errors of 23 %
/// shrink to 5 %. If a network suddenly doubles, the smoothed size has grown by half after nine samples.
/// </summary>
internal sealed class NetworkSizeSmoother
{
    private const double SettledWeight = 0.1;

    /// <summary>A change by this factor is six standard errors of one estimate, so it cannot be noise.</summary>
    private const double ResetFactor = 4;

    private double _weight = 1;
    private bool _wasExact;

    /// <summary>The smoothed number of peers, at least 1. It is 1 before the first sample.</summary>
    public double Size { get; private set; } = 1;

    /// <summary>Adds a sample.</summary>
    /// <param name="sample">The number of peers, this one included. Values below 1 count as 1.</param>
    /// <param name="isExact">Whether the number was counted in a complete routing table instead of estimated.</param>
    public void Add(int sample, bool isExact)
    {
        double size = Math.Max(1, sample);
        if (isExact)
            ApplyExactCount(size);
        else
            ApplyEstimate(size);

        _wasExact = isExact;
    }

    /// <summary>
    /// Applies an exact count. A higher count is accepted at once, because contacts enter a routing table only after they
    /// answered. A lower count is accepted slowly, because silent contacts may come back.
    /// </summary>
    private void ApplyExactCount(double size)
    {
        if (size >= Size)
            Size = size;
        else
            Move(size, _weight);

        _weight = SettledWeight;
    }

    private void ApplyEstimate(double size)
    {
        // The table was complete with few contacts and now suggests a very different size: the peer has just joined a network, so
        // start over.
        if (_wasExact && (size > ResetFactor * Size || Size > ResetFactor * size))
            _weight = 1;

        Move(size, _weight);

        // The weights 1, 1/2, 1/3 and so on give all samples so far an equal share.
        _weight = Math.Max(SettledWeight, _weight / (1 + _weight));
    }

    private void Move(double size, double weight) => Size = weight == 1 ? size : Size * Math.Pow(size / Size, weight);
}

/// <summary>The number of peers in the network, as seen by one of them.</summary>
/// <param name="Peers">The number of peers, this one included, or 0 if it is unknown.</param>
/// <param name="IsExact">Whether the number was counted instead of estimated.</param>
internal readonly record struct SizeSample(int Peers, bool IsExact);
