namespace HyperToken.Overlay.Broadcast.Chunks;

/// <summary>
/// Says which part of a large message a broadcast carries. Each chunk is a broadcast with a tree of its own, so all peers
/// upload about as much as they download. With a single tree, a few peers would send the whole message many times, and all
/// others would wait for them.
/// </summary>
/// <param name="MessageSequence">The number of the large message in its origin's stream.</param>
/// <param name="Index">The position of the chunk, from 0. Parity chunks follow after the last position.</param>
/// <param name="Count">The number of chunks without parity chunks, at least 2.</param>
/// <param name="MessageLength">The length of the large message's payload in bytes.</param>
/// <param name="MerkleRoot">The root of the <see cref="HashTree"/> over the payload. It is the same in all chunks.</param>
/// <param name="MerklePath">
/// The hashes that connect this chunk with the root. A parity chunk is not in the tree, and has its own hash here.
/// </param>
internal sealed record Chunk(
    ulong MessageSequence, int Index, int Count, int MessageLength, ReadOnlyMemory<byte> MerkleRoot, ReadOnlyMemory<byte> MerklePath)
{
    /// <summary>
    /// The maximum length of an ordinary chunk in bytes. Longer chunks spend more time at every hop, and the headers of shorter ones take
    /// more of the bandwidth.
    /// </summary>
    public const int MaxBytes = 16 << 10;

    /// <summary>
    /// The maximum length on the fast lines of a cluster; see <see cref="ChunkLayout"/>. With its headers, such a chunk fits into the
    /// smallest frame that a peer can be set to, and stays off the large object heap.
    /// </summary>
    public const int MaxWideBytes = 60 << 10;

    /// <summary>
    /// The minimum length of all chunks but the last. A receiver allocates a slot for each chunk, so many tiny chunks would cost the
    /// receiver more than the sender.
    /// </summary>
    public const int MinBytes = 1 << 10;

    /// <summary>Whether this is a <see cref="ParityChunks">parity chunk</see>.</summary>
    public bool IsParity => Index >= Count;

    /// <summary>The position of the chunk in the payload.</summary>
    public int Offset => Index * ChunkSize;

    /// <summary>The length of every chunk but the last, which may be shorter.</summary>
    public int ChunkSize => DivideUp(MessageLength, Count);

    /// <summary>Splits a large message into chunks.</summary>
    /// <param name="whole">The message.</param>
    /// <param name="firstSequence">The number of the first chunk in the origin's stream of chunks.</param>
    /// <param name="maxBytes">The maximum length of a chunk.</param>
    public static EnvelopeBody[] Split(EnvelopeBody whole, ulong firstSequence, int maxBytes = MaxBytes)
    {
        var chunkSize = DivideUp(whole.Payload.Length, DivideUp(whole.Payload.Length, maxBytes));
        return Split(whole, firstSequence, chunkSize, new HashTree(whole.Payload.Span, chunkSize));
    }

    /// <summary>Splits a message whose tree is known.</summary>
    public static EnvelopeBody[] Split(EnvelopeBody whole, ulong firstSequence, int chunkSize, HashTree tree)
    {
        var length = whole.Payload.Length;
        var chunks = new EnvelopeBody[DivideUp(length, chunkSize)];
        for (var i = 0; i < chunks.Length; i++)
        {
            chunks[i] = whole with
            {
                Incarnation = PairedIncarnation(whole.Incarnation),
                Sequence = firstSequence + (ulong)i,
                Payload = whole.Payload.Slice(i * chunkSize, Math.Min(chunkSize, length - (i * chunkSize))),
                Chunk = new Chunk(whole.Sequence, i, chunks.Length, length, tree.Root, tree.PathOf(i)),
            };
        }

        return chunks;
    }

    /// <summary>
    /// Converts between the incarnation (the number that identifies a stream at its origin) of messages and that of their chunks, in either
    /// direction. Chunks are a stream of their own, so that a gap in the origin's messages always means a missing message.
    /// </summary>
    public static ulong PairedIncarnation(ulong incarnation) => ~incarnation;

    /// <summary>Returns the message that a chunk belongs to, with this payload.</summary>
    internal static EnvelopeBody WholeOf(EnvelopeBody chunk, ReadOnlyMemory<byte> payload) => chunk with
    {
        Incarnation = PairedIncarnation(chunk.Incarnation),
        Sequence = chunk.Chunk!.MessageSequence,
        Payload = payload,
        Chunk = null,
        Proof = null,
    };

    /// <summary>Whether the chunk's fields are consistent, and the bytes match its length and hashes.</summary>
    public bool Matches(ReadOnlySpan<byte> bytes) => Fits(bytes.Length) && (IsParity
        ? HashTree.VerifyPath(bytes, index: 0, count: 1, path: [], root: MerklePath.Span)
        : HashTree.VerifyPath(bytes, Index, Count, MerklePath.Span, MerkleRoot.Span));

    /// <summary>Whether the chunk's fields are consistent with each other, and with the length of its bytes.</summary>
    public bool Fits(int length) =>
        Count > 1
        && ChunkSize >= MinBytes
        && Index >= 0
        && MerkleRoot.Length == HashTree.HashBytes
        && (long)(Count - 1) * ChunkSize < MessageLength
        && (IsParity
            ? Index < Count + ParityChunks.CountFor(Count) && length == ChunkSize
            : length == Math.Min(ChunkSize, MessageLength - Offset));

    /// <summary>Whether both are chunks of the same large message.</summary>
    public bool IsOfSameMessage(Chunk other) =>
        MessageSequence == other.MessageSequence
        && Count == other.Count
        && MessageLength == other.MessageLength
        && MerkleRoot.Span.SequenceEqual(other.MerkleRoot.Span);

    private static int DivideUp(int length, int parts) => (int)(((long)length + parts - 1) / parts);
}
