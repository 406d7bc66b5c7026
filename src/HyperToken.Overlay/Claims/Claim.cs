using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using Messages = HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// A signed statement that a key has a value until a certain date. The key belongs to nobody: anybody may claim another value, and
/// then everybody hears of the contradiction. Claims are immutable.
/// </summary>
public sealed class Claim
{
    /// <summary>The maximum length of a value in bytes.</summary>
    public const int MaxValueLength = 4096;

    /// <summary>The shortest time for which a claim can be made: 1 minute. Everybody can hear of a contradiction before it ends.</summary>
    public static readonly TimeSpan MinLifetime = TimeSpan.FromMinutes(1);

    /// <summary>The longest time for which peers keep a claim: 366 days.</summary>
    public static readonly TimeSpan MaxLifetime = TimeSpan.FromDays(366);

    /// <summary>The last second that a date can have, in Unix time.</summary>
    internal static readonly long LastSecond = DateTimeOffset.MaxValue.ToUnixTimeSeconds();

    private const int KeyAt = 20;
    private const int AuthorAt = KeyAt + PeerId.Size;
    private const int UntilAt = AuthorAt + PeerId.Size;
    private const int ValueAt = UntilAt + 8;

    // References, because peers of one process may share a claim: other threads see all of it or nothing.
    private object? _tag;
    private object? _isGenuine;

    private Claim(in PeerId key, long untilSeconds, ReadOnlyMemory<byte> value, ReadOnlyMemory<byte> publicKey, ReadOnlyMemory<byte> signature)
    {
        Key = key;
        UntilSeconds = untilSeconds;
        Value = value;
        PublicKey = publicKey;
        Signature = signature;
        Author = PeerId.FromPublicKey(publicKey.Span);
    }

    /// <summary>The thing that the claim is about, as a hash. The peers closest to it keep the claim.</summary>
    public PeerId Key { get; }

    /// <summary>The claimed value.</summary>
    public ReadOnlyMemory<byte> Value { get; }

    /// <summary>The date at which the claim ends, in whole seconds.</summary>
    public DateTimeOffset Until => DateTimeOffset.FromUnixTimeSeconds(UntilSeconds);

    /// <summary>The id that belongs to the author's key.</summary>
    public PeerId Author { get; }

    /// <summary>The author's public key as SubjectPublicKeyInfo.</summary>
    public ReadOnlyMemory<byte> PublicKey { get; }

    /// <summary>The author's signature over key, author, end and value.</summary>
    public ReadOnlyMemory<byte> Signature { get; }

    internal long UntilSeconds { get; }

    /// <summary>The length in bytes that counts towards limits: key, value, public key and signature.</summary>
    internal int Length => PeerId.Size + Value.Length + PublicKey.Length + Signature.Length;

    /// <summary>Names this claim when keepers compare what they keep.</summary>
    internal ClaimTag Tag => (ClaimTag)(_tag ??= ClaimTag.Of(SignedBytes()));

    /// <summary>The SHA-256 over key, author and value. Claims that say the same have the same, whenever they end.</summary>
    internal PeerId Statement => KeyOf([.. Key.ToByteArray(), .. Author.ToByteArray(), .. Value.Span]);

    /// <summary>Separates these signatures from all others: nothing else that the key signs begins with these bytes.</summary>
    private static ReadOnlySpan<byte> Domain => "hypertoken claim v1\0"u8;

    /// <summary>Returns the key for a text: the SHA-256 of its UTF-8 bytes.</summary>
    /// <remarks>Every byte counts: a space at the end, or another Unicode spelling of a letter, makes another key. Trim and normalize what people type.</remarks>
    public static PeerId KeyOf(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return KeyOf(Encoding.UTF8.GetBytes(text));
    }

    /// <summary>Returns the key for some bytes: their SHA-256.</summary>
    public static PeerId KeyOf(ReadOnlySpan<byte> bytes)
    {
        Span<byte> hash = stackalloc byte[PeerId.Size];
        SHA256.HashData(bytes, hash);
        return new PeerId(hash);
    }

    /// <summary>Creates a claim.</summary>
    /// <param name="author">The author's key.</param>
    /// <param name="key">What the claim is about; see <see cref="KeyOf(string)"/>.</param>
    /// <param name="value">The value, at most <see cref="MaxValueLength"/> bytes. It is copied.</param>
    /// <param name="until">The date at which the claim ends. It is rounded down to whole seconds.</param>
    /// <exception cref="ArgumentException">The value is too long, or the date is before 1970.</exception>
    public static Claim Sign(KeyPair author, PeerId key, ReadOnlySpan<byte> value, DateTimeOffset until)
    {
        ArgumentNullException.ThrowIfNull(author);
        ArgumentOutOfRangeException.ThrowIfLessThan(until, DateTimeOffset.UnixEpoch);
        if (value.Length > MaxValueLength)
            throw new ArgumentException($"The value of a claim can have at most {MaxValueLength} bytes, but this one has {value.Length}.", nameof(value));

        var unsigned = new Claim(key, until.ToUnixTimeSeconds(), value.ToArray(), author.PublicKey, default);
        return new Claim(key, unsigned.UntilSeconds, unsigned.Value, author.PublicKey, author.Sign(unsigned.SignedBytes()));
    }

    /// <summary>Reads a claim that <see cref="ToByteArray"/> has written. Returns null if it is none, or its author did not sign it.</summary>
    public static Claim? TryRead(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return ClaimFrameCodec.TryReadAll([Messages.Claim.Parser.ParseFrom(bytes.Span)]) is [var claim] && claim.Verify() ? claim : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>The claim as bytes, to keep it or to prove it to others. The format never changes.</summary>
    public byte[] ToByteArray() => ClaimFrameCodec.ToMessage(this).ToByteArray();

    /// <summary>Whether the author signed the claim. The signature is verified once, and the claim remembers the result.</summary>
    public bool Verify() =>
        (bool)(_isGenuine ??= Value.Length <= MaxValueLength && KeyPair.Verify(PublicKey.Span, SignedBytes(), Signature.Span));

    /// <inheritdoc />
    public override string ToString() => $"{Key.ShortId} by {Author.ShortId}";

    /// <summary>Creates a claim as it was received. Nothing is checked.</summary>
    /// <param name="key">What the claim is about.</param>
    /// <param name="untilSeconds">The end in Unix time, 0 to <see cref="LastSecond"/>.</param>
    /// <param name="value">The value.</param>
    /// <param name="publicKey">The author's public key.</param>
    /// <param name="signature">The signature.</param>
    internal static Claim FromWire(
        in PeerId key, long untilSeconds, ReadOnlyMemory<byte> value, ReadOnlyMemory<byte> publicKey, ReadOnlyMemory<byte> signature) =>
        new(key, untilSeconds, value, publicKey, signature);

    /// <summary>
    /// Whether both say the same: the same author gives the same key the same value. They may end at different times. The same
    /// value from another author is another claim.
    /// </summary>
    internal bool SaysTheSameAs(Claim other) => Key == other.Key && Author == other.Author && Value.Span.SequenceEqual(other.Value.Span);

    /// <summary>
    /// The bytes that are signed: domain, key (32 bytes), author (32), end in Unix time (8), and the value. Without the author, anybody
    /// could compute a second public key for which the same signature is valid, and so contradict the claim.
    /// </summary>
    internal byte[] SignedBytes()
    {
        var bytes = new byte[ValueAt + Value.Length];
        Domain.CopyTo(bytes);
        Key.Write(bytes.AsSpan(KeyAt));
        Author.Write(bytes.AsSpan(AuthorAt));
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(UntilAt), UntilSeconds);
        Value.Span.CopyTo(bytes.AsSpan(ValueAt));
        return bytes;
    }
}

/// <summary>The first 16 bytes of the SHA-256 over what a claim's author signed.</summary>
internal readonly record struct ClaimTag(ulong High, ulong Low)
{
    public const int Size = 16;

    /// <summary>Stands for two claims that contradict each other, whatever they are. No claim has this tag.</summary>
    public static ClaimTag Conflict => default;

    public static ClaimTag Of(ReadOnlySpan<byte> signed) => Read(SHA256.HashData(signed));

    public static ClaimTag Read(ReadOnlySpan<byte> bytes) =>
        new(BinaryPrimitives.ReadUInt64BigEndian(bytes), BinaryPrimitives.ReadUInt64BigEndian(bytes[8..]));

    public void Write(Span<byte> bytes)
    {
        BinaryPrimitives.WriteUInt64BigEndian(bytes, High);
        BinaryPrimitives.WriteUInt64BigEndian(bytes[8..], Low);
    }
}
