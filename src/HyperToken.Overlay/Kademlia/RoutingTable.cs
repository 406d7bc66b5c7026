using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Kademlia;

/// <summary>
/// A Kademlia routing table with one bucket per power of two of distance (Maymounkov and Mazières 2002, section 2.2). Only
/// about log2 N of the 256 buckets ever fill, so buckets are allocated on first use, starting at the farthest. In a table
/// restored from a snapshot, a bucket is copied only when it changes.
/// </summary>
public sealed class RoutingTable : IBucketsByDepth
{
    private readonly KademliaSettings _settings;
    private readonly DormantList _dormant;

    // Indexed by depth: the number of leading bits that a bucket's contacts share with Self, which is 255 minus the bucket's number.
    private KBucket[] _buckets = [];
    private NeighbourSnapshot _snapshot;
    private readonly Instant _restoredAt;
    private readonly NetworkLimits _limits;
    private bool _hasRejectedContacts;

    // The depths between which buckets have changed since the last snapshot. The next snapshot checks only this range, usually one bucket.
    private (int First, int Last)? _changed;

    /// <summary>Creates an empty table.</summary>
    /// <param name="self">The id of the peer that owns the table. It never enters the table itself.</param>
    /// <param name="settings">The size of a bucket, and further limits.</param>
    public RoutingTable(PeerId self, KademliaSettings settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        Self = self;
        _settings = settings;
        _dormant = new DormantList(settings.DormantSize);
        _limits = new NetworkLimits(settings);
        _snapshot = NeighbourSnapshot.Empty(self, settings.K);
    }

    /// <summary>Restores a table from a snapshot. Each bucket is copied when it first changes.</summary>
    /// <param name="snapshot">The contacts to restore, including those whose last exchange failed.</param>
    /// <param name="settings">The size of a bucket, and further limits.</param>
    /// <param name="now">The current time. All buckets count as refreshed now.</param>
    public RoutingTable(NeighbourSnapshot snapshot, KademliaSettings settings, Instant now)
        : this(snapshot?.Self ?? throw new ArgumentNullException(nameof(snapshot)), settings)
    {
        _snapshot = snapshot;
        _restoredAt = now;
        _hasRejectedContacts = snapshot.HasRejectedContacts;
        Count = snapshot.Count;
        LowestBucket = snapshot.LowestBucket;
    }

    /// <summary>The id of the peer that owns the table.</summary>
    public PeerId Self { get; }

    /// <summary>
    /// The address of the peer that owns the table. Its subnet or domain is exempt from <see cref="KademliaSettings.MaxPerNetwork"/> and
    /// the limit per bucket.
    /// </summary>
    public string OwnAddress
    {
        get => _limits.OwnAddress;
        set => _limits.OwnAddress = value;
    }

    /// <summary>The number of contacts in all buckets.</summary>
    public int Count { get; private set; }

    /// <summary>The lowest bucket that may have contacts, or 256 if no contact was ever seen.</summary>
    public int LowestBucket { get; private set; } = PeerId.Bits;

    /// <summary>The contacts that were evicted after failing.</summary>
    internal DormantList Dormant => _dormant;

    /// <summary>Whether <see cref="Snapshot"/> would differ from the last one.</summary>
    public bool HasChanged => _changed is not null;

    /// <summary>Whether a bucket has a contact with this id.</summary>
    public bool Contains(in PeerId id) => IsLoaded(DepthOf(id)) ? _buckets[DepthOf(id)].Contains(id) : _snapshot.Contains(id);

    /// <summary>Whether the bucket for this id has capacity for another contact.</summary>
    public bool HasRoomFor(in PeerId id) => SizeAt(DepthOf(id)) < _settings.K;

    /// <summary>Whether the contact is in a bucket whose replacement cache is not empty.</summary>
    internal bool HasReplacementFor(in PeerId id) => IsLoaded(DepthOf(id)) && _buckets[DepthOf(id)].ReplacementCount > 0 && Contains(id);

    /// <summary>Records that a contact has just proven to be alive.</summary>
    public SeenOutcome Seen(Contact contact, Instant now)
    {
        ArgumentNullException.ThrowIfNull(contact);
        if (contact.Id == Self || contact.Mode == ContactMode.Leaf)
            return SeenOutcome.Ignored;

        _dormant.Remove(contact.Id);
        var depth = DepthOf(contact.Id);
        ref var bucket = ref Load(depth);
        if (_limits.Rejects(contact, bucket, this))
        {
            _hasRejectedContacts = true;
            return SeenOutcome.Crowded;
        }

        var outcome = bucket.RecordSeen(contact, _settings, now);
        if (outcome == SeenOutcome.Added)
            Count++;

        NoteChange(depth);
        return outcome;
    }

    /// <summary>Records that a contact did not respond, or refused the connection.</summary>
    /// <param name="id">The contact's id.</param>
    /// <param name="refused">Whether the contact is certainly gone, which evicts it at once.</param>
    /// <param name="now">The current time.</param>
    internal FailedOutcome Failed(in PeerId id, bool refused, Instant now)
    {
        var depth = DepthOf(id);
        if (SizeAt(depth) == 0)
            return default;

        var outcome = Load(depth).RecordFailure(Self, id, refused, _settings.MaxFailures, now);
        NoteChange(depth);
        if (outcome.Evicted is not null)
        {
            _dormant.Add(outcome.Evicted);
            if (outcome.Promoted is null)
                Count--;
        }

        return outcome;
    }

    /// <summary>
    /// Marks a silent contact as a suspect, which is skipped until it is seen again. The silence may be temporary, so this never evicts a
    /// contact.
    /// </summary>
    /// <returns>Whether the contact is in the table and was not a suspect already.</returns>
    public bool Suspect(in PeerId id)
    {
        var depth = DepthOf(id);
        if (SizeAt(depth) == 0 || !Load(depth).MarkSuspect(id))
            return false;

        NoteChange(depth);
        return true;
    }

    /// <summary>Records a measured round trip.</summary>
    public void Measured(in PeerId id, TimeSpan roundTrip)
    {
        var depth = DepthOf(id);
        if (SizeAt(depth) == 0)
            return;

        Load(depth).RecordRoundTrip(id, roundTrip);
        NoteChange(depth);
    }

    /// <summary>Returns the least recently seen contact of a bucket, or null if the bucket is empty.</summary>
    /// <param name="bucket">The bucket, 0 to 255.</param>
    public TableEntry? LeastRecentlySeen(int bucket)
    {
        var entries = EntriesAt(PeerId.Bits - 1 - bucket);
        return entries.IsEmpty ? null : entries[0];
    }

    /// <summary>Finds the contacts closest to an id in the table's current state, closest first.</summary>
    /// <param name="target">The id to measure distances to.</param>
    /// <param name="result">The buffer to fill, from its start.</param>
    /// <param name="skipSuspects">Whether to leave out contacts whose last exchange failed.</param>
    /// <param name="butNot">A contact to leave out, usually the requester.</param>
    /// <returns>The number of contacts found.</returns>
    public int Closest(in PeerId target, Span<Contact> result, bool skipSuspects = false, Contact? butNot = null) =>
        new ClosestSelection(target, result, skipSuspects, butNot).FillFrom(Self, this);

    int IBucketsByDepth.DepthCount => PeerId.Bits - LowestBucket;

    ReadOnlySpan<TableEntry> IBucketsByDepth.AtDepth(int depth) => EntriesAt(depth);

    /// <summary>Records that a lookup has refreshed a bucket.</summary>
    /// <param name="bucket">The bucket, 0 to 255.</param>
    /// <param name="now">The current time.</param>
    public void Touch(int bucket, Instant now) => Load(PeerId.Bits - 1 - bucket).TouchedAt = now;

    /// <summary>
    /// Returns the non-empty bucket that has gone untouched the longest, or -1 if all were touched since
    /// <paramref name="before"/>.
    /// </summary>
    public int UntouchedSince(Instant before)
    {
        var found = -1;
        var oldestTouch = before;
        for (var index = PeerId.Bits - 1; index >= LowestBucket; index--)
        {
            var depth = PeerId.Bits - 1 - index;
            var touchedAt = IsLoaded(depth) ? _buckets[depth].TouchedAt : _restoredAt;
            if (touchedAt >= oldestTouch || SizeAt(depth) == 0)
                continue;

            oldestTouch = touchedAt;
            found = index;
        }

        return found;
    }

    /// <summary>Returns an immutable copy of the table. It shares unchanged buckets with earlier snapshots.</summary>
    public NeighbourSnapshot Snapshot()
    {
        if (_changed is not var (first, last))
            return _snapshot;

        _changed = null;
        return _snapshot = _snapshot.With(_buckets, first..(last + 1), Count, _hasRejectedContacts);
    }

    private void NoteChange(int depth)
    {
        if (_buckets[depth].HasChanged)
            _changed = _changed is var (first, last) ? (Math.Min(first, depth), Math.Max(last, depth)) : (depth, depth);
    }

    /// <summary>Returns a bucket for modification. On first use it takes its contacts from the snapshot.</summary>
    private ref KBucket Load(int depth)
    {
        if (depth >= _buckets.Length)
        {
            Array.Resize(ref _buckets, Math.Min(PeerId.Bits, Math.Max(depth + 1, _buckets.Length + 4)));
            LowestBucket = Math.Min(LowestBucket, PeerId.Bits - _buckets.Length);
        }

        if (!IsLoaded(depth))
            _buckets[depth] = new KBucket(_snapshot.BucketAtDepth(depth), _restoredAt);

        return ref _buckets[depth];
    }

    private bool IsLoaded(int depth) => depth < _buckets.Length && _buckets[depth].IsLoaded;

    private int SizeAt(int depth) => IsLoaded(depth) ? _buckets[depth].Count : _snapshot.SizeAt(depth);

    private ReadOnlySpan<TableEntry> EntriesAt(int depth) => IsLoaded(depth) ? _buckets[depth].Entries : _snapshot.BucketAtDepth(depth);

    private int DepthOf(in PeerId id) => Self.DistanceTo(id).LeadingZeros;
}
