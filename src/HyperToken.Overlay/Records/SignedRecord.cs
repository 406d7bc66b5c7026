using System.Buffers.Binary;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Records;

/// <summary>
/// A record that peers store under its owner's id, so that everybody can find it there. Records are immutable. Peers share no
/// clock: of two records with the same kind and key, the higher sequence number wins, and the time to live starts whenever a
/// record is stored.
/// </summary>
internal sealed class SignedRecord
{
    /// <summary>The maximum length of a record in bytes, as counted by <see cref="Length"/>.</summary>
    public const int MaxLength = 4096;

    /// <summary>The maximum length of the content in bytes. A signed record with this much content has the maximum length.</summary>
    public const int MaxContentLength = MaxLength - PeerId.Size - KeyPair.PublicKeyBytes - KeyPair.SignatureBytes;

    /// <summary>The maximum time to live: 10 minutes.</summary>
    public static readonly TimeSpan MaxTimeToLive = TimeSpan.FromMinutes(10);

    // Offsets within SignedBytes().
    private const int KindAt = 21; // The length of Domain.
    private const int KeyAt = KindAt + 1;
    private const int SequenceAt = KeyAt + PeerId.Size;
    private const int TimeToLiveAt = SequenceAt + 8;
    private const int ContentAt = TimeToLiveAt + 4;

    private SignedRecord(
        RecordKind kind,
        in PeerId key,
        ulong sequence,
        uint timeToLiveMillis,
        ReadOnlyMemory<byte> content,
        ReadOnlyMemory<byte> publicKey,
        ReadOnlyMemory<byte> signature)
    {
        Kind = kind;
        Key = key;
        Sequence = sequence;
        TimeToLiveMillis = timeToLiveMillis;
        Content = content;
        PublicKey = publicKey;
        Signature = signature;
    }

    /// <summary>The kind of record. Unknown kinds can be transmitted, but no peer stores them.</summary>
    public RecordKind Kind { get; }

    /// <summary>The owner's id. The record is stored at the peers closest to it.</summary>
    public PeerId Key { get; }

    /// <summary>The record's version. It grows with every change, and the highest version wins.</summary>
    public ulong Sequence { get; }

    /// <summary>
    /// The time for which peers keep the record, in whole milliseconds, at least 1. More than <see cref="MaxTimeToLive"/> is
    /// invalid.
    /// </summary>
    public TimeSpan TimeToLive => TimeSpan.FromMilliseconds((long)TimeToLiveMillis);

    /// <summary>The content, in the format of the record's kind.</summary>
    public ReadOnlyMemory<byte> Content { get; }

    /// <summary>The owner's public key as SubjectPublicKeyInfo, or empty for peers without keys.</summary>
    public ReadOnlyMemory<byte> PublicKey { get; }

    /// <summary>The owner's signature over all other fields except the public key, or empty for peers without keys.</summary>
    public ReadOnlyMemory<byte> Signature { get; }

    /// <summary>The length in bytes that counts towards limits: key, content, public key and signature.</summary>
    public int Length => PeerId.Size + Content.Length + PublicKey.Length + Signature.Length;

    /// <summary>Whether the record carries a signature. <see cref="Verify"/> checks whether the signature is valid.</summary>
    public bool IsSigned => !PublicKey.IsEmpty || !Signature.IsEmpty;

    internal uint TimeToLiveMillis { get; }

    /// <summary>The prefix of the signed bytes, for domain separation: nothing else that the owner signs begins with it.</summary>
    private static ReadOnlySpan<byte> Domain => "hypertoken record v1\0"u8;

    /// <summary>Creates a record and signs it.</summary>
    /// <param name="kind">The kind of record, not 0.</param>
    /// <param name="key">The owner's id. It must be the id of <paramref name="keys"/> if that is given.</param>
    /// <param name="sequence">A number higher than that of the owner's last record of this kind, restarts included.</param>
    /// <param name="timeToLive">The time to live, 1 ms to <see cref="MaxTimeToLive"/>, rounded down to whole milliseconds.</param>
    /// <param name="content">The content, at most <see cref="MaxContentLength"/> bytes. It is copied.</param>
    /// <param name="keys">The owner's key pair, or null for a peer without keys.</param>
    /// <exception cref="ArgumentException">An argument is invalid.</exception>
    public static SignedRecord Create(
        RecordKind kind, PeerId key, ulong sequence, TimeSpan timeToLive, ReadOnlySpan<byte> content, KeyPair? keys)
    {
        ArgumentOutOfRangeException.ThrowIfZero((byte)kind, nameof(kind));
        ArgumentOutOfRangeException.ThrowIfLessThan(timeToLive, TimeSpan.FromMilliseconds(1L));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(timeToLive, MaxTimeToLive);
        if (content.Length > MaxContentLength)
            throw new ArgumentException(
                $"The content of a record can have at most {MaxContentLength} bytes, but this one has {content.Length}.", nameof(content));
        if (keys is not null && keys.Id != key)
            throw new ArgumentException("The record's id must be the hash of the key that signs it.", nameof(keys));

        var millis = (uint)(timeToLive.Ticks / TimeSpan.TicksPerMillisecond);
        var unsigned = new SignedRecord(kind, key, sequence, millis, content.ToArray(), publicKey: default, signature: default);
        return keys is null
            ? unsigned
            : new SignedRecord(kind, key, sequence, millis, unsigned.Content, keys.PublicKey, keys.Sign(unsigned.SignedBytes()));
    }

    /// <summary>Checks the limits and the signature. Each call verifies the signature again.</summary>
    public RecordVerdict Verify()
    {
        if (Length > MaxLength)
            return RecordVerdict.TooLarge;
        if (TimeToLive > MaxTimeToLive)
            return RecordVerdict.TooLongLived;
        if (!IsSigned)
            return RecordVerdict.Unsigned;
        if (PeerId.FromPublicKey(PublicKey.Span) != Key)
            return RecordVerdict.KeyMismatch;

        return KeyPair.Verify(PublicKey.Span, SignedBytes(), Signature.Span) ? RecordVerdict.Valid : RecordVerdict.BadSignature;
    }

    /// <inheritdoc />
    public override string ToString() => $"{Kind} {Key.ShortId} #{Sequence}";

    /// <summary>Creates a record as it was received. Only its kind and time to live are checked.</summary>
    internal static SignedRecord FromWire(
        RecordKind kind,
        in PeerId key,
        ulong sequence,
        uint timeToLiveMillis,
        ReadOnlyMemory<byte> content,
        ReadOnlyMemory<byte> publicKey,
        ReadOnlyMemory<byte> signature)
    {
        ArgumentOutOfRangeException.ThrowIfZero((byte)kind, nameof(kind));
        ArgumentOutOfRangeException.ThrowIfZero(timeToLiveMillis);
        return new SignedRecord(kind, key, sequence, timeToLiveMillis, content, publicKey, signature);
    }

    /// <summary>
    /// The bytes that are signed: domain, kind (1 byte), key (32), sequence (8), time to live in milliseconds (4), and the content. The
    /// public key is left out, because <see cref="Key"/> is its hash.
    /// </summary>
    internal byte[] SignedBytes()
    {
        var bytes = new byte[ContentAt + Content.Length];
        Domain.CopyTo(bytes);
        bytes[KindAt] = (byte)Kind;
        Key.Write(bytes.AsSpan(KeyAt));
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(SequenceAt), Sequence);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(TimeToLiveAt), TimeToLiveMillis);
        Content.Span.CopyTo(bytes.AsSpan(ContentAt));
        return bytes;
    }

    /// <summary>
    /// Whether two records agree in everything that is signed. Their signatures may still differ, because each signing produces
    /// a new one.
    /// </summary>
    internal bool HasSameSignedFields(SignedRecord other) =>
        Kind == other.Kind
        && Key == other.Key
        && Sequence == other.Sequence
        && TimeToLiveMillis == other.TimeToLiveMillis
        && Content.Span.SequenceEqual(other.Content.Span);

    /// <summary>Whether both are the same signed record, so that verifying one of them is enough.</summary>
    internal bool IsSameAs(SignedRecord other) =>
        HasSameSignedFields(other)
        && PublicKey.Span.SequenceEqual(other.PublicKey.Span)
        && Signature.Span.SequenceEqual(other.Signature.Span);
}

/// <summary>The kind of a record. The values are on the wire and never reused. 0 is invalid.</summary>
internal enum RecordKind : byte
{
    /// <summary>Names the supernodes that a leaf is attached to.</summary>
    Locate = 1,
}

/// <summary>The result of checking a record by itself.</summary>
internal enum RecordVerdict
{
    /// <summary>The record is within the limits and signed by the owner of its id.</summary>
    Valid = 0,

    /// <summary>
    /// The record is within the limits and has neither public key nor signature. Peers without keys create such records, inside
    /// one process.
    /// </summary>
    Unsigned,

    /// <summary>The signature does not match the record and its public key.</summary>
    BadSignature,

    /// <summary>The record's id is not the hash of its public key.</summary>
    KeyMismatch,

    /// <summary>The record is longer than <see cref="SignedRecord.MaxLength"/>.</summary>
    TooLarge,

    /// <summary>The record's time to live is longer than <see cref="SignedRecord.MaxTimeToLive"/>.</summary>
    TooLongLived,
}
