using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Kademlia;

/// <summary>
/// An immutable copy of a routing table. Broadcasts, lookups and responses to FIND_NODE read it without involving the table.
/// </summary>
public sealed class NeighbourSnapshot : IBucketsByDepth
{
    // A bucket's depth is the number of leading bits that its contacts share with the owner: 255 minus the bucket's index.
    // A bucket is null until it is first read, if the table has an IBucketSource.
    private readonly TableEntry[]?[] _byDepth;
    private readonly IBucketSource? _source;

    // One bit for each depth whose bucket is full and has no suspect.
    private readonly uint _healthyDepths;

    private NeighbourSnapshot(PeerId self, int k, TableEntry[]?[] byDepth, int count, IBucketSource? source, uint healthyDepths = 0)
    {
        Self = self;
        K = k;
        _byDepth = byDepth;
        Count = count;
        _source = source;
        _healthyDepths = healthyDepths;
    }

    /// <summary>The id of the peer that owns the table.</summary>
    public PeerId Self { get; }

    /// <summary>The maximum number of contacts in a bucket.</summary>
    public int K { get; }

    /// <summary>The number of contacts in all buckets.</summary>
    public int Count { get; }

    /// <summary>
    /// Whether no bucket is full, and no contact was rejected for its subnet or domain. In that case the table most likely contains the
    /// whole network.
    /// </summary>
    public bool IsComplete
    {
        get
        {
            var depth = 0;
            while (depth < _byDepth.Length && SizeAt(depth) < K)
                depth++;

            return depth == _byDepth.Length && !HasRejectedContacts;
        }
    }

    /// <summary>Whether live contacts were rejected by <see cref="NetworkLimits"/>. Then even the nearest buckets may lack peers.</summary>
    internal bool HasRejectedContacts { get; private init; }

    /// <summary>The bucket index below which the buckets contain the owner's nearest neighbours, all of which it knows.</summary>
    /// <remarks>It is read often, so it is cached. Threads that compute it at the same time write the same value.</remarks>
    internal int NearHeight => field > 0 ? field : field = FindNearHeight();

    /// <summary>The lowest bucket that may have contacts, or 256 if the table is empty.</summary>
    public int LowestBucket => PeerId.Bits - _byDepth.Length;

    /// <summary>The entries of all buckets, farthest bucket first.</summary>
    internal IEnumerable<TableEntry> Entries => Enumerable.Range(0, _byDepth.Length).SelectMany(BucketAtDepth);

    /// <summary>Creates an empty table.</summary>
    public static NeighbourSnapshot Empty(PeerId self, int k) => new(self, k, [], count: 0, source: null);

    /// <summary>Creates a table from given contacts, for simulations and tests.</summary>
    /// <param name="self">The id of the peer that owns the table.</param>
    /// <param name="k">The maximum number of contacts in a bucket.</param>
    /// <param name="buckets">The contacts by bucket, farthest bucket first. The snapshot takes ownership of the arrays.</param>
    /// <exception cref="ArgumentException">A bucket has too many contacts, or a contact belongs in another bucket.</exception>
    public static NeighbourSnapshot Of(PeerId self, int k, TableEntry[][] buckets)
    {
        ArgumentNullException.ThrowIfNull(buckets);
        for (var depth = 0; depth < buckets.Length; depth++)
        {
            if (buckets[depth].Length > k)
                throw new ArgumentException(
                    $"Bucket {PeerId.Bits - 1 - depth} has {buckets[depth].Length} contacts, but only {k} are allowed.", nameof(buckets));

            foreach (ref readonly var entry in buckets[depth].AsSpan())
            {
                if (self.DistanceTo(entry.Contact.Id).LeadingZeros != depth)
                    throw new ArgumentException($"{entry.Contact} does not belong in bucket {PeerId.Bits - 1 - depth}.", nameof(buckets));
            }
        }

        return new NeighbourSnapshot(self, k, buckets, buckets.Sum(bucket => bucket.Length), source: null);
    }

    /// <summary>Creates a table that gets each bucket from a source when it is first read.</summary>
    internal static NeighbourSnapshot From(PeerId self, int k, IBucketSource source)
    {
        var count = 0;
        var healthy = 0u;
        for (var depth = 0; depth < source.DepthCount; depth++)
        {
            count += source.SizeAt(depth);
            healthy |= source.SizeAt(depth) >= k ? BitOf(depth) : 0;
        }

        return new NeighbourSnapshot(self, k, new TableEntry[source.DepthCount][], count, source, healthy);
    }

    /// <summary>Returns the contacts of a bucket, least recently seen first.</summary>
    /// <param name="index">The bucket, 0 to 255.</param>
    public ReadOnlySpan<TableEntry> Bucket(int index) => BucketAtDepth(PeerId.Bits - 1 - index);

    /// <summary>Returns the contact with this id, or null.</summary>
    public Contact? Find(in PeerId id) => EntryOf(id)?.Contact;

    /// <summary>Returns the smoothed round trip to a contact, or null if none was measured or the contact is not in the table.</summary>
    public TimeSpan? RoundTripTo(in PeerId id) => EntryOf(id)?.RoundTrip;

    /// <summary>Whether the table has a contact with this id.</summary>
    public bool Contains(in PeerId id) => Find(id) is not null;

    /// <summary>Whether the bucket for this id has capacity for another contact.</summary>
    public bool HasRoomFor(in PeerId id) => SizeAt(Self.DistanceTo(id).LeadingZeros) < K;

    /// <summary>Whether the table has a contact with this id whose last exchange did not fail.</summary>
    public bool Trusts(in PeerId id) => EntryOf(id) is { IsSuspect: false };

    /// <summary>Returns the contacts closest to an id in a new array, closest first.</summary>
    /// <param name="target">The id to measure distances to.</param>
    /// <param name="count">The maximum number of contacts, at least 0.</param>
    /// <param name="skipSuspects">Whether to leave out contacts whose last exchange failed.</param>
    public Contact[] Closest(in PeerId target, int count, bool skipSuspects = false)
    {
        var result = new Contact[Math.Min(count, Count)];
        var found = Closest(target, result, skipSuspects);
        return found == result.Length ? result : result[..found];
    }

    /// <summary>Finds the contacts closest to an id, closest first, without allocating.</summary>
    /// <param name="target">The id to measure distances to.</param>
    /// <param name="result">The buffer to fill, from its start.</param>
    /// <param name="skipSuspects">Whether to leave out contacts whose last exchange failed.</param>
    /// <returns>The number of contacts found.</returns>
    public int Closest(in PeerId target, Span<Contact> result, bool skipSuspects = false) =>
        new ClosestSelection(target, result, skipSuspects).FillFrom(Self, this);

    int IBucketsByDepth.DepthCount => _byDepth.Length;

    ReadOnlySpan<TableEntry> IBucketsByDepth.AtDepth(int depth) => BucketAtDepth(depth);

    /// <summary>
    /// Returns the bucket whose contacts share <paramref name="depth"/> leading bits with the owner. The array never changes.
    /// </summary>
    internal TableEntry[] BucketAtDepth(int depth) => depth < _byDepth.Length ? _byDepth[depth] ??= _source!.EntriesAt(depth) : [];

    /// <summary>Returns the number of contacts in the bucket at a depth.</summary>
    internal int SizeAt(int depth) => depth < _byDepth.Length ? _byDepth[depth]?.Length ?? _source!.SizeAt(depth) : 0;

    /// <summary>Returns the next snapshot of a table. It shares the unchanged buckets with this one.</summary>
    /// <param name="buckets">The table's buckets by depth.</param>
    /// <param name="changed">A range of depths that contains all changed buckets.</param>
    /// <param name="count">The number of contacts in the table.</param>
    /// <param name="hasRejectedContacts">See <see cref="HasRejectedContacts"/>.</param>
    internal NeighbourSnapshot With(Span<KBucket> buckets, Range changed, int count, bool hasRejectedContacts)
    {
        var newByDepth = new TableEntry[]?[Math.Max(_byDepth.Length, buckets.Length)];
        _byDepth.CopyTo(newByDepth, 0);
        newByDepth.AsSpan(_byDepth.Length).Fill([]);
        var healthy = _healthyDepths;
        for (var depth = changed.Start.Value; depth < changed.End.Value; depth++)
        {
            if (!buckets[depth].HasChanged)
                continue;

            var entries = newByDepth[depth] = buckets[depth].Snapshot();
            var isHealthy = entries.Length >= K && !Array.Exists(entries, static entry => entry.IsSuspect);
            healthy = isHealthy ? healthy | BitOf(depth) : healthy & ~BitOf(depth);
        }

        return new NeighbourSnapshot(Self, K, newByDepth, count, _source, healthy) { HasRejectedContacts = hasRejectedContacts };
    }

    /// <summary>
    /// Whether the bucket for an id is known to be full and without suspects. This is asked for every frame, so it does not read the
    /// bucket. False may also mean unknown, so the caller then has to read the bucket.
    /// </summary>
    internal bool IsBucketHealthy(in PeerId id) => (_healthyDepths & BitOf(Self.DistanceTo(id).LeadingZeros)) != 0;

    /// <summary>Returns the entry of the contact with this id, or null.</summary>
    internal TableEntry? EntryOf(in PeerId id)
    {
        foreach (ref readonly var entry in BucketOf(id))
        {
            if (entry.HasId(id))
                return entry;
        }

        return null;
    }

    /// <summary>Returns the bucket for an id.</summary>
    internal ReadOnlySpan<TableEntry> BucketOf(scoped in PeerId id) => BucketAtDepth(Self.DistanceTo(id).LeadingZeros);

    /// <summary>Returns a depth's bit, or 0 for depths at which a bucket would only fill among billions of peers.</summary>
    private static uint BitOf(int depth) => depth < 32 ? 1u << depth : 0;

    private int FindNearHeight()
    {
        var known = 0;
        for (var bucket = LowestBucket; bucket < PeerId.Bits; bucket++)
        {
            known += SizeAt(PeerId.Bits - 1 - bucket);
            if (known > K)
                return bucket;
        }

        return PeerId.Bits;
    }
}

/// <summary>
/// Holds the buckets of a table in a compact form. Most peers of a large simulation read only a few buckets, and full entries for all
/// buckets would take most of the memory.
/// </summary>
internal interface IBucketSource
{
    /// <inheritdoc cref="IBucketsByDepth.DepthCount"/>
    int DepthCount { get; }

    int SizeAt(int depth);

    /// <summary>Returns the same entries on every call, from any thread. None of them is a suspect.</summary>
    TableEntry[] EntriesAt(int depth);
}

/// <summary>The buckets of a routing table, indexed by the number of leading bits that their contacts share with the owner.</summary>
internal interface IBucketsByDepth
{
    /// <summary>The number of depths. All buckets from here on are empty.</summary>
    int DepthCount { get; }

    /// <summary>Returns the contacts of the bucket at a depth below <see cref="DepthCount"/>.</summary>
    ReadOnlySpan<TableEntry> AtDepth(int depth);
}

/// <summary>Estimates the number of peers in a network from the density of ids around one peer.</summary>
internal static class NetworkSize
{
    private const double TwoTo64 = 18446744073709551616.0;

    /// <summary>
    /// Estimates the number of peers, including this one. The result is exact if the table contains the whole network.
    /// Otherwise it relies on ids being uniform: the m-th closest of N peers is expected at m / N of the id space. With the 20
    /// closest contacts the standard error is about 23 %.
    /// </summary>
    public static int Estimate(NeighbourSnapshot neighbours)
    {
        ArgumentNullException.ThrowIfNull(neighbours);
        if (neighbours.IsComplete)
            return neighbours.Count + 1;

        var closest = neighbours.Closest(neighbours.Self, neighbours.K);
        var radius = (neighbours.Self.DistanceTo(closest[^1].Id).Prefix + 1.0) / TwoTo64;
        return (int)Math.Clamp((closest.Length - 1) / radius, neighbours.Count + 1, int.MaxValue);
    }
}
