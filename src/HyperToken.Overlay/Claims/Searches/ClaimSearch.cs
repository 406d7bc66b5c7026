using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Keepers;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>One attempt of a request: it finds the keepers of the key, and collects their responses.</summary>
/// <param name="request">The request.</param>
/// <param name="claim">The claim that the keepers get, or null if this search only reads.</param>
/// <param name="radius">The distance from the key within which all peers are queried.</param>
/// <param name="now">The current time.</param>
internal sealed class ClaimSearch(ClaimRequest request, Claim? claim, ulong radius, Instant now)
    : KeeperSearch(request.Key, now + LookupTimeout)
{
    /// <summary>The maximum number of responses to store, because peers can send unsolicited ones.</summary>
    private const int MaxResponses = 2 * KeeperRange.MaxPeers;

    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(3);

    /// <summary>How long a read that has a verdict waits for the last few keepers. Their responses hardly ever add anything.</summary>
    private static readonly TimeSpan StragglerTimeout = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<PeerId, KeeperResponse> _responses = [];

    /// <summary>The peers whose responses wait for the validator.</summary>
    private readonly HashSet<PeerId> _judging = [];

    /// <summary>The peers whose responses count, or null while the lookup is running.</summary>
    private PeerId[]? _keepers;

    public ClaimRequest Request => request;

    public Claim? Claim => claim;

    /// <summary>Whether the search has to reach every keeper, because they get a claim now or right afterwards.</summary>
    public bool IsForWrite => claim is not null || request.WritesAfterReading;

    /// <summary>The peers whose responses count. If the lookup has timed out, the keepers are unknown, so all responses count.</summary>
    public PeerId[] Keepers => _keepers ?? [.. _responses.Keys];

    public required bool AcceptsMemory { get; init; }

    /// <summary>The number of peers that the largest lookup has queried. The keepers are among them.</summary>
    public int PeersQueried { get; set; }

    /// <summary>
    /// The peers that can keep claims, but did not answer the lookup. A lookup that has not finished has missed at least one.
    /// </summary>
    public int MissedByLookup { get; set; } = 1;

    /// <summary>The most keepers that this peer or a response has counted. That includes silent ones, which no lookup finds.</summary>
    public int KnownKeepers { get; set; }

    /// <summary>The other keepers, if they are all that the network has.</summary>
    public Contact[]? WholeNetwork { get; set; }

    public bool HasSkippedLookup { get; set; }

    public bool HaveAllResponded => _keepers?.All(_responses.ContainsKey) == true;

    public TimeSpan ClockSkew { get; set; }

    /// <summary>
    /// The peers that get the request along with the lookup's queries, so that the search waits for the slowest keeper only once.
    /// </summary>
    public override LookupRange Range =>
        new(radius, claim is null ? new FindClaimsFrame(LookupNumber, Key) : new KeepClaimFrame(LookupNumber, claim))
        {
            // A read need not wait for the last keeper, which rarely adds anything and has probably just left.
            WaitsForAll = IsForWrite,
        };

    public KeeperResponse? ResponseOf(in PeerId keeper) => _responses.GetValueOrDefault(keeper);

    public ClaimTally Tally()
    {
        PeerId[] keepers = [.. Keepers.OrderBy(id => Key.DistanceTo(id))];
        var expected = Math.Min(ClaimResult.MaxKeepers, Math.Max(keepers.Length + MissedByLookup, KnownKeepers));
        return new ClaimTally(request, Array.ConvertAll(keepers, id => ResponseOf(id)), expected)
        {
            AcceptsMemory = AcceptsMemory,
            IsUnjudged = _judging.Count > 0 || _responses.Values.Any(response => response.Claims is null),
        };
    }

    /// <summary>
    /// Sets the keepers that the lookup has found. Responses from other peers are not counted, but the claims in them are used.
    /// </summary>
    public void ExpectResponsesFrom(IEnumerable<PeerId> keepers, Instant now)
    {
        Deadline = now + ResponseTimeout;
        _keepers = [.. keepers];
        PendingKeepers.UnionWith(_keepers.Where(keeper => !_responses.ContainsKey(keeper)).Concat(_judging));
    }

    /// <summary>Shortens the deadline of a read once most keepers have responded. Only a write needs all responses.</summary>
    public override void Continue(Turn turn)
    {
        if (!IsForWrite && _keepers is not null && PendingKeepers.Count > 0 && Deadline > turn.Now + StragglerTimeout
            && LookupTiming.HasQuorum(_keepers.Count(_responses.ContainsKey), _keepers.Length)
            && (request.Caller == ClaimCaller.Discovery || Tally().Verdict != ClaimVerdict.Undecided))
            Deadline = turn.Now + StragglerTimeout;
    }

    /// <summary>Takes the first response of a keeper, or of any peer while the lookup is running.</summary>
    public bool TryBeginResponse(in PeerId from) => !_responses.ContainsKey(from)
        && (_keepers is null ? _responses.Count + _judging.Count < MaxResponses : PendingKeepers.Contains(from))
        && _judging.Add(from);

    /// <summary>Ends a response. Null stands for one with a forged claim.</summary>
    public void EndResponse(in PeerId from, KeeperResponse? response)
    {
        _judging.Remove(from);
        PendingKeepers.Remove(from);
        if (response is not null)
            _responses[from] = response;
    }
}
