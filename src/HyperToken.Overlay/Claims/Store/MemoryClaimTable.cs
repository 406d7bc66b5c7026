using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Claims;

/// <summary>The claims of a keeper without a file.</summary>
internal sealed class MemoryClaimTable : IClaimTable
{
    private static readonly Comparer<Entry> ByKey = Comparer<Entry>.Create(static (one, other) => one.Key.CompareTo(other.Key));
    private static readonly Comparer<Entry> ByExpiry = Comparer<Entry>.Create(static (one, other) =>
        one.Expiry != other.Expiry ? one.Expiry.CompareTo(other.Expiry) : one.Key.CompareTo(other.Key));

    private readonly SortedSet<Entry> _byKey = new(ByKey);
    private readonly SortedSet<Entry> _byExpiry = new(ByExpiry);

    /// <summary>A simulation sets this for a table that it keeps across its peer's restarts.</summary>
    public bool IsOnDisk { get; init; }

    public long FreeBytes => long.MaxValue;

    public long? EarliestExpiry => _byExpiry.Min?.Expiry;

    public IReadOnlyCollection<PeerId>? Neighbours { get; set; }

    public IReadOnlyCollection<PeerId> BannedAuthors { get; set; } = [];

    public void Transact(Action work) => work();

    public StoredClaim[] Find(in PeerId key, out bool isDamaged)
    {
        isDamaged = false;
        return _byKey.TryGetValue(new Entry(key, []), out var entry) ? entry.Claims : [];
    }

    public void Replace(in PeerId key, StoredClaim[] claims)
    {
        var entry = new Entry(key, claims);
        if (_byKey.TryGetValue(entry, out var replaced))
        {
            _byKey.Remove(replaced);
            _byExpiry.Remove(replaced);
        }

        if (claims is [])
            return;

        _byKey.Add(entry);
        _byExpiry.Add(entry);
    }

    public IEnumerable<ClaimRow> Scan(PeerId first, PeerId last) =>
        _byKey.GetViewBetween(new Entry(first, []), new Entry(last, [])).SelectMany(entry => entry.Claims, (_, stored) => stored.Row);

    public PeerId[] FindExpired(long time, int limit) =>
        [.. _byExpiry.TakeWhile(entry => entry.Expiry <= time).Take(limit).Select(entry => entry.Key)];

    private sealed class Entry(PeerId key, StoredClaim[] claims)
    {
        public PeerId Key { get; } = key;

        public StoredClaim[] Claims { get; } = claims;

        public long Expiry { get; } = claims is [] ? 0 : claims.Min(static stored => stored.Claim.UntilUnixSeconds);
    }
}
