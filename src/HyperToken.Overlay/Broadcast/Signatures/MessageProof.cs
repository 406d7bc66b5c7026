using System.Buffers.Binary;
using System.Text;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Broadcast.Signatures;

/// <summary>
/// Proves that a message was written by its origin. The origin may sign many messages at once: it signs the root of a
/// <see cref="HashTree"/> over them, and each message says how it is connected with the root.
/// </summary>
/// <param name="Point">The origin's public key, as the coordinates of its elliptic-curve point.</param>
/// <param name="Signature">The signature over the root.</param>
/// <param name="Index">The position of the message in the tree.</param>
/// <param name="Count">The number of messages in the tree.</param>
/// <param name="Path">The hashes that connect the message with the root. Empty if it was signed alone.</param>
internal sealed record MessageProof(
    ReadOnlyMemory<byte> Point, ReadOnlyMemory<byte> Signature, int Index = 0, int Count = 1, ReadOnlyMemory<byte> Path = default)
{
    /// <summary>The maximum number of messages that one signature covers.</summary>
    public const int MaxCount = 64;

    // Offsets in the result of SharedChunkFields, which begins with the 28 bytes of ChunksDomain.
    private const int OriginAt = 28;
    private const int IncarnationAt = OriginAt + PeerId.Size;
    private const int FirstAt = IncarnationAt + 8;
    private const int MessageSequenceAt = FirstAt + 8;
    private const int CreatedAt = MessageSequenceAt + 8;
    private const int CountAt = CreatedAt + 8;
    private const int MessageLengthAt = CountAt + 4;
    private const int MerkleRootAt = MessageLengthAt + 4;
    private const int TargetAt = MerkleRootAt + HashTree.HashBytes;
    private const int TypeLengthAt = TargetAt + PeerId.Size;
    private const int TypeAt = TypeLengthAt + 2;

    /// <summary>Domain separation: nothing else that the key signs begins with these bytes.</summary>
    private static ReadOnlySpan<byte> Domain => "hypertoken message v1\0"u8;

    private static ReadOnlySpan<byte> ChannelDomain => "hypertoken channel message v1\0"u8;

    private static ReadOnlySpan<byte> ChunksDomain => "hypertoken large message v1\0"u8;

    /// <summary>Returns the bytes that are signed: the domain and the root of the tree.</summary>
    /// <param name="root">The root.</param>
    /// <param name="channel">The channel, if the messages belong to one. Nobody can replay them in another scope then.</param>
    public static byte[] SignedBytes(ReadOnlySpan<byte> root, ChannelId? channel) =>
        channel is { } id ? [.. ChannelDomain, .. id.ToByteArray(), .. root] : [.. Domain, .. root];

    /// <summary>Computes the hash that stands for a message in the tree.</summary>
    /// <param name="body">The message.</param>
    /// <param name="encoded">The message as its origin encoded it.</param>
    /// <param name="hash">Receives the hash.</param>
    public static void HashOf(EnvelopeBody body, ReadOnlySpan<byte> encoded, Span<byte> hash) =>
        ShortHash.Compute(body.Chunk is { } chunk ? SharedChunkFields(body, chunk) : encoded, hash);

    /// <summary>
    /// Encodes the fields that all chunks of a large message share, so that one signature covers them: domain, origin (32 bytes),
    /// incarnation (8), sequence of the first chunk (8), sequence of the message (8), time (8), number of chunks (4), length (4), root
    /// (16), target (32, or zeros), length of the type (2), type, and client.
    /// </summary>
    private static byte[] SharedChunkFields(EnvelopeBody body, Chunk chunk)
    {
        var clientAt = TypeAt + Encoding.UTF8.GetByteCount(body.Type);
        var bytes = new byte[clientAt + Encoding.UTF8.GetByteCount(body.ClientId ?? string.Empty)];
        ChunksDomain.CopyTo(bytes);
        body.Origin.Write(bytes.AsSpan(OriginAt));
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(IncarnationAt), body.Incarnation);

        // Each attempt to send a chunk to a single peer has a new sequence number, so the signature must not cover it.
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(FirstAt), body.Target is null ? body.Sequence - (ulong)chunk.Index : 0);
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(MessageSequenceAt), chunk.MessageSequence);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(CreatedAt), body.CreatedMicros);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(CountAt), chunk.Count);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(MessageLengthAt), chunk.MessageLength);
        chunk.MerkleRoot.Span.CopyTo(bytes.AsSpan(MerkleRootAt));
        body.Target?.Write(bytes.AsSpan(TargetAt));
        BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(TypeLengthAt), (ushort)(clientAt - TypeAt));
        Encoding.UTF8.GetBytes(body.Type, bytes.AsSpan(TypeAt));
        Encoding.UTF8.GetBytes(body.ClientId ?? string.Empty, bytes.AsSpan(clientAt));
        return bytes;
    }
}
