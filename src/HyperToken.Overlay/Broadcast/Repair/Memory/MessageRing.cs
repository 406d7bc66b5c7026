using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// The messages kept for repair (the "window"), in order of arrival and indexed by id. It combines a ring buffer with an open-addressed
/// hash table of positions. With a dictionary instead, <c>simulate --peers 100000 --broadcasts 40</c> takes 10 % more memory.
/// </summary>
internal sealed class MessageRing
{
    private const int InitialSize = 4;

    // An empty ring of up to this size is kept for reuse.
    private const int KeptSize = 64;

    private RingEntry[] _ring = [];

    // Positions in the ring plus 1, or 0 for a free slot. The table is twice as large as the ring.
    private int[] _table = [];
    private int _oldest;

    public int Count { get; private set; }

    /// <summary>The number of messages removed so far. Adding it to an index gives a number that stays valid after removals.</summary>
    public long RemovedCount { get; private set; }

    /// <summary>Returns a message by its index, where 0 is the oldest.</summary>
    public HeldMessage this[int index] => EntryAt(index).Message;

    public ref readonly RingEntry EntryAt(int index) => ref _ring[(_oldest + index) & (_ring.Length - 1)];

    public HeldMessage? Find(in MessageId id)
    {
        if (Count == 0)
            return null;

        var hash = id.GetHashCode();
        for (var slot = SlotOf(hash); _table[slot] != 0; slot = Next(slot))
        {
            ref readonly var entry = ref _ring[_table[slot] - 1];
            if (entry.IdHashCode == hash && entry.Id == id)
                return entry.Message;
        }

        return null;
    }

    /// <summary>Adds a message that is not in the window.</summary>
    public void Add(HeldMessage message)
    {
        if (Count == _ring.Length)
            Resize(Math.Max(InitialSize, 2 * Count));

        var position = (_oldest + Count) & (_ring.Length - 1);
        _ring[position] = new RingEntry(message);
        Count++;
        AddToIndex(position);
    }

    public HeldMessage RemoveOldest()
    {
        var message = this[0];
        RemoveFromIndex(_oldest);
        _ring[_oldest] = default;
        _oldest = (_oldest + 1) & (_ring.Length - 1);
        Count--;
        RemovedCount++;
        if (Count == 0 && _ring.Length > KeptSize)
        {
            _ring = [];
            _table = [];
            _oldest = 0;
        }

        return message;
    }

    /// <summary>Returns the index of the first message that arrived at or after a time, or the count if there is none.</summary>
    public int FirstIndexSince(Instant time)
    {
        var low = 0;
        var high = Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (EntryAt(middle).ReceivedAt < time)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }

    private void Resize(int size)
    {
        var ring = new RingEntry[size];
        for (var i = 0; i < Count; i++)
            ring[i] = _ring[(_oldest + i) & (_ring.Length - 1)];

        _ring = ring;
        _table = new int[2 * size];
        _oldest = 0;
        for (var position = 0; position < Count; position++)
            AddToIndex(position);
    }

    private void AddToIndex(int position)
    {
        var slot = SlotOf(_ring[position].IdHashCode);
        while (_table[slot] != 0)
            slot = Next(slot);

        _table[slot] = position + 1;
    }

    private void RemoveFromIndex(int position)
    {
        var hole = SlotOf(_ring[position].IdHashCode);
        while (_table[hole] != position + 1)
            hole = Next(hole);

        // Move later entries into the hole if a search would otherwise stop there before it finds them.
        for (var slot = Next(hole); _table[slot] != 0; slot = Next(slot))
        {
            if (Distance(SlotOf(_ring[_table[slot] - 1].IdHashCode), slot) < Distance(hole, slot))
                continue;

            _table[hole] = _table[slot];
            hole = slot;
        }

        _table[hole] = 0;
    }

    private int SlotOf(int hash) => hash & (_table.Length - 1);

    private int Next(int slot) => (slot + 1) & (_table.Length - 1);

    private int Distance(int from, int to) => (to - from) & (_table.Length - 1);
}

/// <summary>One cursor for each neighbour that is receiving a digest of the whole window, or has recently received one.</summary>
internal sealed class FullDigestCursors
{
    /// <summary>
    /// The maximum number of cursors: enough for all leaves that may switch to one supernode at once. Beyond it, the oldest cursor is
    /// evicted.
    /// </summary>
    private const int MaxCursors = 512;

    private readonly OrderedDictionary<PeerId, FullDigestCursor> _cursors = [];

    public FullDigestCursor? Find(in PeerId id) => _cursors.GetValueOrDefault(id);

    /// <summary>Starts at the beginning of the window for a contact.</summary>
    public FullDigestCursor Begin(Contact contact, Instant now)
    {
        _cursors.Remove(contact.Id);
        if (_cursors.Count == MaxCursors)
            _cursors.RemoveAt(0);

        var cursor = new FullDigestCursor(contact, now);
        _cursors.Add(contact.Id, cursor);
        return cursor;
    }
}

/// <summary>How much of the window the digests for one neighbour have covered.</summary>
internal sealed class FullDigestCursor
{
    public FullDigestCursor(Contact contact, Instant now)
    {
        Contact = contact;
        StartedAt = now;
    }

    public Contact Contact { get; }

    public Instant StartedAt { get; }

    public Instant LastPartAt { get; set; }

    /// <summary>The number of messages covered, counted from the first message that was ever in the window.</summary>
    public long Listed { get; set; }

    /// <summary>Whether the digests have covered the whole window.</summary>
    public bool IsDone { get; set; }
}
