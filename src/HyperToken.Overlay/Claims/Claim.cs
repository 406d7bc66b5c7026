using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using Messages = HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// A signed statement that a key has a value until a certain date. A key has no owner: any author may claim another value, and all peers
/// are then notified of the conflict. Claims are immutable.
/// </summary>
/// <remarks>Keepers store a version of a record as a claim too, so their validator judges it: see <see cref="RecordName"/>.</remarks>
public sealed class Claim
{
    /// <summary>The maximum length of a value in bytes.</summary>
    public const int MaxValueLength = 4096;

    /// <summary>The minimum lifetime of a claim: 1 minute. That is long enough to notify all peers of a conflict.</summary>
    public static readonly TimeSpan MinLifetime = TimeSpan.FromMinutes(1);

    /// <summary>The longest time for which peers keep a claim: 366 days.</summary>
    public static readonly TimeSpan MaxLifetime = TimeSpan.FromDays(366);

    /// <summary>The maximum of <see cref="Length"/>.</summary>
    internal const int MaxLength =
        PeerId.Size + MaxValueLength + KeyPair.PublicKeyBytes + KeyPair.SignatureBytes + Names.MaxBytes + RecordFieldBytes;

    /// <summary>The latest representable date, in Unix seconds.</summary>
    internal static readonly long MaxUnixSeconds = DateTimeOffset.MaxValue.ToUnixTimeSeconds();

    // The positions in the signed bytes, after the domain.
    private const int AuthorAt = PeerId.Size;
    private const int UntilAt = AuthorAt + PeerId.Size;
    private const int RecordFieldsAt = UntilAt + 8;
    private const int RecordFieldBytes = 16;

    /// <summary>The value, the public key and the signature. One array saves memory at a keeper.</summary>
    private readonly byte[] _bytes;
    private readonly int _publicKeyAt;
    private readonly int _signatureAt;

    /// <summary>Peers of one process may share a claim across threads. At worst, two of them verify it.</summary>
    private Genuineness _genuineness;

    private Claim(
        in PeerId key, long untilUnixSeconds, ReadOnlySpan<byte> value, ReadOnlySpan<byte> publicKey, ReadOnlySpan<byte> signature,
        NamedRecordHeader? record)
    {
        Key = key;
        Record = record;
        UntilUnixSeconds = untilUnixSeconds;
        _bytes = [.. value, .. publicKey, .. signature];
        _publicKeyAt = value.Length;
        _signatureAt = value.Length + publicKey.Length;
        Author = PeerId.FromPublicKey(publicKey);
        Tag = ClaimTag.Of(SignedBytes());
    }

    private enum Genuineness : byte
    {
        Unknown,
        Genuine,
        Forged,
    }

    /// <summary>The hash of the claim's subject. The peers closest to this key keep the claim.</summary>
    public PeerId Key { get; }

    /// <summary>The claimed value.</summary>
    public ReadOnlyMemory<byte> Value => _bytes.AsMemory(.._publicKeyAt);

    /// <summary>The date at which the claim expires, in whole seconds.</summary>
    public DateTimeOffset Until => DateTimeOffset.FromUnixTimeSeconds(UntilUnixSeconds);

    /// <summary>The id derived from the author's public key.</summary>
    public PeerId Author { get; }

    /// <summary>The author's public key as SubjectPublicKeyInfo.</summary>
    public ReadOnlyMemory<byte> PublicKey => _bytes.AsMemory(_publicKeyAt.._signatureAt);

    /// <summary>The author's signature over key, author, expiry and value.</summary>
    public ReadOnlyMemory<byte> Signature => _bytes.AsMemory(_signatureAt..);

    /// <summary>The name under which the author puts the value, if this is a version of a record. Null for a real claim.</summary>
    public string? RecordName => Record?.Name;

    internal long UntilUnixSeconds { get; }

    /// <summary>Null unless this is a version of a record.</summary>
    internal NamedRecordHeader? Record { get; }

    /// <summary>When the value ends. Keepers may store a record for longer, so that no older version comes back.</summary>
    internal DateTimeOffset ValueUntil => DateTimeOffset.FromUnixTimeSeconds(Record?.ValueUntilUnixSeconds ?? UntilUnixSeconds);

    /// <summary>The length in bytes that counts towards limits: key, value, public key, signature, and a record's header.</summary>
    internal int Length => PeerId.Size + _bytes.Length + (Record is null ? 0 : Encoding.UTF8.GetByteCount(Record.Name) + RecordFieldBytes);

    /// <summary>Identifies this claim in the digests that keepers exchange.</summary>
    internal ClaimTag Tag { get; }

    /// <summary>The SHA-256 over key, author and value. It is equal for claims that differ only in their expiry.</summary>
    internal PeerId StatementHash => KeyOf([.. Key.ToByteArray(), .. Author.ToByteArray(), .. Value.Span]);

    /// <summary>The prefix of the signed bytes, for domain separation: nothing else that the author signs begins with it.</summary>
    private ReadOnlySpan<byte> Domain => Record is null ? "hypertoken claim v1\0"u8 : "hypertoken named record v1\0"u8;

    /// <summary>A record's key follows from its author and name, so only that author has versions of it.</summary>
    private bool IsWellFormed => Value.Length <= MaxValueLength
        && (Record is null || (NamedRecordKey.FindProblem(Record.Name) is null && Key == NamedRecordKey.Of(Author, Record.Name)));

    /// <summary>Returns the key for a text: the SHA-256 of its UTF-8 bytes.</summary>
    /// <remarks>
    /// Every byte counts: a trailing space or another Unicode form of a letter gives a different key. Trim and normalize user input.
    /// </remarks>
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
    /// <param name="key">The hash of the claim's subject; see <see cref="KeyOf(string)"/>.</param>
    /// <param name="value">The value, at most <see cref="MaxValueLength"/> bytes. It is copied.</param>
    /// <param name="until">The date at which the claim expires. It is rounded down to whole seconds.</param>
    /// <exception cref="ArgumentException">The value is too long, or the date is before 1970.</exception>
    public static Claim Sign(KeyPair author, PeerId key, ReadOnlySpan<byte> value, DateTimeOffset until)
    {
        ArgumentNullException.ThrowIfNull(author);
        ArgumentOutOfRangeException.ThrowIfLessThan(until, DateTimeOffset.UnixEpoch);
        if (value.Length > MaxValueLength)
            throw new ArgumentException(
                $"The value of a claim can have at most {MaxValueLength} bytes, but this one has {value.Length}.", nameof(value));

        return Sign(author, key, value, until.ToUnixTimeSeconds(), record: null);
    }

    /// <summary>
    /// Parses the output of <see cref="ToByteArray"/>. Returns null if the bytes are malformed or the signature is invalid.
    /// </summary>
    public static Claim? TryRead(ReadOnlyMemory<byte> bytes) => TryParse(bytes.Span) is { } claim && claim.Verify() ? claim : null;

    /// <summary>Serializes the claim, for storage or as proof for a third party. The format never changes.</summary>
    public byte[] ToByteArray() => ClaimFrameCodec.ToMessage(this).ToByteArray();

    /// <summary>Whether the author signed the claim. The signature is verified once, and the claim remembers the result.</summary>
    public bool Verify() => Verify(static claim => KeyPair.Verify(claim.PublicKey.Span, claim.SignedBytes(), claim.Signature.Span));

    /// <inheritdoc />
    public override string ToString() => $"{Key.ShortId} by {Author.ShortId}";

    /// <summary>Creates a version of a record, which keepers store until a date in Unix seconds.</summary>
    internal static Claim SignRecord(KeyPair author, NamedRecordHeader record, ReadOnlySpan<byte> value, long untilUnixSeconds) =>
        Sign(author, NamedRecordKey.Of(author.Id, record.Name), value, untilUnixSeconds, record);

    /// <summary>Creates a claim as it was received. Nothing is checked.</summary>
    /// <param name="key">The hash of the claim's subject.</param>
    /// <param name="untilUnixSeconds">The expiry in Unix time, 0 to <see cref="MaxUnixSeconds"/>.</param>
    /// <param name="value">The value.</param>
    /// <param name="publicKey">The author's public key.</param>
    /// <param name="signature">The signature.</param>
    /// <param name="record">The header, if it is a version of a record.</param>
    internal static Claim FromWire(
        in PeerId key, long untilUnixSeconds, ReadOnlyMemory<byte> value, ReadOnlyMemory<byte> publicKey, ReadOnlyMemory<byte> signature,
        NamedRecordHeader? record = null) =>
        new(key, untilUnixSeconds, value.Span, publicKey.Span, signature.Span, record);

    /// <summary>Parses the output of <see cref="ToByteArray"/> without verifying it. Returns null if the bytes are malformed.</summary>
    internal static Claim? TryParse(ReadOnlySpan<byte> bytes) =>
        ProtobufReader.TryParse(Messages.Claim.Parser, bytes) is { } message ? ClaimFrameCodec.TryRead(message) : null;

    /// <summary>Verifies the signature in the given way, unless the result is known.</summary>
    internal bool Verify(Func<Claim, bool> isSigned)
    {
        if (_genuineness == Genuineness.Unknown)
            _genuineness = IsWellFormed && isSigned(this) ? Genuineness.Genuine : Genuineness.Forged;

        return _genuineness == Genuineness.Genuine;
    }

    /// <exception cref="ArgumentException">The remaining lifetime is too short or too long for a new claim.</exception>
    internal void CheckLifetime(DateTimeOffset now)
    {
        // The expiry is rounded down to whole seconds, and a little time passes between signing a claim and submitting it.
        var left = Until - now;
        if (left < MinLifetime - TimeSpan.FromSeconds(2) || left > MaxLifetime)
            throw new ArgumentException($"A claim must last for 1 minute to {MaxLifetime.Days} days, but this one ends at {Until:u}.");
    }

    /// <summary>Whether both claims have the same author, key and value. Their expiry may differ.</summary>
    internal bool HasSameStatement(Claim other) => Key == other.Key && Author == other.Author && Value.Span.SequenceEqual(other.Value.Span);

    /// <summary>Whether this version of a record counts instead of another. The tag breaks a tie, so all peers choose alike.</summary>
    internal bool Replaces(Claim other) =>
        (Record!.Version, Tag.High, Tag.Low).CompareTo((other.Record!.Version, other.Tag.High, other.Tag.Low)) > 0;

    /// <summary>
    /// The bytes that are signed: domain, key (32 bytes), author (32), expiry in Unix time (8), for a record its version (8) and the end of
    /// its value (8), and the value. Without the author, anybody could compute a second public key for which the same signature is valid,
    /// and so contradict the claim.
    /// </summary>
    internal byte[] SignedBytes()
    {
        var valueAt = RecordFieldsAt + (Record is null ? 0 : RecordFieldBytes);
        var bytes = new byte[Domain.Length + valueAt + Value.Length];
        Domain.CopyTo(bytes);
        var fields = bytes.AsSpan(Domain.Length);
        Key.Write(fields);
        Author.Write(fields[AuthorAt..]);
        BinaryPrimitives.WriteInt64BigEndian(fields[UntilAt..], UntilUnixSeconds);
        if (Record is not null)
        {
            BinaryPrimitives.WriteInt64BigEndian(fields[RecordFieldsAt..], Record.Version);
            BinaryPrimitives.WriteInt64BigEndian(fields[(RecordFieldsAt + 8)..], Record.ValueUntilUnixSeconds);
        }

        Value.Span.CopyTo(fields[valueAt..]);
        return bytes;
    }

    private static Claim Sign(KeyPair author, in PeerId key, ReadOnlySpan<byte> value, long untilUnixSeconds, NamedRecordHeader? record)
    {
        var unsigned = new Claim(key, untilUnixSeconds, value, author.PublicKey.Span, signature: default, record);
        return new Claim(key, untilUnixSeconds, value, author.PublicKey.Span, author.Sign(unsigned.SignedBytes()), record)
        {
            _genuineness = Genuineness.Genuine,
        };
    }
}

/// <summary>The first 16 bytes of the SHA-256 over what a claim's author signed.</summary>
internal readonly record struct ClaimTag(ulong High, ulong Low)
{
    public const int Size = 16;

    /// <summary>Stands for any two conflicting claims. No claim has this tag.</summary>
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
