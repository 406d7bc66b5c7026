namespace HyperToken.Overlay.Kademlia;

/// <summary>
/// The timing of a lookup that a caller waits for. It is derived from the size of the network and the measured round trips.
/// </summary>
/// <param name="RetryAfter">The time after which an unanswered query is sent again, and another contact is queried as well.</param>
/// <param name="FailAfter">
/// The time after which a contact that has answered neither query has failed. It is longer than <paramref name="RetryAfter"/>.
/// </param>
/// <param name="Radius">
/// The first 64 bits of the distance within which the closest contacts probably are. They all have to respond, so the lookup queries them
/// as soon as it learns of them.
/// </param>
internal sealed record LookupTiming(TimeSpan RetryAfter, TimeSpan FailAfter, ulong Radius)
{
    /// <summary>Whether the next closest contact is queried as well while one is silent.</summary>
    public bool ReplacesSilent { get; init; } = true;

    /// <summary>
    /// Whether the lookup waits for the last silent contact. Otherwise three quarters of the closest contacts are enough.
    /// </summary>
    public bool WaitsForAll { get; init; } = true;

    /// <summary>The number of contacts to query beyond the closest ones, because as many will probably fail.</summary>
    public int Spares { get; init; }

    /// <summary>Whether every silent contact gets its query again, and not only the first <see cref="TrialRetries"/>.</summary>
    public bool RetriesAll { get; init; }

    /// <summary>The number of retried queries with which a lookup tests whether silence means a lost frame or a dead contact.</summary>
    public const int TrialRetries = 3;

    /// <summary>
    /// The factor from a measured time to a time-out, because responses take a little longer than the average round trip.
    /// </summary>
    private const double Margin = 1.25;

    /// <summary>2^64, the size of the id space in the units of <see cref="Radius"/>.</summary>
    private const double IdSpace = 18446744073709551616.0;

    /// <summary>The longest queue is expected to be at most this many times as long as one that has let a response through.</summary>
    private const int QueueSpread = 6;

    /// <summary>Bounds the delay that a slow or hostile contact can cause, in multiples of the configured time-out.</summary>
    private const int MaxExtension = 4;

    /// <summary>So many unanswered queries are unlikely to have all gone to dead contacts.</summary>
    private const int ManyQueries = 10;

    /// <summary>Returns the timing for a peer with this routing table.</summary>
    /// <param name="table">The peer's routing table, which may be empty.</param>
    /// <param name="settings">The maximum time-outs. They apply unchanged while no round trip is known.</param>
    /// <param name="width">The number of closest contacts that must answer.</param>
    /// <param name="dialRoundTrips">The round trips that it takes to open a link.</param>
    public static LookupTiming Of(NeighbourSnapshot table, KademliaSettings settings, int width, double dialRoundTrips = 0)
    {
        if (table.Count == 0)
            return new LookupTiming(settings.QueryTimeout, settings.QueryGiveUp, Radius: 0);

        var radius = (ulong)Math.Min(IdSpace * width / NetworkSize.Estimate(table), ulong.MaxValue);
        if (LongestRoundTrip(table) is not { } longest)
            return new LookupTiming(settings.QueryTimeout, settings.QueryGiveUp, radius);

        // Unknown peers are about as far away as known contacts, so the longest known round trip predicts the response time. Most
        // queries wait for a new link first, which must not look like a lost frame or a full line.
        var responseTime = (1 + dialRoundTrips) * longest;
        var retryAfter = Clamp(settings.QueryTimeout / 2, Margin * responseTime, settings.QueryTimeout);
        var quarterOfGiveUp = settings.QueryGiveUp / 4;
        var minFailAfter = 2 * retryAfter > quarterOfGiveUp ? 2 * retryAfter : quarterOfGiveUp;
        var failAfter = Clamp(minFailAfter, 2 * Margin * responseTime, settings.QueryGiveUp);
        return new LookupTiming(retryAfter, failAfter, radius);
    }

    /// <summary>
    /// Returns the timing after a response to a first query. If that was slow, lines are full, and silent contacts are more likely to have
    /// a longer queue than to be dead.
    /// </summary>
    public LookupTiming AfterResponse(TimeSpan roundTrip, KademliaSettings settings) => roundTrip > RetryAfter
        ? this with { FailAfter = Clamp(FailAfter, QueueSpread * roundTrip, MaxExtension * settings.QueryGiveUp) }
        : this;

    /// <summary>
    /// Returns the time-out while nobody has responded. If many are silent, this peer's own line is the likely cause. A lookup for claims
    /// does not replace silent contacts, and has a deadline of its own.
    /// </summary>
    public TimeSpan FailAfterWithoutResponse(int queries, KademliaSettings settings) =>
        (ReplacesSilent && queries >= ManyQueries ? MaxExtension : 1) * settings.QueryGiveUp;

    /// <summary>Whether three quarters of the peers have responded, so that a search need not wait for the rest.</summary>
    public static bool HasQuorum(int responses, int asked) => 4 * responses >= 3 * asked;

    /// <summary>Extends a time-out while responses are slow because a connection is busy.</summary>
    /// <param name="timeout">The normal time-out.</param>
    /// <param name="longestResponse">The longest response time in this lookup.</param>
    public static TimeSpan ExtendTimeout(TimeSpan timeout, TimeSpan longestResponse) =>
        Margin * longestResponse > timeout ? Margin * longestResponse : timeout;

    private static TimeSpan? LongestRoundTrip(NeighbourSnapshot table)
    {
        TimeSpan? longest = null;
        for (var bucket = Identity.PeerId.Bits - 1; bucket >= table.LowestBucket; bucket--)
        {
            foreach (ref readonly var entry in table.Bucket(bucket))
            {
                // The negated comparison also holds while longest is null.
                if (entry.RoundTrip is { } roundTrip && !(roundTrip <= longest))
                    longest = roundTrip;
            }
        }

        return longest;
    }

    private static TimeSpan Clamp(TimeSpan min, TimeSpan value, TimeSpan max) => value > max ? max : value < min ? min : value;
}
