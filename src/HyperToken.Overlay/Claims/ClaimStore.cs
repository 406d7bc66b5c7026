using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Keepers;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// The claims that a peer stores as a keeper until they expire: one for each key, or two that conflict.
/// <list type="bullet">
/// <item><description>No conflicting claim replaces a claim, unless that is about to expire. Two claims prove the conflict, so a third is
/// rejected.</description></item>
/// <item><description>Claims are not evicted by age, and new claims of an author at the limit are rejected. Otherwise authors could flush
/// out their own first claim, and then contradict it undetected.</description></item>
/// <item>
/// <description>Cheap checks come first and the signature last. A claim that is already kept is not verified again.</description>
/// </item>
/// </list>
/// </summary>
internal sealed class ClaimStore
{
    /// <summary>The maximum remaining lifetime. It exceeds <see cref="Claim.MaxLifetime"/> to allow for clock skew.</summary>
    public static readonly TimeSpan MaxTimeLeft = Claim.MaxLifetime + TimeSpan.FromDays(1);

    /// <summary>This close to its expiry, a claim may be replaced by another: an author whose clock is ahead sees it as expired.</summary>
    private static readonly TimeSpan ExpiryTolerance = ConflictAnnouncer.MaxClockSkew;

    private const int FetchChecksPerSecond = 500;

    private readonly ClaimSettings _settings;
    private readonly PeerCounters _counters;
    private readonly PeerRateLimiter _neighbourBudget = new();

    /// <summary>
    /// A larger budget of signature checks for fetched claims, because a new keeper fetches all at once. A neighbour cannot spend it with
    /// unsolicited claims.
    /// </summary>
    private readonly PeerRateLimiter _fetchBudget;
    private readonly PeerRateLimiter _authorBudget;
    private readonly KeeperStore<KeptClaims, DateTimeOffset> _kept;
    private readonly Dictionary<PeerId, (int Claims, long Bytes)> _usageByAuthor = [];
    private readonly HashSet<PeerId> _changed = [];

    public ClaimStore(PeerId self, ClaimSettings settings, PeerCounters counters)
    {
        _settings = settings;
        _counters = counters;
        _kept = new(self, settings.MaxKeys, settings.MaxBytes);
        _authorBudget = new PeerRateLimiter(settings.AuthorBurst, settings.AuthorPerSecond);
        _fetchBudget = new PeerRateLimiter(settings.MaxKeys, FetchChecksPerSecond);
    }

    /// <summary>The number of keys, as of the last call of <see cref="Put"/> or <see cref="Advance"/>.</summary>
    public int Count => _kept.Count;

    /// <summary>The total length of the claims.</summary>
    public long Bytes => _kept.Bytes;

    /// <summary>The earliest expiry of a claim, or null if the store is empty.</summary>
    public DateTimeOffset? NextExpiry => _kept.NextExpiry;

    public IEnumerable<(PeerId Key, KeptClaims Kept)> All => _kept.All;

    /// <summary>Returns the keys whose claims have changed since the last call, each with its current claims.</summary>
    public IReadOnlyList<(PeerId Key, IReadOnlyList<Claim> Claims)> TakeChanges()
    {
        if (_changed.Count == 0)
            return [];

        (PeerId, IReadOnlyList<Claim>)[] changes = [.. _changed.Select(key => (key, ClaimsOf(key)))];
        _changed.Clear();
        return changes;
    }

    /// <summary>Returns the unexpired claims of a key: none, one, or two that conflict.</summary>
    public IReadOnlyList<Claim> Find(in PeerId key, DateTimeOffset date) => _kept.Find(key)?.UnexpiredAt(date) ?? [];

    /// <summary>Whether this peer should fetch a claim that another keeper lists.</summary>
    public bool Lacks(in PeerId key, ClaimTag tag) =>
        _kept.Find(key) is { } kept ? kept.Tag != tag && kept.Tag != ClaimTag.Conflict : HasCapacityFor(key);

    /// <summary>Whether a claim of this key could be kept. If not, it is not worth asking for it.</summary>
    public bool HasCapacityFor(in PeerId key) => _kept.HasCapacityFor(key, length: 0);

    /// <summary>Removes expired claims.</summary>
    public void Advance(DateTimeOffset date)
    {
        while (_kept.TakeExpired(date) is { } expired)
        {
            var left = expired.UnexpiredAt(date);
            _counters.ClaimsEnded += expired.Claims.Length - left.Length;
            Tally(expired.Claims, -1);
            if (left.Length > 0)
                Set(new KeptClaims(left));
        }
    }

    /// <summary>Stores a claim, or returns the reason for rejecting it.</summary>
    /// <param name="claim">The claim, which has not been checked.</param>
    /// <param name="from">The peer that sent it. The check of the signature counts against its budget.</param>
    /// <param name="date">The current date.</param>
    /// <param name="now">The current time.</param>
    /// <param name="isRequested">Whether this peer has asked for the claim. Then the sender's budget is larger.</param>
    public ClaimOutcome Put(Claim claim, in PeerId from, DateTimeOffset date, Instant now, bool isRequested = false)
    {
        Advance(date);
        var kept = ClaimsOf(claim.Key);
        if (kept.FirstOrDefault(claim.HasSameStatement) is { } same && same.UntilUnixSeconds >= claim.UntilUnixSeconds)
            return ClaimOutcome.Kept;

        var refusal = CheckLimits(claim, date) ?? Keep(claim, kept, from, isRequested ? _fetchBudget : _neighbourBudget, date, now);
        if (refusal is null)
            _counters.ClaimsKept++;
        else
            _counters.ClaimsRefused++;

        return refusal ?? ClaimOutcome.Kept;
    }

    /// <summary>
    /// Restores a claim after a restart. The claim is validated again, but only the limits of the whole store apply: it has already passed
    /// the limits for its author and its sender.
    /// </summary>
    public void Restore(Claim claim, DateTimeOffset date)
    {
        var before = ClaimsOf(claim.Key);
        var isRedundant = before.Length == 2 || before.Any(claim.HasSameStatement);
        if (isRedundant || claim.Until <= date || claim.Until - date > MaxTimeLeft || !claim.Verify())
            return;

        var after = new KeptClaims([.. before, claim]);
        if (!_kept.HasCapacityFor(after.Key, after.Length))
        {
            // Report the key as changed, so that the host deletes its saved copy of the claim.
            _changed.Add(claim.Key);
            return;
        }

        // The host has just read the claim, and need not write it again.
        Set(after);
        _changed.Remove(claim.Key);
    }

    private static ClaimOutcome? CheckLimits(Claim claim, DateTimeOffset date)
    {
        if (claim.Value.Length > Claim.MaxValueLength)
            return ClaimOutcome.TooLarge;

        // Allow for clock skew and transit time, so that a claim with the minimum lifetime is accepted.
        if (claim.Until - date < Claim.MinLifetime / 2)
            return ClaimOutcome.Ended;

        return claim.Until - date > MaxTimeLeft ? ClaimOutcome.TooLongLived : null;
    }

    /// <summary>
    /// Adds a claim to its key, or renews an equal claim that expires earlier. Returns the reason if the claim is rejected.
    /// </summary>
    private ClaimOutcome? Keep(Claim claim, Claim[] before, in PeerId from, PeerRateLimiter checks, DateTimeOffset date, Instant now)
    {
        Claim[] others = [.. before.Where(other => !other.HasSameStatement(claim) && other.Until - date > ExpiryTolerance)];
        if (others.Length == 2)
            return ClaimOutcome.Conflict;

        // An author's limits apply only to new keys, so that they never block a renewal or hide a conflict.
        if (before is [] && IsAuthorAtLimit(claim))
            return ClaimOutcome.Busy;

        var after = new KeptClaims([.. others, claim]);
        if (!_kept.HasCapacityFor(after.Key, after.Length))
            return ClaimOutcome.Full;
        if (!checks.TrySpend(from, now))
            return ClaimOutcome.Busy;
        if (!claim.Verify())
            return ClaimOutcome.BadSignature;
        if (before is [] && !_authorBudget.TrySpend(claim.Author, now))
            return ClaimOutcome.Busy;

        Set(after);
        return null;
    }

    private bool IsAuthorAtLimit(Claim claim)
    {
        var (claims, bytes) = _usageByAuthor.GetValueOrDefault(claim.Author);
        return claims >= _settings.MaxClaimsOfAuthor || bytes + claim.Length > _settings.MaxBytesOfAuthor;
    }

    private Claim[] ClaimsOf(in PeerId key) => _kept.Find(key)?.Claims ?? [];

    private void Set(KeptClaims kept)
    {
        Tally(ClaimsOf(kept.Key), -1);
        foreach (var displaced in _kept.Set(kept))
        {
            _counters.ClaimsDisplaced += displaced.Claims.Length;
            Tally(displaced.Claims, -1);
        }

        Tally(kept.Claims, 1);
    }

    /// <summary>Records that claims were added (1) or removed (-1), for the host and for the limits of their authors.</summary>
    private void Tally(Claim[] changed, int sign)
    {
        foreach (var claim in changed)
        {
            _changed.Add(claim.Key);
            var (claims, bytes) = _usageByAuthor.GetValueOrDefault(claim.Author);
            if (claims + sign == 0)
                _usageByAuthor.Remove(claim.Author);
            else
                _usageByAuthor[claim.Author] = (claims + sign, bytes + (sign * claim.Length));
        }
    }
}

/// <summary>The claims of one key: one, or two that contradict each other.</summary>
internal readonly record struct KeptClaims(Claim[] Claims) : IKeptValue<DateTimeOffset>
{
    /// <summary>Identifies the claims in digests. It is cached here, because keepers compare tags all the time.</summary>
    public ClaimTag Tag { get; } = Claims is [var only] ? only.Tag : ClaimTag.Conflict;

    public PeerId Key => Claims[0].Key;

    /// <summary>The earliest expiry of the claims.</summary>
    public DateTimeOffset Expiry => Claims.Min(claim => claim.Until);

    public int Length => Claims.Sum(claim => claim.Length);

    public Claim[] UnexpiredAt(DateTimeOffset date) => Array.FindAll(Claims, claim => claim.Until > date);
}

/// <summary>The result of a request to keep a claim. The values are on the wire and never reused.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ClaimOutcome : byte
{
    /// <summary>The claim is kept.</summary>
    Kept = 1,

    /// <summary>Rejected: two other claims are kept for the key.</summary>
    Conflict = 2,

    /// <summary>Rejected: the claim has expired, or is about to.</summary>
    Ended = 3,

    /// <summary>Rejected: the claim exceeds the maximum lifetime.</summary>
    TooLongLived = 4,

    /// <summary>Rejected: the value is too long.</summary>
    TooLarge = 5,

    /// <summary>Rejected: the signature does not match.</summary>
    BadSignature = 6,

    /// <summary>
    /// Rejected: the store is full, and holds no key that is farther from this peer. Leaves and draining peers reject all claims this way.
    /// </summary>
    Full = 7,

    /// <summary>Rejected: the author has too many claims here, or the author or the sender writes too fast.</summary>
    Busy = 8,
}
