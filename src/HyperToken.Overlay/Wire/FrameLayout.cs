using System.Buffers.Binary;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Wire;

/// <summary>
/// Helpers for frames with a fixed layout: the common prefix, the exact length, and subtree heights (see <see cref="HopHeader.Height"/>).
/// On a byte stream, the length of a frame precedes it.
/// </summary>
internal static class FrameLayout
{
    /// <summary>The length of the prefix: version and kind.</summary>
    public const int PrefixBytes = 2;

    /// <summary>The size of a field that counts id bits, 0 to 256: a height, or the length of an id prefix.</summary>
    public const int HeightBytes = 2;

    public const int PeerCountBytes = 4;

    /// <summary>Creates a frame of this length with its version and kind filled in.</summary>
    public static byte[] CreateFrame(FrameKind kind, int length)
    {
        var bytes = new byte[length];
        bytes[0] = FrameCodec.Version;
        bytes[1] = (byte)kind;
        return bytes;
    }

    /// <summary>Checks that a frame has exactly the expected length, all of it in its head.</summary>
    public static FrameError CheckLength(in EncodedFrame encoded, int expected)
    {
        if (encoded.Head.Length < expected)
            return FrameError.Truncated;

        return encoded.Length > expected ? FrameError.Oversized : FrameError.None;
    }

    public static void WriteHeight(Span<byte> bytes, ushort height) => BinaryPrimitives.WriteUInt16BigEndian(bytes, height);

    /// <summary>Reads a height. Returns false if it is above 256, the number of bits in an id.</summary>
    public static bool TryReadHeight(ReadOnlySpan<byte> bytes, out ushort height)
    {
        height = BinaryPrimitives.ReadUInt16BigEndian(bytes);
        return height <= PeerId.Bits;
    }
}

/// <summary>
/// An encoded frame in two pieces: the head, which each hop writes anew, and the envelope, which all hops share without
/// copying. A stream carries them one after the other.
/// </summary>
/// <param name="Head">The version, the kind, and a header or message.</param>
/// <param name="Tail">The envelope's bytes, or empty for frames without an envelope.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct EncodedFrame(ReadOnlyMemory<byte> Head, ReadOnlyMemory<byte> Tail)
{
    internal EncodedFrame(ReadOnlyMemory<byte> head, ReadOnlyMemory<byte> tail, Broadcast.Envelope? envelope)
        : this(head, tail) => Envelope = envelope;

    /// <summary>
    /// The envelope itself, if sender and receiver share memory, so that it is decoded and stored only once. Always null for bytes
    /// from a stream.
    /// </summary>
    internal Broadcast.Envelope? Envelope { get; init; }

    /// <summary>The total length in bytes.</summary>
    public int Length => Head.Length + Tail.Length;

    /// <summary>
    /// The frame itself, if sender and receiver share memory, so that nobody has to decode it. Always null for bytes from a
    /// stream.
    /// </summary>
    public Frame? Decoded { get; init; }
}

/// <summary>The reason why a frame was rejected. Errors are counted by reason, and each one ends the link to the sender.</summary>
public enum FrameError
{
    /// <summary>The frame is valid.</summary>
    None = 0,

    /// <summary>The frame is shorter than its layout.</summary>
    Truncated,

    /// <summary>The frame is longer than its layout or than the configured limit.</summary>
    Oversized,

    /// <summary>The first byte is not a supported version.</summary>
    UnknownVersion,

    /// <summary>The second byte is not a known kind.</summary>
    UnknownKind,

    /// <summary>A field is out of range, a protobuf message is unreadable, or an envelope does not match its header.</summary>
    Malformed,

    /// <summary>The frame came from another process, and contains a record that is not signed by the peer that it describes.</summary>
    Forged,
}
