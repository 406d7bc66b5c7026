using System.Runtime.InteropServices;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Chunks;

/// <summary>A large message of which some chunks have arrived.</summary>
internal sealed class PartialMessage
{
    private readonly EnvelopeBody _first;

    // The data chunks by index, followed by the parity chunks.
    private readonly ReadOnlyMemory<byte>[] _chunks;
    private readonly Chunk?[] _headers;

    /// <param name="first">The first chunk that has arrived.</param>
    /// <param name="now">The current time.</param>
    public PartialMessage(EnvelopeBody first, Instant now)
    {
        _first = first;
        FirstArrivalAt = now;
        _chunks = new ReadOnlyMemory<byte>[Header.Count + ParityChunks.CountFor(Header.Count)];
        _headers = new Chunk?[_chunks.Length];
        Missing = Header.Count;
    }

    /// <summary>The length of the whole message.</summary>
    public int Length => Header.MessageLength;

    public Identity.PeerId Origin => _first.Origin;

    /// <summary>The incarnation of the chunks.</summary>
    public ulong Incarnation => _first.Incarnation;

    /// <summary>The stream of the chunks.</summary>
    public StreamId Stream => StreamId.Of(_first.Origin, _first.Incarnation);

    /// <summary>The number of the last data chunk in that stream.</summary>
    public ulong LastSequence => FirstSequence + (ulong)Header.Count - 1;

    /// <summary>The number of missing chunks.</summary>
    public int Missing { get; private set; }

    /// <summary>Whether at least half of the chunks have arrived.</summary>
    public bool IsHalfComplete => 2 * Missing <= Header.Count;

    /// <summary>Whether the message's end has arrived, and all missing chunks precede those that have arrived.</summary>
    public bool LacksOnlyBeginning => Missing < Header.Count && _chunks.Take(Missing).All(chunk => chunk.IsEmpty);

    public Instant FirstArrivalAt { get; }

    public Instant LastArrivalAt { get; private set; }

    /// <summary>The time at which a chunk last arrived along its broadcast tree, or zero if all chunks came by repair.</summary>
    public Instant LastTreeArrivalAt { get; private set; }

    /// <summary>The average time between two chunks.</summary>
    public TimeSpan MeanInterval => (LastArrivalAt - FirstArrivalAt) / Math.Max(1, Header.Count - Missing);

    /// <summary>The time at which to request the missing chunks.</summary>
    public Instant RequestAt { get; set; } = Instant.Never;

    /// <summary>Whether missing chunks have been requested.</summary>
    public bool HasRequested { get; set; }

    /// <summary>The header of the first chunk that arrived.</summary>
    public Chunk Header => _first.Chunk!;

    /// <summary>Whether a chunk belongs to this message, and not to another one that claims the same number.</summary>
    public bool Includes(EnvelopeBody chunk) =>
        chunk.Chunk!.IsOfSameMessage(Header) && chunk.Sequence - (ulong)chunk.Chunk.Index == FirstSequence;

    /// <summary>Whether a sequence number belongs to one of this message's data chunks.</summary>
    public bool CoversSequence(in StreamId stream, ulong sequence) =>
        sequence >= FirstSequence && sequence <= LastSequence && stream == Stream;

    public void Add(EnvelopeBody chunk, Instant now, bool isRepair = false)
    {
        ref var slot = ref _chunks[chunk.Chunk!.Index];
        if (slot.IsEmpty && !chunk.Chunk.IsParity)
            Missing--;

        slot = chunk.Payload;
        _headers[chunk.Chunk.Index] = chunk.Chunk;
        LastArrivalAt = now;
        LastTreeArrivalAt = isRepair ? LastTreeArrivalAt : now;
    }

    /// <summary>Returns the whole message. All chunks must have arrived.</summary>
    public EnvelopeBody Reassemble() => Chunk.WholeOf(_first, Join());

    /// <summary>
    /// Recovers the missing chunks from parity chunks. If the result does not match the Merkle root, a parity chunk is forged:
    /// all parity chunks are then dropped, and a rejection is counted.
    /// </summary>
    /// <returns>The chunks that were missing, or none if too few parity chunks have arrived or one is forged.</returns>
    public EnvelopeBody[] RecoverFromParity(PeerCounters counters)
    {
        if (Missing == 0
            || Missing > _chunks.Length - Header.Count
            || ParityChunks.TryRecover(_chunks, Header.Count, Length) is not { } payload)
            return [];

        var chunks = Chunk.Split(Chunk.WholeOf(_first, payload), FirstSequence, Header.ChunkSize, TreeOf(payload));
        if (!chunks[0].Chunk!.IsOfSameMessage(Header))
        {
            _chunks.AsSpan(Header.Count).Clear();
            counters.Refused++;
            return [];
        }

        var missing = Array.FindAll(chunks, chunk => _chunks[chunk.Chunk!.Index].IsEmpty);
        for (var i = 0; i < missing.Length; i++)
            missing[i] = missing[i] with { Proof = _first.Proof };

        for (var i = 0; i < chunks.Length; i++)
            _chunks[i] = chunks[i].Payload;

        Missing = 0;
        return missing;
    }

    /// <summary>Lists the missing chunks.</summary>
    public StreamRanges ListMissing()
    {
        var ranges = new List<SequenceRange>();
        var room = Math.Max(1, MessageFetcher.BatchBytes / Math.Max(Chunk.MaxBytes, Header.ChunkSize));
        for (var i = 0; i < Header.Count && room > 0; i++)
        {
            var sequence = FirstSequence + (ulong)i;
            if (!_chunks[i].IsEmpty)
                continue;

            room--;
            if (ranges.Count > 0 && ranges[^1].Last + 1 == sequence)
                ranges[^1] = ranges[^1] with { Last = sequence };
            else
                ranges.Add(new SequenceRange(sequence, sequence));
        }

        return new StreamRanges(Stream, AgeMillis: 0, ranges);
    }

    private ulong FirstSequence => _first.Sequence - (ulong)Header.Index;

    /// <summary>Avoids hashing the whole payload again: the path of a chunk that has arrived begins with the hash of its sibling.</summary>
    private HashTree TreeOf(ReadOnlySpan<byte> payload)
    {
        var leaves = new byte[Header.Count * HashTree.HashBytes];
        for (var i = 0; i < Header.Count; i++)
        {
            var leaf = leaves.AsSpan(i * HashTree.HashBytes, HashTree.HashBytes);
            var sibling = (i ^ 1) < Header.Count ? _headers[i ^ 1] : null;
            var offset = i * Header.ChunkSize;
            if (!_chunks[i].IsEmpty && sibling is { MerklePath: { Length: >= HashTree.HashBytes } path })
                path.Span[..HashTree.HashBytes].CopyTo(leaf);
            else
                HashTree.HashLeaf(payload.Slice(offset, Math.Min(Header.ChunkSize, Length - offset)), leaf);
        }

        return new HashTree(leaves);
    }

    /// <summary>Copies the chunks into one array, unless they are already contiguous, as they are between peers of one process.</summary>
    private ReadOnlyMemory<byte> Join()
    {
        if (MemoryMarshal.TryGetArray(_chunks[0], out var start) && AreAdjacent(start))
            return start.Array.AsMemory(start.Offset, Length);

        var whole = GC.AllocateUninitializedArray<byte>(Length);
        var at = 0;
        foreach (var chunk in _chunks.AsSpan(0, Header.Count))
        {
            chunk.CopyTo(whole.AsMemory(at));
            at += chunk.Length;
        }

        return whole;
    }

    private bool AreAdjacent(ArraySegment<byte> start)
    {
        var end = start.Offset;
        foreach (var chunk in _chunks.AsSpan(0, Header.Count))
        {
            if (!MemoryMarshal.TryGetArray(chunk, out var next) || next.Array != start.Array || next.Offset != end)
                return false;

            end += next.Count;
        }

        return true;
    }
}
