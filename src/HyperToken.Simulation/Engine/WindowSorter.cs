namespace HyperToken.Simulation.Engine;

/// <summary>
/// Sorts the events of a window (one time step of the <c>EventLoop</c>) by receiver, then by time, sender and sequence number.
/// Handling all events of one peer together keeps it in the CPU cache. Receivers cannot influence each other within a window.
/// </summary>
internal sealed class WindowSorter
{
    private const int TimeBits = 32;
    private readonly List<EventChunk> _chunks = [];
    private ulong[] _keys = [];

    // For each key, where its event is stored: the chunk's index * EventChunk.MaxCapacity + the index within that chunk.
    private int[] _addresses = [];

    /// <summary>The window's events, to be filled before <see cref="Sort"/>.</summary>
    public List<EventChunk> Chunks => _chunks;

    /// <summary>The number of events in the window.</summary>
    public int Count { get; private set; }

    /// <summary>Returns the event at a position in sorted order.</summary>
    public ref readonly SimulatedEvent this[int position] => ref At(_addresses[position]);

    /// <summary>Sorts the events.</summary>
    /// <param name="start">The first microsecond of the window.</param>
    public void Sort(long start)
    {
        Count = 0;
        foreach (var chunk in _chunks)
            Count += chunk.Count;

        if (_keys.Length < Count)
        {
            var size = Math.Max(1024, Count + (Count / 2));
            _keys = new ulong[size];
            _addresses = new int[size];
        }

        var position = 0;
        for (var c = 0; c < _chunks.Count; c++)
        {
            var chunk = _chunks[c];
            for (var i = 0; i < chunk.Count; i++, position++)
            {
                ref readonly var item = ref chunk[i];
                _keys[position] = ((ulong)(uint)item.Receiver << TimeBits) | (uint)(item.Time.Micros - start);
                _addresses[position] = (c * EventChunk.MaxCapacity) + i;
            }
        }

        _keys.AsSpan(0, Count).Sort(_addresses.AsSpan(0, Count));
        SortTies();
    }

    /// <summary>Returns the chunks to the pool.</summary>
    public void Release(ChunkPool pool)
    {
        foreach (var chunk in _chunks)
            pool.Return(chunk);

        _chunks.Clear();
        Count = 0;
    }

    private ref readonly SimulatedEvent At(int address) =>
        ref _chunks[address / EventChunk.MaxCapacity][address % EventChunk.MaxCapacity];

    private void SortTies()
    {
        for (var first = 0; first < Count; first++)
        {
            var next = first + 1;
            while (next < Count && _keys[next] == _keys[first])
                next++;

            if (next - first > 1)
                _addresses.AsSpan(first, next - first).Sort(BySenderAndSequence);

            first = next - 1;
        }
    }

    private int BySenderAndSequence(int left, int right)
    {
        ref readonly var a = ref At(left);
        ref readonly var b = ref At(right);
        return a.Sender != b.Sender ? a.Sender.CompareTo(b.Sender) : a.Sequence.CompareTo(b.Sequence);
    }
}
