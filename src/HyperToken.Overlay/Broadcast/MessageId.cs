using System.Buffers.Binary;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// A message's id: the first 16 bytes of the SHA-256 of its origin, <see cref="EnvelopeBody.Incarnation"/> and sequence number. Every peer
/// can recompute it from the envelope, so a message cannot claim an id that does not match these fields.
/// </summary>
/// <param name="High">The first 8 bytes, most significant first.</param>
/// <param name="Low">The last 8 bytes, most significant first.</param>
public readonly record struct MessageId(ulong High, ulong Low)
{
    /// <summary>The length in bytes.</summary>
    public const int Size = 16;

    /// <summary>Computes the id of a message.</summary>
    public static MessageId Of(in PeerId origin, ulong incarnation, ulong sequence)
    {
        Span<byte> input = stackalloc byte[PeerId.Size + 16];
        origin.Write(input);
        BinaryPrimitives.WriteUInt64BigEndian(input[PeerId.Size..], incarnation);
        BinaryPrimitives.WriteUInt64BigEndian(input[(PeerId.Size + 8)..], sequence);
        Span<byte> hash = stackalloc byte[Size];
        ShortHash.Compute(input, hash);
        return Read(hash);
    }

    /// <summary>Reads an id from the first 16 bytes.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The input has fewer than 16 bytes.</exception>
    public static MessageId Read(ReadOnlySpan<byte> bytes) =>
        new(BinaryPrimitives.ReadUInt64BigEndian(bytes), BinaryPrimitives.ReadUInt64BigEndian(bytes[8..]));

    /// <summary>Writes the 16 bytes of the id.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The destination has fewer than 16 bytes.</exception>
    public void Write(Span<byte> destination)
    {
        BinaryPrimitives.WriteUInt64BigEndian(destination, High);
        BinaryPrimitives.WriteUInt64BigEndian(destination[8..], Low);
    }

    /// <inheritdoc />
    public override int GetHashCode() => (int)(High ^ (Low >> 32));

    /// <summary>32 lower-case hexadecimal digits.</summary>
    public override string ToString() => $"{High:x16}{Low:x16}";
}

/// <summary>
/// Identifies a stream: the broadcasts of one incarnation (one run) of a peer, numbered from 1. The id consists of the first 16 bytes of
/// the SHA-256 of origin, incarnation and the sequence 0, which no message uses.
/// </summary>
/// <param name="High">The first 8 bytes, most significant first.</param>
/// <param name="Low">The last 8 bytes, most significant first.</param>
internal readonly record struct StreamId(ulong High, ulong Low)
{
    private const int CacheSize = 64;

    /// <summary>
    /// Caches the latest results of <see cref="Of"/>. Every message needs its stream id, and the hash costs as much as the rest of
    /// decoding.
    /// </summary>
    [ThreadStatic]
    private static (PeerId Origin, ulong Incarnation, StreamId Id)[]? _cache;

    /// <summary>The length in bytes.</summary>
    public const int Size = MessageId.Size;

    /// <summary>Computes the stream id for one incarnation of a peer.</summary>
    public static StreamId Of(in PeerId origin, ulong incarnation)
    {
        var cache = _cache ??= new (PeerId, ulong, StreamId)[CacheSize];
        ref var entry = ref cache[(int)((origin.Prefix ^ incarnation) % CacheSize)];
        if (entry.Incarnation != incarnation || entry.Origin != origin || entry.Id == default)
        {
            var id = MessageId.Of(origin, incarnation, 0);
            entry = (origin, incarnation, new StreamId(id.High, id.Low));
        }

        return entry.Id;
    }

    /// <summary>Reads an id from the first 16 bytes.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The input has fewer than 16 bytes.</exception>
    public static StreamId Read(ReadOnlySpan<byte> bytes)
    {
        var id = MessageId.Read(bytes);
        return new StreamId(id.High, id.Low);
    }

    /// <summary>Writes the 16 bytes of the id.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The destination has fewer than 16 bytes.</exception>
    public void Write(Span<byte> destination) => new MessageId(High, Low).Write(destination);

    /// <inheritdoc />
    public override int GetHashCode() => (int)(High ^ (Low >> 32));
}
