namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// The remembered streams, indexed by id. It combines an array of records with an open-addressed hash table of positions,
/// because with a dictionary <c>simulate --peers 100000 --broadcasts 40</c> takes 24 % more memory. Streams that were silent
/// for the retention time are evicted when the array is full, and leave only their <see cref="Positions"/>.
/// </summary>
internal sealed class StreamTable(RepairSettings settings)
{
    private const int InitialSize = 4;
    private const int DoublingLimit = 64;

    private StreamRecord[] _records = [];

    // Positions of records plus 1, or 0 for a free slot. The table is at least 1.5 times as large as the array.
    private int[] _table = [];
    private CoarseTime _sweptAt;

    public int Count { get; private set; }

    /// <summary>Whether a new stream has to wait until a known one has been silent for long enough.</summary>
    public bool IsFull => Count >= settings.MaxStreams;

    /// <summary>
    /// The number of gaps (ranges of missing sequence numbers) over all streams. Callers that change a record must update it.
    /// </summary>
    public int Gaps { get; set; }

    /// <summary>
    /// The position of the peer's own stream, or -1. It is never removed, so a log that starts later can tell which of the
    /// peer's own messages were published before it.
    /// </summary>
    public int OwnPosition { get; set; } = -1;

    /// <summary>Null until a stream is evicted.</summary>
    public StreamPositions? Positions { get; private set; }

    public ref StreamRecord this[int position] => ref _records[position];

    /// <summary>Returns the position of a stream, or -1.</summary>
    public int Find(in StreamId id)
    {
        if (Count == 0)
            return -1;

        for (var slot = SlotOf(id); _table[slot] != 0; slot = Next(slot))
        {
            if (_records[_table[slot] - 1].Id == id)
                return _table[slot] - 1;
        }

        return -1;
    }

    /// <summary>Adds a stream that is not in the table. This invalidates all positions.</summary>
    /// <returns>The position of the stream, or -1 if the table is full.</returns>
    public int Add(in StreamId id, CoarseTime now)
    {
        if (Count == _records.Length && !TryEnsureCapacity(now))
            return -1;

        return Append(id);
    }

    /// <summary>Adds a stream to a full table.</summary>
    public void AddBeyondLimit(in StreamId id)
    {
        Array.Resize(ref _records, Count + 1);
        Append(id);
    }

    private int Append(in StreamId id)
    {
        _records[Count] = new StreamRecord(id) { Received = SequenceSet.UpTo(Positions?.Take(id) ?? 0) };
        AddToIndex(Count);
        return Count++;
    }

    /// <summary>Evicts idle streams, and grows the table if that frees too few records.</summary>
    private bool TryEnsureCapacity(CoarseTime now)
    {
        // Sweep a full table only once per step of the coarse clock.
        if (IsFull && now == _sweptAt)
            return false;

        _sweptAt = now;
        var kept = 0;
        for (var position = 0; position < Count; position++)
        {
            if (position == OwnPosition)
            {
                OwnPosition = kept++;
                _records[OwnPosition] = _records[position];
            }
            else if (now - _records[position].LastReceivedAt < settings.Retention)
                _records[kept++] = _records[position];
            else
                Evict(_records[position]);
        }

        var evicted = Count - kept;
        _records.AsSpan(kept, evicted).Clear();
        Count = kept;
        if (!IsFull && Count >= _records.Length - (_records.Length / 4))
            Grow();
        else if (evicted > 0)
            RebuildIndex();

        return !IsFull;
    }

    private void Evict(in StreamRecord record)
    {
        Gaps -= record.Received.GapCount;
        (Positions ??= new StreamPositions(settings.MaxStreams)).Add(record.Id, record.Received.Last);
    }

    private void Grow()
    {
        // Large tables grow by only half, because their records take much memory.
        var more = Count < DoublingLimit ? Count : Count / 2;
        var size = Math.Min(settings.MaxStreams, Math.Max(InitialSize, Count + more));
        Array.Resize(ref _records, size);
        var slots = 2 * InitialSize;
        while (slots < size + (size / 2))
            slots *= 2;

        if (slots != _table.Length)
            _table = new int[slots];

        RebuildIndex();
    }

    private void RebuildIndex()
    {
        Array.Clear(_table);
        for (var position = 0; position < Count; position++)
            AddToIndex(position);
    }

    private void AddToIndex(int position)
    {
        var slot = SlotOf(_records[position].Id);
        while (_table[slot] != 0)
            slot = Next(slot);

        _table[slot] = position + 1;
    }

    private int SlotOf(in StreamId id) => id.GetHashCode() & (_table.Length - 1);

    private int Next(int slot) => (slot + 1) & (_table.Length - 1);
}

/// <summary>The state of one stream. This is a mutable struct of 48 bytes: keep it in the array of a <see cref="StreamTable"/>.</summary>
internal struct StreamRecord
{
    /// <summary>The sequence numbers received.</summary>
    public SequenceSet Received;

    private readonly StreamId _id;

    // The creation time of the newest message (see Coarse) in the upper 31 bits, and CarriesChunks in the lowest bit.
    private int _newestCreated;

    public StreamRecord(StreamId id) => _id = id;

    public readonly StreamId Id => _id;

    /// <summary>Whether the stream carries chunks. The flag has no field of its own, which keeps the record small.</summary>
    public readonly bool CarriesChunks => (_newestCreated & 1) != 0;

    /// <summary>The time at which the last new message arrived.</summary>
    public CoarseTime LastReceivedAt { get; private set; }

    /// <summary>
    /// Checks whether a message is new, and records it if it is. A message is too old if its number is at or below
    /// <see cref="SequenceSet.Floor"/>. It is also too old if its origin created it more than <paramref name="maxLateness"/> before the
    /// newest message. The origin's clock is used only for messages below the highest number received.
    /// </summary>
    public MemoryVerdict Admit(EnvelopeBody body, CoarseTime now, TimeSpan maxLateness)
    {
        var sequence = body.Sequence;
        var created = (Coarse(body.CreatedMicros) << 1) | (body.Chunk is null ? 0 : 1);
        if (Received.Contains(sequence))
            return MemoryVerdict.Known;
        if (sequence <= Received.Floor)
            return MemoryVerdict.TooOld;
        if (sequence < Received.Last && Micros(_newestCreated) - Micros(created) > maxLateness.TotalMicroseconds)
            return MemoryVerdict.TooOld;

        _newestCreated = Received.Last == 0 ? created : Math.Max(_newestCreated, created);
        Received.Add(sequence);
        LastReceivedAt = now;
        return MemoryVerdict.New;
    }

    // Steps of 1.05 s in 31 bits cover 35 years in either direction. Later and earlier times are clamped.
    private static int Coarse(long micros) => (int)Math.Clamp(micros >> 20, int.MinValue >> 1, int.MaxValue >> 1);

    private static double Micros(int coarse) => (double)(coarse >> 1) * (1 << 20);
}

/// <summary>An <see cref="Instant"/> in four bytes, in steps of 65.536 ms. It wraps around after nine years.</summary>
/// <param name="Steps">The number of steps since <see cref="Instant.Zero"/>.</param>
internal readonly record struct CoarseTime(uint Steps)
{
    private const int StepBits = 16;

    public static CoarseTime Of(Instant instant) => new((uint)(instant.Micros >> StepBits));

    /// <summary>Returns the time that has certainly passed from <paramref name="right"/> to <paramref name="left"/>.</summary>
    public static TimeSpan operator -(CoarseTime left, CoarseTime right)
    {
        var steps = left.Steps - right.Steps;
        return steps == 0 ? TimeSpan.Zero : TimeSpan.FromMicroseconds((steps - 1L) << StepBits);
    }
}
