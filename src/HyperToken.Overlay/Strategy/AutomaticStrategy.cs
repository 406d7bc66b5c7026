namespace HyperToken.Overlay.Strategy;

/// <summary>
/// Follows the size of the network for a peer on <see cref="RoutingStrategy.Auto"/>. It takes regular samples, and reports when
/// another strategy fits better.
/// </summary>
internal sealed class AutomaticStrategy
{
    private readonly AutoSettings _settings;
    private readonly StrategySelector _selector;
    private bool _hasChosen;

    public AutomaticStrategy(AutoSettings settings, RoutingStrategy current)
    {
        _settings = settings;
        _selector = new StrategySelector(settings, current);
    }

    /// <summary>The time of the next sample, or <see cref="Instant.Never"/> before <see cref="Begin"/>.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>Starts sampling. Call it once the routing table is filled, because the size is estimated from its contacts.</summary>
    public void Begin(Instant now) => NextDeadline = Instant.Min(NextDeadline, now);

    /// <summary>Takes a sample.</summary>
    /// <returns>
    /// The strategy to follow and the network size it was chosen for, or null if nothing changes. The first usable sample
    /// always returns a strategy.
    /// </returns>
    public (RoutingStrategy Strategy, int NetworkSize)? Sample(SizeSample size, bool hasStableNodes, Instant now)
    {
        NextDeadline = now + _settings.SampleInterval;
        if (size.Peers == 0)
            return null;

        var hasChanged = _selector.Sample(size.Peers, size.IsExact, hasStableNodes, now);
        if (!hasChanged && _hasChosen)
            return null;

        _hasChosen = true;
        return (_selector.Current, _selector.NetworkSize);
    }
}
