using System.Diagnostics.CodeAnalysis;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Packs;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// A message as it travels: the bytes that its origin encoded. They are forwarded unchanged, and decoded only when the content is needed.
/// Under the epidemic plan, most received frames are duplicates, which the hop header identifies, so their envelopes are never decoded.
/// Between peers that support packs, an envelope may hold several consecutive messages of its origin.
/// </summary>
internal sealed class Envelope
{
    private readonly bool _isSealedHere;
    private EnvelopeBody? _body;
    private EnvelopeIds? _ids;

    /// <summary>Whether a chunk is known to match its hashes. Checking them costs more than all else that a peer does with it.</summary>
    private bool _isIntact;

    private Envelope(ReadOnlyMemory<byte> bytes, EnvelopeBody? body)
    {
        Bytes = bytes;
        Length = bytes.Length;
        _body = body;
        _isSealedHere = body is not null;
        _isIntact = _isSealedHere;
    }

    /// <summary>The encoded bytes.</summary>
    public ReadOnlyMemory<byte> Bytes { get; private set; }

    /// <summary>The length that counts towards limits. A signature that is added later does not change it.</summary>
    internal int Length { get; private init; }

    /// <summary>Whether the message must not be sent yet, because its origin, this peer, has yet to sign it.</summary>
    internal bool AwaitsSignature { get; set; }

    /// <summary>
    /// Whether the bytes are in a <see cref="Repair.MessageArchive"/>, which will overwrite them. Such an envelope must not be sent.
    /// </summary>
    internal bool IsArchived { get; private init; }

    /// <summary>The message's id, computed from the content.</summary>
    /// <exception cref="InvalidOperationException">The bytes are not a valid envelope; see <see cref="TryOpen"/>.</exception>
    public MessageId Id => Ids.Id;

    /// <summary>The message's stream, computed from the content.</summary>
    /// <exception cref="InvalidOperationException">The bytes are not a valid envelope; see <see cref="TryOpen"/>.</exception>
    public StreamId Stream => Ids.Stream;

    /// <summary>The message's number in its stream, taken from the content.</summary>
    /// <exception cref="InvalidOperationException">The bytes are not a valid envelope; see <see cref="TryOpen"/>.</exception>
    public ulong Sequence => Ids.Sequence;

    /// <summary>
    /// The <see cref="Stream"/> if it has been read before, as for every message that a peer keeps. This decodes nothing.
    /// </summary>
    internal StreamId? KnownStream => _ids?.Stream;

    /// <summary>Whether the envelope claims to hold a pack. This decodes nothing.</summary>
    internal bool IsPack => PackCodec.LooksLikePack(Bytes.Span);

    /// <summary>The number of messages in a valid envelope.</summary>
    internal int Count => _ids?.Count ?? (IsPack ? Ids.Count : 1);

    /// <summary>The sequence numbers of the messages.</summary>
    internal SequenceRange Range => Ids.Range;

    // Two threads may compute this at the same time. Both write equal objects, so no lock is needed.
    internal EnvelopeIds Ids => _ids ??= new EnvelopeIds(OpenAll()) { IsShared = _isSealedHere };

    /// <summary>Encodes a message at its origin.</summary>
    /// <exception cref="ArgumentException">The type is longer than <see cref="EnvelopeBody.MaxTypeLength"/>.</exception>
    public static Envelope Seal(EnvelopeBody body)
    {
        ArgumentNullException.ThrowIfNull(body);
        if (body.Type.Length > EnvelopeBody.MaxTypeLength)
            throw new ArgumentException(
                $"A message type can have at most {EnvelopeBody.MaxTypeLength} characters, but this one has {body.Type.Length}.",
                nameof(body));

        return new Envelope(EnvelopeCodec.Encode(body), body);
    }

    /// <summary>Wraps received bytes without decoding them.</summary>
    public static Envelope FromWire(ReadOnlyMemory<byte> bytes) => new(bytes, null);

    /// <summary>Decodes the content and caches it.</summary>
    /// <returns>False if the bytes are not a valid envelope.</returns>
    public bool TryOpen([NotNullWhen(true)] out EnvelopeBody? body)
    {
        body = _body;
        if (body is not null)
            return true;

        // Two threads may decode at the same time. Both write equal objects, so no lock is needed.
        if (!EnvelopeCodec.TryDecode(Bytes, out body))
            return false;

        // A corrupt chunk counts as malformed, so no peer forwards it.
        if (!_isIntact && body.Chunk?.Matches(body.Payload.Span) == false)
            return false;

        _isIntact = true;
        _body = body;
        return true;
    }

    /// <summary>Wraps bytes that this peer or a member of its closed cluster has checked, so that they are not hashed again.</summary>
    internal static Envelope FromChecked(ReadOnlyMemory<byte> bytes) => new(bytes, null) { _isIntact = true };

    /// <summary>Encodes one message or a pack at its origin.</summary>
    internal static Envelope Seal(EnvelopeBody[] messages, MessageProof? proof) => messages is [var single]
        ? Seal(proof is null ? single : single with { Proof = proof })
        : new Envelope(PackCodec.Encode(messages, proof), body: null) { _ids = new EnvelopeIds(messages) };

    /// <summary>
    /// Decodes the messages of a pack, or the only one. Those of a pack are not cached, because most peers read them once.
    /// </summary>
    /// <returns>False if the bytes are not a valid envelope.</returns>
    internal bool TryOpenAll([NotNullWhen(true)] out EnvelopeBody[]? messages)
    {
        if (_body is null && PackCodec.TryDecode(Bytes, out messages))
            _ids ??= new EnvelopeIds(messages);
        else
            messages = TryOpen(out var body) ? [body] : null;

        return messages is not null;
    }

    /// <summary>Decodes the messages of an envelope that is known to be valid.</summary>
    internal EnvelopeBody[] OpenAll() =>
        TryOpenAll(out var messages) ? messages : throw new InvalidOperationException("The bytes are not a valid envelope.");

    /// <summary>Computes the hash that the envelope's signature covers.</summary>
    /// <param name="messages">Its content.</param>
    /// <param name="hash">Receives the hash.</param>
    internal void Hash(ReadOnlySpan<EnvelopeBody> messages, Span<byte> hash)
    {
        if (messages is [var single] && EnvelopeCodec.TrySplit(Bytes, out var encoded, out _))
            MessageProof.HashOf(single, encoded.Span, hash);
        else
            Pack.HashTreeOf(messages).Root.Span.CopyTo(hash);
    }

    /// <summary>Returns the same envelope backed by another buffer.</summary>
    internal Envelope WithBuffer(ReadOnlyMemory<byte> buffer, bool isArchived) =>
        new(buffer, body: null) { _ids = Ids, _isIntact = _isIntact, Length = Length, IsArchived = isArchived };

    /// <summary>Returns the envelope without its decoded content, which at the origin holds a second copy of the payload.</summary>
    internal Envelope WithoutDecodedContent() => _body is null || AwaitsSignature ? this : WithBuffer(Bytes, IsArchived);

    /// <summary>Adds the signature of this peer, before another thread gets the message.</summary>
    internal void Sign(MessageProof proof)
    {
        EnvelopeCodec.TrySplit(Bytes, out var encoded, out _);
        Bytes = EnvelopeCodec.Wrap(encoded.Span, proof);
        _body = _body! with { Proof = proof };
        AwaitsSignature = false;
    }

    /// <summary>
    /// Drops the decoded content of a received envelope but keeps its ids. Reading the content decodes it again. This saves two
    /// thirds of the memory for messages that are only kept for repair.
    /// </summary>
    internal void DropDecodedContent()
    {
        if (_isSealedHere)
            return;

        _ids = Ids;
        _body = null;
    }
}

/// <summary>The content of a message, as its origin wrote it.</summary>
/// <param name="Origin">The peer that published the message.</param>
/// <param name="Incarnation">A number that grows with every start of the origin, so that its sequence numbers may start again.</param>
/// <param name="Sequence">
/// The message's number among the origin's broadcasts in this incarnation, starting at 1. A number that never arrives is a lost
/// message. Messages to a single peer are numbered separately, from <see cref="FirstDirectSequence"/>.
/// </param>
/// <param name="CreatedMicros">
/// The time of publishing by the origin's clock in microseconds. Compare it only with times of the same origin.
/// </param>
/// <param name="Type">The application's name for this type of message, at most 256 characters.</param>
/// <param name="Payload">The application's content.</param>
/// <param name="Target">The receiver, or null for a broadcast.</param>
/// <param name="ClientId">The relay's client that sent the message, or null.</param>
public sealed record EnvelopeBody(
    PeerId Origin,
    ulong Incarnation,
    ulong Sequence,
    long CreatedMicros,
    string Type,
    ReadOnlyMemory<byte> Payload,
    PeerId? Target = null,
    string? ClientId = null)
{
    /// <summary>The maximum length of a type in characters.</summary>
    public const int MaxTypeLength = 256;

    /// <summary>The first sequence number of messages to a single peer: 2^63. All of these numbers have the highest bit set.</summary>
    public const ulong FirstDirectSequence = 1UL << 63;

    /// <summary>The number of chunks that the message was cut into, of which this is one; 1 if it is whole.</summary>
    public int ChunkCount => Chunk?.Count ?? 1;

    /// <summary>The position of this chunk in its message, or null if the message is whole.</summary>
    internal Chunk? Chunk { get; init; }

    /// <summary>Null unless the message is a request or a response.</summary>
    internal RequestHeader? Request { get; init; }

    /// <summary>The proof that the origin wrote the message, or null if it is not signed.</summary>
    internal MessageProof? Proof { get; init; }

    /// <summary>The message's id, computed from origin, incarnation and sequence.</summary>
    public MessageId Id => MessageId.Of(Origin, Incarnation, Sequence);

    /// <summary>The id of the message that this is a chunk of, or of this message if it is whole.</summary>
    internal MessageId WholeId =>
        Chunk is { } chunk ? MessageId.Of(Origin, Chunks.Chunk.PairedIncarnation(Incarnation), chunk.MessageSequence) : Id;

    /// <summary>The length of the payload that the application knows. For a chunk, it is that of the whole message.</summary>
    internal int WholeLength => Chunk?.MessageLength ?? Payload.Length;
}

/// <summary>
/// The ids of an envelope. They need two hashes, so they are computed once and shared by all peers of a process that share the
/// envelope.
/// </summary>
internal sealed class EnvelopeIds
{
    private SequenceRange[]? _rangeAsArray;

    public EnvelopeIds(EnvelopeBody[] messages)
    {
        Id = messages[^1].Id;
        Stream = StreamId.Of(messages[0].Origin, messages[0].Incarnation);
        Sequence = messages[0].Sequence;
        Count = messages.Length;
    }

    /// <summary>The id of the envelope's last message. It identifies the whole envelope.</summary>
    public MessageId Id { get; }

    public StreamId Stream { get; }

    /// <summary>The number of the envelope's first message.</summary>
    public ulong Sequence { get; }

    public int Count { get; }

    public SequenceRange Range => new(Sequence, Sequence + (ulong)(Count - 1));

    /// <summary>Whether the envelope was sealed in this process, where thousands of simulated peers may share it.</summary>
    public bool IsShared { get; init; }

    /// <summary>An array that contains only <see cref="Range"/>. Peers that share the envelope share the array.</summary>
    public SequenceRange[] RangeAsArray => IsShared ? _rangeAsArray ??= [Range] : [Range];
}
