namespace HyperToken.Overlay.Supernode;

/// <summary>
/// Decides whether a supernode should step down, that is, become a leaf. It should if there are far too many supernodes, or if its score is
/// low and there are enough others. Either must last for <see cref="SupernodeSettings.GracePeriod"/>. The decision is random, because
/// otherwise all supernodes that notice a surplus would step down together.
/// </summary>
internal sealed class StepDownRule
{
    /// <summary>
    /// The multiple of the <see cref="SupernodeTarget"/> at which there are too many supernodes. Below it none step down, so that their
    /// number does not oscillate.
    /// </summary>
    private const double SurplusFactor = 1.4;

    /// <summary>
    /// The largest share of supernodes that step down in one evaluation. When a network switches to a strategy with leaves, all peers start
    /// as supernodes. Nearly all are surplus, but enough must remain to serve the leaves.
    /// </summary>
    private const double MaxShrinkShare = 0.5;

    /// <summary>
    /// The lead in score that another supernode needs to count as better. It is a third of the bandwidth's weight in the score.
    /// </summary>
    private const float ClearLead = 0.1f;

    private readonly SupernodeSettings _settings;
    private Instant? _unwantedSince;
    private Instant? _slowSince;

    public StepDownRule(SupernodeSettings settings) => _settings = settings;

    /// <summary>Starts over, because the peer has just become a supernode.</summary>
    public void Reset() => _unwantedSince = _slowSince = null;

    /// <summary>
    /// Tracks how long the uplink has been slow, and returns whether the supernode should step down for that, even without a surplus. Most
    /// other supernodes must be clearly better: if all uplinks are saturated, fewer supernodes would increase the overload.
    /// </summary>
    /// <param name="own">This peer.</param>
    /// <param name="otherScores">The scores of other supernodes, 0 where unknown.</param>
    /// <param name="now">The current time.</param>
    public bool UpdateAndCheckTooSlow(OwnRole own, IEnumerable<float> otherScores, Instant now)
    {
        _slowSince = own.HasSlowUplink ? _slowSince ?? now : null;
        return now - _slowSince >= _settings.GracePeriod
            && 2 * otherScores.Count(score => score > own.Score + ClearLead) > otherScores.Count(score => score > 0);
    }

    /// <summary>
    /// Tracks how long this supernode has been unwanted (one of far too many, or weak). After the grace period, each call draws at random
    /// whether it should step down.
    /// </summary>
    /// <param name="census">The estimated size of the network.</param>
    /// <param name="surplus">The number of supernodes above the target, negative if there are too few.</param>
    /// <param name="score">The peer's own score.</param>
    /// <param name="now">The current time.</param>
    /// <param name="random">The peer's source of randomness.</param>
    public bool ShouldStepDown(SupernodeCensus census, double surplus, float score, Instant now, RandomSource random)
    {
        var target = census.Supernodes - surplus;
        var isTooMany = census.Supernodes > (SurplusFactor * target) + 1;
        var isWeak = score < _settings.MinScore && surplus >= 1;
        if (!isTooMany && !isWeak)
        {
            _unwantedSince = null;
            return false;
        }

        _unwantedSince ??= now;
        var share = Math.Min(MaxShrinkShare, surplus / census.Supernodes);
        return now - _unwantedSince >= _settings.GracePeriod && random.Next(1 << 20) < share * (1 << 20);
    }
}
