using System.Runtime.InteropServices;

namespace HyperToken.Overlay.Broadcast.Chunks;

/// <summary>
/// Forward error correction: additional chunks from which a peer recovers lost chunks of a large message without waiting for a
/// retransmission. Each parity chunk is the XOR of a group of evenly spaced chunks, so it can replace any one of them.
/// </summary>
internal static class ParityChunks
{
    /// <summary>The minimum number of chunks that one parity chunk covers. Parity therefore adds at most 2 % to the traffic.</summary>
    private const int MinGroupSize = 50;

    /// <summary>Returns the number of parity chunks for a number of data chunks.</summary>
    public static int CountFor(int chunks) => chunks / MinGroupSize;

    /// <summary>Computes the parity chunks of a message.</summary>
    /// <param name="chunks">All of its chunks.</param>
    public static EnvelopeBody[] Of(EnvelopeBody[] chunks)
    {
        var header = chunks[0].Chunk!;
        var parities = new EnvelopeBody[CountFor(chunks.Length)];
        for (var group = 0; group < parities.Length; group++)
        {
            var parity = new byte[header.ChunkSize];
            for (var i = group; i < chunks.Length; i += parities.Length)
                XorInto(chunks[i].Payload.Span, parity);

            parities[group] = chunks[0] with
            {
                Sequence = chunks[^1].Sequence + 1 + (ulong)group,
                Payload = parity,
                Chunk = header with { Index = chunks.Length + group, MerklePath = new HashTree(parity, parity.Length).Root },
            };
        }

        return parities;
    }

    /// <summary>Recovers the missing chunks of a message, if at most one chunk of each parity group is missing.</summary>
    /// <param name="chunks">The data chunks by index, followed by the parity chunks. Missing chunks are empty.</param>
    /// <param name="count">The number of chunks without parity chunks.</param>
    /// <param name="length">The length of the message.</param>
    /// <returns>The message, which the caller has to check, or null if too much is missing.</returns>
    public static byte[]? TryRecover(ReadOnlySpan<ReadOnlyMemory<byte>> chunks, int count, int length)
    {
        var groups = chunks.Length - count;
        for (var i = 0; i < count; i++)
        {
            if (chunks[i].IsEmpty
                && (groups == 0 || chunks[count + (i % groups)].IsEmpty || IsLaterInGroupMissing(chunks[..count], i, groups)))
                return null;
        }

        var whole = GC.AllocateUninitializedArray<byte>(length);
        var chunkSize = (length + count - 1) / count;
        for (var i = 0; i < count; i++)
        {
            var destination = whole.AsSpan(i * chunkSize, Math.Min(chunkSize, length - (i * chunkSize)));
            if (chunks[i].IsEmpty)
                RecoverChunk(chunks, count, i, destination);
            else
                chunks[i].Span.CopyTo(destination);
        }

        return whole;
    }

    private static bool IsLaterInGroupMissing(ReadOnlySpan<ReadOnlyMemory<byte>> chunks, int missing, int groups)
    {
        for (var i = missing + groups; i < chunks.Length; i += groups)
        {
            if (chunks[i].IsEmpty)
                return true;
        }

        return false;
    }

    private static void RecoverChunk(ReadOnlySpan<ReadOnlyMemory<byte>> chunks, int count, int missing, Span<byte> result)
    {
        var groups = chunks.Length - count;
        var group = missing % groups;
        chunks[count + group].Span[..result.Length].CopyTo(result);
        for (var i = group; i < count; i += groups)
            XorInto(chunks[i].Span, result);
    }

    /// <summary>XORs a chunk into a parity buffer, which adds or removes the chunk. Either span may be the shorter one.</summary>
    private static void XorInto(ReadOnlySpan<byte> chunk, Span<byte> parity)
    {
        var length = Math.Min(chunk.Length, parity.Length);
        var words = MemoryMarshal.Cast<byte, ulong>(chunk[..length]);
        var sums = MemoryMarshal.Cast<byte, ulong>(parity[..length]);
        for (var i = 0; i < words.Length; i++)
            sums[i] ^= words[i];
        for (var i = words.Length * sizeof(ulong); i < length; i++)
            parity[i] ^= chunk[i];
    }
}
