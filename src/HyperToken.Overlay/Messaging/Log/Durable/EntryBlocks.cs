using System.Runtime.InteropServices;

namespace HyperToken.Overlay.Log;

/// <summary>
/// Holds the bytes of entries in blocks that it uses again. Arrays of their own would live just long enough to reach the oldest generation,
/// where the garbage collector lets as many dead ones pile up as there are live ones.
/// </summary>
internal sealed class EntryBlocks
{
    private const int BlockBytes = 256 << 10, MaxEntryBytes = BlockBytes / 4;

    private readonly Dictionary<byte[], Block> _blocks = [];
    private readonly HashSet<Block> _sparse = [];
    private readonly Stack<byte[]> _free = [];
    private Block? _current;

    public long Bytes => (long)(_blocks.Count + _free.Count) * BlockBytes;

    /// <summary>Returns the entry with its bytes in a block, unless it is long. Only <see cref="CopyOut"/> may pass it on.</summary>
    public LogEntry CopyIn(LogEntry entry)
    {
        var length = entry.Bytes.Length;
        if (length > MaxEntryBytes)
            return entry;
        if (_current is null || _current.Written + length > BlockBytes)
            _current = NextBlock();

        var place = _current.Array.AsMemory(_current.Written, length);
        entry.Bytes.CopyTo(place);
        (_current.Written, _current.Live) = (_current.Written + length, _current.Live + length);
        var stored = entry with { Bytes = place };
        _current.Entries.Add(stored);
        return stored;
    }

    public static LogEntry CopyOut(LogEntry stored) =>
        stored.Bytes.Length > MaxEntryBytes ? stored : stored with { Bytes = stored.Bytes.ToArray() };

    public void Remove(LogEntry stored)
    {
        if (MemoryMarshal.TryGetArray(stored.Bytes, out var place) && _blocks.TryGetValue(place.Array!, out var block))
        {
            block.Live -= place.Count;
            if (block != _current)
                CheckSparse(block);
        }
    }

    /// <summary>Frees the blocks that are at least half empty, so that a few waiting messages cannot hold many.</summary>
    /// <param name="move">Gets each entry that such a block has held, and has to copy it in again if it is still stored.</param>
    public void Compact(Action<LogEntry> move)
    {
        while (_sparse.Count > 0 && _sparse.First() is var block)
        {
            _sparse.Remove(block);
            _blocks.Remove(block.Array);
            if (block.Live > 0)
                block.Entries.ForEach(move);

            _free.Push(block.Array);
        }

        while (_free.Count > _blocks.Count)
            _free.Pop();
    }

    private Block NextBlock()
    {
        if (_current is not null)
            CheckSparse(_current);

        var array = _free.TryPop(out var free) ? free : GC.AllocateUninitializedArray<byte>(BlockBytes);
        return _blocks[array] = new Block(array);
    }

    private void CheckSparse(Block block)
    {
        if (block.Live < BlockBytes / 2)
            _sparse.Add(block);
    }

    private sealed class Block(byte[] array)
    {
        public byte[] Array => array;

        public List<LogEntry> Entries { get; } = [];

        public int Written { get; set; }

        public int Live { get; set; }
    }
}
