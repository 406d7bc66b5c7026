using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Security.Cryptography;

namespace HyperToken.Overlay.Identity;

/// <summary>
/// A peer's 256-bit id: the SHA-256 of its public key (Maymounkov and Mazières 2002, section 2.1, with a wider id space). It is
/// stored as four 64-bit words, most significant first, so that one vector instruction computes an XOR or a comparison.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
public readonly struct PeerId : IEquatable<PeerId>, IComparable<PeerId>
{
    /// <summary>The length in bytes.</summary>
    public const int Size = 32;

    /// <summary>The length in bits, which is also the number of buckets in a routing table.</summary>
    public const int Bits = 256;

    private readonly ulong _word0;
    private readonly ulong _word1;
    private readonly ulong _word2;
    private readonly ulong _word3;

    internal PeerId(Vector256<ulong> words) => Unsafe.As<PeerId, Vector256<ulong>>(ref this) = words;

    /// <summary>Reads an id from its 32 bytes, most significant first.</summary>
    /// <exception cref="ArgumentException">The input does not have exactly 32 bytes.</exception>
    public PeerId(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length != Size)
            throw new ArgumentException($"A peer id must have {Size} bytes, but this one has {bytes.Length}.", nameof(bytes));

        _word0 = BinaryPrimitives.ReadUInt64BigEndian(bytes);
        _word1 = BinaryPrimitives.ReadUInt64BigEndian(bytes[8..]);
        _word2 = BinaryPrimitives.ReadUInt64BigEndian(bytes[16..]);
        _word3 = BinaryPrimitives.ReadUInt64BigEndian(bytes[24..]);
    }

    internal Vector256<ulong> Words => Vector256.LoadUnsafe(in _word0);

    /// <summary>The 64 most significant bits.</summary>
    public ulong Prefix => _word0;

    /// <summary>The first eight hexadecimal digits, for logs and actor names.</summary>
    public string ShortId => _word0.ToString("x16")[..8];

    /// <summary>The id that belongs to a public key.</summary>
    /// <param name="subjectPublicKeyInfo">The key as DER-encoded SubjectPublicKeyInfo.</param>
    public static PeerId FromPublicKey(ReadOnlySpan<byte> subjectPublicKeyInfo)
    {
        Span<byte> hash = stackalloc byte[Size];
        SHA256.HashData(subjectPublicKeyInfo, hash);
        return new PeerId(hash);
    }

    /// <summary>
    /// Derives the id of a peer without a key, for networks inside one process: the SHA-256 of a random seed and an index.
    /// </summary>
    public static PeerId Derive(ulong seed, ulong index)
    {
        Span<byte> input = stackalloc byte[16];
        BinaryPrimitives.WriteUInt64BigEndian(input, seed);
        BinaryPrimitives.WriteUInt64BigEndian(input[8..], index);
        Span<byte> hash = stackalloc byte[Size];
        SHA256.HashData(input, hash);
        return new PeerId(hash);
    }

    /// <summary>Returns the lowest id that begins with these 64 bits.</summary>
    internal static PeerId FromPrefix(ulong prefix) => new(Vector256.Create(prefix, 0, 0, 0));

    /// <summary>Draws an id uniformly from the whole id space.</summary>
    public static PeerId Random(RandomSource random)
    {
        ArgumentNullException.ThrowIfNull(random);
        return new PeerId(Vector256.Create(random.NextBits(), random.NextBits(), random.NextBits(), random.NextBits()));
    }

    /// <summary>Parses an id from 64 hexadecimal digits in either case.</summary>
    /// <exception cref="FormatException">The text is anything else.</exception>
    public static PeerId Parse(string text) =>
        TryParse(text, out var id) ? id : throw new FormatException($"A peer's id has {2 * Size} hexadecimal digits.");

    /// <summary>Parses an id from 64 hexadecimal digits in either case, or returns false.</summary>
    public static bool TryParse([NotNullWhen(true)] string? text, out PeerId id)
    {
        id = default;
        if (text is null || text.Length != 2 * Size)
            return false;

        Span<byte> bytes = stackalloc byte[Size];
        if (Convert.FromHexString(text, bytes, out _, out _) != System.Buffers.OperationStatus.Done)
            return false;

        id = new PeerId(bytes);
        return true;
    }

    /// <summary>Whether two ids are the same.</summary>
    public static bool operator ==(in PeerId left, in PeerId right) => left.Words == right.Words;

    /// <summary>Whether two ids differ.</summary>
    public static bool operator !=(in PeerId left, in PeerId right) => left.Words != right.Words;

    /// <summary>Returns the XOR distance to another id.</summary>
    public Distance DistanceTo(in PeerId other) => new(Words ^ other.Words);

    /// <summary>
    /// Compares the distances of two ids to this one. Negative if <paramref name="left"/> is closer, positive if
    /// <paramref name="right"/> is, and 0 if they are equal.
    /// </summary>
    public int CompareDistance(in PeerId left, in PeerId right)
    {
        var byPrefix = (_word0 ^ left._word0).CompareTo(_word0 ^ right._word0);
        return byPrefix != 0 ? byPrefix : DistanceTo(left).CompareTo(DistanceTo(right));
    }

    /// <summary>Writes the id's 32 bytes, most significant first.</summary>
    /// <exception cref="ArgumentException">The destination has fewer than 32 bytes.</exception>
    public void Write(Span<byte> destination)
    {
        if (destination.Length < Size)
            throw new ArgumentException($"The destination must have room for the {Size} bytes of a peer id.", nameof(destination));

        BinaryPrimitives.WriteUInt64BigEndian(destination, _word0);
        BinaryPrimitives.WriteUInt64BigEndian(destination[8..], _word1);
        BinaryPrimitives.WriteUInt64BigEndian(destination[16..], _word2);
        BinaryPrimitives.WriteUInt64BigEndian(destination[24..], _word3);
    }

    /// <summary>Returns the id's 32 bytes in a new array, most significant first.</summary>
    public byte[] ToByteArray()
    {
        var bytes = new byte[Size];
        Write(bytes);
        return bytes;
    }

    /// <inheritdoc />
    public bool Equals(PeerId other) => Words == other.Words;

    /// <inheritdoc />
    public override bool Equals(object? obj) => obj is PeerId other && Equals(other);

    /// <inheritdoc />
    public override int GetHashCode() => (int)(_word0 ^ (_word1 >> 32));

    /// <summary>Compares the ids as numbers. This has nothing to do with distance.</summary>
    public int CompareTo(PeerId other) => UInt256Math.Compare(Words, other.Words);

    /// <summary>64 lower-case hexadecimal digits.</summary>
    public override string ToString() => $"{_word0:x16}{_word1:x16}{_word2:x16}{_word3:x16}";
}

/// <summary>Operations on 256-bit numbers that are stored as four words, most significant first.</summary>
internal static class UInt256Math
{
    /// <summary>Compares two unsigned 256-bit numbers by the first word in which they differ.</summary>
    public static int Compare(Vector256<ulong> left, Vector256<ulong> right)
    {
        var differing = ~Vector256.Equals(left, right).ExtractMostSignificantBits() & 0xF;
        if (differing == 0)
            return 0;

        var word = BitOperations.TrailingZeroCount(differing);
        return left.GetElement(word) < right.GetElement(word) ? -1 : 1;
    }

    /// <summary>Counts the leading zero bits, 0 to 256.</summary>
    public static int LeadingZeros(Vector256<ulong> words)
    {
        var nonZero = ~Vector256.Equals(words, Vector256<ulong>.Zero).ExtractMostSignificantBits() & 0xF;
        if (nonZero == 0)
            return PeerId.Bits;

        var word = BitOperations.TrailingZeroCount(nonZero);
        return (64 * word) + BitOperations.LeadingZeroCount(words.GetElement(word));
    }
}
