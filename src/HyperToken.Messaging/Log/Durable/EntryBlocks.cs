using System.IO.Compression;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Holds the bytes of entries in blocks, and compresses all but the latest few. Most entries are never read again, and as arrays of their
/// own they would cost twice their size, because the garbage collector lets as many dead ones pile up as there are live ones.
/// </summary>
internal sealed class EntryBlocks
{
    private const int BlockBytes = 64 << 10, MaxEntryBytes = BlockBytes / 2, MaxOpenBlocks = 48;

    private readonly Dictionary<LogEntry, (Block Block, int Start, int Length)> _places = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<Block> _sparse = [];

    /// <summary>The full blocks that are not only compressed. The oldest gives its buffer to the next.</summary>
    private readonly Queue<Block> _open = [];
    private Block? _current;
    private byte[]? _scratch;

    /// <summary>Stores an entry's bytes, and returns the entry that stands for them. A long one stays as it is.</summary>
    public LogEntry Add(LogEntry entry)
    {
        if (entry.Bytes.Length > MaxEntryBytes)
            return entry;

        var stored = entry with { Bytes = default };
        Place(stored, entry.Bytes.Span);
        return stored;
    }

    /// <summary>Returns an entry with a copy of its bytes.</summary>
    public LogEntry Read(LogEntry stored) => _places.TryGetValue(stored, out var place)
        ? stored with { Bytes = Open(place.Block).AsSpan(place.Start, place.Length).ToArray() }
        : stored;

    public int LengthOf(LogEntry stored) => _places.TryGetValue(stored, out var place) ? place.Length : stored.Bytes.Length;

    public void Remove(LogEntry stored)
    {
        if (!_places.Remove(stored, out var place))
            return;

        place.Block.Live -= place.Length;
        if (place.Block != _current && place.Block.IsSparse)
            _sparse.Add(place.Block);
    }

    /// <summary>Empties the blocks of which little is left, so that a few waiting messages cannot hold many.</summary>
    public void Compact()
    {
        while (_sparse.Count > 0 && _sparse.First() is var block)
        {
            _sparse.Remove(block);
            foreach (var stored in block.Entries.Where(_places.ContainsKey))
                Place(stored, Read(stored).Bytes.Span);

            block.Live = 0;
        }
    }

    private void Place(LogEntry stored, ReadOnlySpan<byte> bytes)
    {
        if (_current is { } full && full.Written + bytes.Length > BlockBytes)
        {
            _open.Enqueue(full);
            _current = null;
            if (full.IsSparse)
                _sparse.Add(full);
        }

        _current ??= new Block { Buffer = TakeBuffer() };
        bytes.CopyTo(_current.Buffer.AsSpan(_current.Written));
        _places[stored] = (_current, _current.Written, bytes.Length);
        _current.Entries.Add(stored);
        _current.Written += bytes.Length;
        _current.Live += bytes.Length;
    }

    private byte[] Open(Block block)
    {
        if (block.Buffer is not null)
            return block.Buffer;

        block.Buffer = TakeBuffer();
        _open.Enqueue(block);
        return BrotliDecoder.TryDecompress(block.Compressed, block.Buffer, out _)
            ? block.Buffer
            : throw new InvalidOperationException("A block does not fit its buffer.");
    }

    private byte[] TakeBuffer()
    {
        if (_open.Count < MaxOpenBlocks)
            return GC.AllocateUninitializedArray<byte>(BlockBytes);

        var oldest = _open.Dequeue();
        var buffer = oldest.Buffer!;
        if (oldest is { Compressed: null, Live: > 0 })
            oldest.Compressed = Compress(buffer.AsSpan(0, oldest.Written));

        oldest.Buffer = null;
        return buffer;
    }

    private byte[] Compress(ReadOnlySpan<byte> bytes)
    {
        _scratch ??= new byte[BrotliEncoder.GetMaxCompressedLength(BlockBytes)];

        // Quality 1 saves a third of the space, but takes three times as long, much of it for the tables that each call allocates.
        return BrotliEncoder.TryCompress(bytes, _scratch, out var length, quality: 0, window: 16)
            ? _scratch[..length]
            : throw new InvalidOperationException("A block does not fit its buffer.");
    }

    private sealed class Block
    {
        public byte[]? Buffer { get; set; }

        public byte[]? Compressed { get; set; }

        public List<LogEntry> Entries { get; } = [];

        public int Written { get; set; }

        public int Live { get; set; }

        public bool IsSparse => Live < Written / 2;
    }
}
