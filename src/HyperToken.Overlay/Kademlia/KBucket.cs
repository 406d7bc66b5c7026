using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Kademlia;

/// <summary>
/// One k-bucket: the contacts at distances from 2^i to 2^(i+1) - 1, least recently seen first, and a replacement cache
/// (Maymounkov and Mazières 2002, sections 2.2 and 4.1). A live contact is never evicted for a newcomer, because contacts that
/// have been online for long are the likeliest to stay.
/// </summary>
/// <remarks>
/// This is a mutable struct, to save a cache miss for each bucket that a query reads: modify it in place in its table. The default value
/// stands for a bucket that the table has not loaded from its snapshot.
/// </remarks>
internal struct KBucket
{
    private static readonly TableEntry[] None = [];

    private TableEntry[] _entries;
    private TableEntry[] _replacements = None;
    private TableEntry[]? _snapshot;
    private int _count;
    private int _replacementCount;

    /// <summary>Creates a bucket from the contacts of a snapshot's array (see <see cref="Snapshot"/>), which is never modified.</summary>
    public KBucket(TableEntry[] snapshot, Instant touchedAt)
    {
        _entries = snapshot;
        _count = snapshot.Length;
        _snapshot = snapshot;
        TouchedAt = touchedAt;
    }

    /// <summary>Creates an empty bucket.</summary>
    public KBucket()
        : this(None, default)
    {
    }

    public readonly bool IsLoaded => _entries is not null;

    public readonly int Count => _count;

    public readonly int ReplacementCount => _replacementCount;

    /// <summary>The time at which a contact last entered the bucket or a lookup last refreshed it.</summary>
    public Instant TouchedAt { get; set; }

    /// <summary>
    /// Whether the last <see cref="Snapshot"/> is out of date. Changes to the last-seen times and order alone do not count.
    /// </summary>
    public readonly bool HasChanged => _snapshot is null && IsLoaded;

    public readonly ReadOnlySpan<TableEntry> Entries => _entries.AsSpan(0, _count);

    /// <summary>The newcomers in the replacement cache.</summary>
    public readonly ReadOnlySpan<TableEntry> Replacements => _replacements.AsSpan(0, _replacementCount);

    /// <summary>
    /// Returns the contacts in an array that never changes. Until the bucket changes, it is the same array. If the bucket's own array has
    /// no free slot, the bucket shares it, and copies it on the next write.
    /// </summary>
    public TableEntry[] Snapshot() => _snapshot ??= _count == _entries.Length ? _entries : Entries.ToArray();

    public readonly bool Contains(in PeerId id) => IndexOf(_entries, _count, id) >= 0;

    public SeenOutcome RecordSeen(Contact contact, KademliaSettings settings, Instant now)
    {
        var index = IndexOf(_entries, _count, contact.Id);
        if (index >= 0)
            return Refresh(index, contact, now);

        // A departing contact is replaced from the cache immediately, so only a full bucket has cached contacts.
        if (_count < settings.K)
        {
            Append(ref _entries, ref _count, settings.K, TableEntry.Fresh(contact, now));
            TouchedAt = now;
            _snapshot = null;
            return SeenOutcome.Added;
        }

        AddReplacement(contact, settings.ReplacementCacheSize, now);
        return SeenOutcome.Waiting;
    }

    /// <summary>
    /// Counts a failure. After <paramref name="maxFailures"/> failures or one refused connection, the contact is evicted and one from the
    /// replacement cache takes its place.
    /// </summary>
    public FailedOutcome RecordFailure(in PeerId self, in PeerId id, bool refused, int maxFailures, Instant now)
    {
        var index = IndexOf(_entries, _count, id);
        if (index < 0)
        {
            RemoveReplacement(id);
            return default;
        }

        var entry = _entries[index].WithFailure();
        CopyIfShared();
        _snapshot = null;
        if (!refused && entry.Failures < maxFailures)
        {
            _entries[index] = entry;
            return default;
        }

        RemoveAt(_entries, ref _count, index);
        return new FailedOutcome(entry.Contact, Promote(self, now));
    }

    /// <summary>
    /// Marks a contact as a suspect, which is skipped until it is seen again. Returns false if it is not in the bucket or is a suspect
    /// already.
    /// </summary>
    public bool MarkSuspect(in PeerId id)
    {
        var index = IndexOf(_entries, _count, id);
        if (index < 0 || _entries[index].IsSuspect)
            return false;

        CopyIfShared();
        _entries[index] = _entries[index].WithFailure();
        _snapshot = null;
        return true;
    }

    public void RecordRoundTrip(in PeerId id, TimeSpan roundTrip)
    {
        var index = IndexOf(_entries, _count, id);
        if (index < 0)
            return;

        CopyIfShared();
        _entries[index] = _entries[index].WithRoundTrip(roundTrip);
        _snapshot = null;
    }

    private SeenOutcome Refresh(int index, Contact contact, Instant now)
    {
        CopyIfShared();
        var entry = _entries[index];
        var seen = entry.WithLastSeen(contact, now);
        if (entry.IsSuspect || !ReferenceEquals(entry.Contact, seen.Contact))
            _snapshot = null;

        Array.Copy(_entries, index + 1, _entries, index, _count - index - 1);
        _entries[_count - 1] = seen;
        return SeenOutcome.Refreshed;
    }

    /// <summary>Copies the entries before a write if the snapshot shares them.</summary>
    private void CopyIfShared()
    {
        if (ReferenceEquals(_entries, _snapshot))
            _entries = [.. _entries];
    }

    private void AddReplacement(Contact contact, int capacity, Instant now)
    {
        RemoveReplacement(contact.Id);
        if (capacity == 0)
            return;

        if (_replacementCount == capacity)
            RemoveAt(_replacements, ref _replacementCount, 0);

        Append(ref _replacements, ref _replacementCount, capacity, TableEntry.Fresh(contact, now));
    }

    /// <summary>
    /// Promotes the most recently seen newcomer from the sub-prefix (an eighth of the bucket's id range) with the fewest contacts, which
    /// keeps the bucket's contacts spread evenly.
    /// </summary>
    private Contact? Promote(in PeerId self, Instant now)
    {
        if (_replacementCount == 0)
            return null;

        Span<int> perSubPrefix = stackalloc int[KademliaSettings.SubPrefixes];
        CountSubPrefixes(self, Entries, perSubPrefix);
        var best = _replacementCount - 1;
        for (var i = best - 1; i >= 0; i--)
        {
            if (perSubPrefix[SubPrefixOf(self, _replacements[i])] < perSubPrefix[SubPrefixOf(self, _replacements[best])])
                best = i;
        }

        var promoted = _replacements[best];
        RemoveAt(_replacements, ref _replacementCount, best);
        InsertBySeen(promoted);
        TouchedAt = now;
        return promoted.Contact;
    }

    /// <summary>Inserts a promoted contact by the time it was last seen, because it may have waited in the cache for long.</summary>
    private void InsertBySeen(in TableEntry promoted)
    {
        var index = _count++;
        for (; index > 0 && _entries[index - 1].LastSeen > promoted.LastSeen; index--)
            _entries[index] = _entries[index - 1];

        _entries[index] = promoted;
    }

    internal static void CountSubPrefixes(in PeerId self, ReadOnlySpan<TableEntry> entries, Span<int> counts)
    {
        counts.Clear();
        foreach (ref readonly var entry in entries)
            counts[SubPrefixOf(self, entry)]++;
    }

    private static int SubPrefixOf(in PeerId self, in TableEntry entry) =>
        self.DistanceTo(entry.Contact.Id).SubPrefix(KademliaSettings.SubPrefixBits);

    private void RemoveReplacement(in PeerId id)
    {
        var index = IndexOf(_replacements, _replacementCount, id);
        if (index >= 0)
            RemoveAt(_replacements, ref _replacementCount, index);
    }

    private static int IndexOf(TableEntry[] entries, int count, in PeerId id)
    {
        for (var i = 0; i < count; i++)
        {
            if (entries[i].HasId(id))
                return i;
        }

        return -1;
    }

    private static void Append(ref TableEntry[] entries, ref int count, int capacity, in TableEntry entry)
    {
        if (count == entries.Length)
            Array.Resize(ref entries, Math.Min(capacity, Math.Max(4, 2 * count)));

        entries[count++] = entry;
    }

    private static void RemoveAt(TableEntry[] entries, ref int count, int index)
    {
        count--;
        Array.Copy(entries, index + 1, entries, index, count - index);
        entries[count] = default;
    }
}

/// <summary>The result of reporting a live contact to a routing table.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum SeenOutcome
{
    /// <summary>Ignored: the contact is the peer itself, or a leaf.</summary>
    Ignored = 0,

    /// <summary>Added to its bucket.</summary>
    Added,

    /// <summary>Moved to the end of its bucket as the most recently seen contact.</summary>
    Refreshed,

    /// <summary>Put into the replacement cache, because its bucket is full.</summary>
    Waiting,

    /// <summary>Refused, because the table has enough contacts of the same subnet or domain.</summary>
    Crowded,
}

/// <summary>What a failure changed in a routing table.</summary>
/// <param name="Evicted">The contact that was evicted, or null if it stays as a suspect.</param>
/// <param name="Promoted">The contact from the replacement cache that took its place, or null.</param>
internal readonly record struct FailedOutcome(Contact? Evicted, Contact? Promoted);
