using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Keepers;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>A pending request of the application, which stores a claim at the keepers of a key or reads their claims.</summary>
/// <param name="number">The number by which the application knows the request.</param>
/// <param name="key">The key.</param>
/// <param name="claim">The claim to store, or null to only read.</param>
/// <param name="radius">The distance from the key within which all peers are queried.</param>
/// <param name="now">The current time.</param>
internal sealed class ClaimSearch(uint number, PeerId key, Claim? claim, ulong radius, Instant now) : KeeperSearch(key, now + LookupTimeout)
{
    /// <summary>The maximum number of responses to store, because peers can send unsolicited ones.</summary>
    private const int MaxResponses = 2 * KeeperRange.MaxPeers;

    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(3);

    /// <summary>How long a search waits for the last few keepers. Their responses hardly ever add anything.</summary>
    private static readonly TimeSpan StragglerTimeout = TimeSpan.FromMilliseconds(250);

    private readonly List<Claim> _claims = claim is null ? [] : [claim];
    private readonly Dictionary<PeerId, (ClaimOutcome Outcome, IReadOnlyList<Claim> Claims)> _responses = [];

    /// <summary>The peers whose responses count, or null while the lookup is running.</summary>
    private PeerId[]? _keepers;

    private TimeSpan _clockSkew;

    public uint Number { get; } = number;

    public Claim? Claim { get; } = claim;

    /// <summary>The number of peers that the current lookup looks for.</summary>
    public int LookupSize { get; set; } = ClaimResult.MaxKeepers;

    /// <summary>The number of peers that the largest lookup has queried. The keepers are among them.</summary>
    public int PeersQueried { get; set; }

    /// <summary>
    /// The peers that can keep claims, but did not answer the lookup. A lookup that has not finished has missed at least one.
    /// </summary>
    public int MissedByLookup { get; set; } = 1;

    /// <summary>The most keepers that a response has counted. That includes suspects, of which the lookup does not learn.</summary>
    public int KnownKeepers { get; set; }

    /// <summary>
    /// The peers that get the request along with the lookup's queries, so that the search waits for the slowest keeper only once.
    /// </summary>
    public override LookupRange Range =>
        new(radius, Claim is null ? new FindClaimsFrame(LookupNumber, Key) : new KeepClaimFrame(LookupNumber, Claim), PlanSet.Claims)
        {
            // A read need not wait for the last keeper, which rarely adds anything and has probably just left.
            WaitsForAll = Claim is not null,
        };

    public ClaimResult Result
    {
        get
        {
            // If the lookup has timed out, the keepers are unknown, so all responses count.
            var keepers = _keepers ?? [.. _responses.Keys];
            var responses = keepers.Where(_responses.ContainsKey).Select(keeper => _responses[keeper]).ToList();

            // In a full set of keepers, the next closest peers have replaced those that the lookup missed.
            var vacancies = Math.Max(0, ClaimResult.MaxKeepers - keepers.Length);
            var missed = Math.Max(MissedByLookup, KnownKeepers - keepers.Length);
            var withClaim = responses.Count(response => response.Claims.Any(IsWanted));
            var cappedKeepers = Math.Min(withClaim, ClaimResult.MaxKeepers);
            var refusals = responses.Where(response => response.Outcome != ClaimOutcome.Kept)
                .CountBy(response => response.Outcome)
                .ToList();
            return new ClaimResult(Key, _claims, cappedKeepers, cappedKeepers + responses.Count - withClaim)
            {
                SilentKeepers = keepers.Length - responses.Count + Math.Min(missed, vacancies),
                PeersQueried = PeersQueried,
                ClockSkew = _clockSkew,
                Refusal = Claim is not null && refusals.Count > 0 ? refusals.MaxBy(reason => reason.Value).Key : null,
            };
        }
    }

    /// <summary>
    /// Sets the keepers that the lookup has found. Responses from other peers are not counted, but the claims in them are used.
    /// </summary>
    public void ExpectResponsesFrom(IEnumerable<PeerId> keepers, Instant now)
    {
        Deadline = now + ResponseTimeout;
        _keepers = [.. keepers];
        PendingKeepers.UnionWith(_keepers.Where(keeper => !_responses.ContainsKey(keeper)));
    }

    /// <summary>Shortens the deadline of a read once most keepers have responded. Only a write needs all responses.</summary>
    public override void Continue(Turn turn)
    {
        if (Claim is null && _keepers is not null && LookupTiming.HasQuorum(_keepers.Count(_responses.ContainsKey), _keepers.Length))
            Deadline = Instant.Min(Deadline, turn.Now + StragglerTimeout);
    }

    /// <summary>
    /// Processes a keeper's response. Returns false if a claim is forged or has another key, which is the keeper's fault.
    /// </summary>
    /// <param name="from">The keeper.</param>
    /// <param name="outcome">Whether the keeper has stored the claim, or why not.</param>
    /// <param name="kept">The claims that the keeper has.</param>
    /// <param name="date">The current date.</param>
    public bool OnResponse(in PeerId from, ClaimOutcome outcome, IReadOnlyList<Claim> kept, DateTimeOffset date)
    {
        PendingKeepers.Remove(from);
        _clockSkew = kept.Select(claim => date - claim.Until).Append(_clockSkew).Max();
        var current = kept.Where(claim => claim.Until > date).ToList();
        foreach (var other in current)
        {
            if (other.Key != Key)
                return false;

            // Two claims prove the conflict, so a third is not verified. If keepers report different expiry dates, the latest counts, but
            // the claim that this search stores is never replaced.
            var same = _claims.FindIndex(other.HasSameStatement);
            var isThirdClaim = same < 0 && _claims.Count == 2;
            var keepsKnownClaim = same >= 0 && (_claims[same] == Claim || _claims[same].UntilUnixSeconds >= other.UntilUnixSeconds);
            if (isThirdClaim || keepsKnownClaim)
                continue;
            if (!other.Verify())
                return false;

            if (same < 0)
                _claims.Add(other);
            else
                _claims[same] = other;
        }

        _responses.Add(from, (outcome, current));
        return true;
    }

    /// <summary>Whether a response is expected: the first from a keeper, or from any peer while the lookup is running.</summary>
    public bool Expects(in PeerId from) =>
        !_responses.ContainsKey(from) && (_keepers is null ? _responses.Count < MaxResponses : PendingKeepers.Contains(from));

    /// <summary>
    /// Whether a keeper's claim matches the claim that was made or found, and lasts at least as long. Otherwise a single keeper could
    /// pretend that all keepers store a claim for longer than they do.
    /// </summary>
    private bool IsWanted(Claim kept) =>
        (Claim is null ? _claims : [Claim]).Exists(wanted =>
            kept.HasSameStatement(wanted) && kept.UntilUnixSeconds >= wanted.UntilUnixSeconds);
}

/// <summary>The combined responses of a key's keepers.</summary>
/// <param name="Key">The key.</param>
/// <param name="Claims">No claim, one claim, or two conflicting claims. A claim that this request made comes first.</param>
/// <param name="Keepers">
/// The number of peers that keep the claim until it expires. If a read finds a conflict, either claim counts. The number is capped
/// at <see cref="MaxKeepers"/>.
/// </param>
/// <param name="Answers"><paramref name="Keepers"/> plus the number of peers that responded without the claim.</param>
public sealed record ClaimResult(PeerId Key, IReadOnlyList<Claim> Claims, int Keepers, int Answers)
{
    /// <summary>The target number of keepers for a key. Every network with at least this many peers reaches it.</summary>
    public const int MaxKeepers = 20;

    /// <summary>
    /// The number of keepers that did not respond, and so may have a claim that <see cref="Claims"/> lacks. A peer that stays silent is
    /// evicted from the routing table and no longer asked, so 0 does not prove that all keepers have responded.
    /// </summary>
    public int SilentKeepers { get; init; }

    /// <summary>The most frequent reason why keepers rejected the new claim, or null if none rejected it.</summary>
    public ClaimOutcome? Refusal { get; init; }

    /// <summary>The number of peers that were queried, most of them only for closer contacts.</summary>
    internal int PeersQueried { get; init; }

    /// <summary>
    /// The time since the expiry of a claim that a keeper still has. This peer's clock is ahead of the keeper's by at least this much.
    /// </summary>
    internal TimeSpan ClockSkew { get; init; }

    /// <summary>Whether two claims contradict each other.</summary>
    public bool IsConflict => Claims.Count > 1;
}
