using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Seals and opens direct messages, and keeps a key for each peer that this one talks to. A sealed message has the id and the target of
/// the message inside it, so peers on the way route it as any other. It carries its origin's public key, so a peer that has forgotten the
/// pair, or has restarted, can still open it.
/// </summary>
internal sealed class PairKeys(IKeyAgreement agreement)
{
    /// <summary>The type of a message whose payload is the origin's public key and an encrypted envelope.</summary>
    public const string SealedType = "hypertoken:sealed";

    /// <summary>The type of a message with the origin's public key, which asks for that of the target.</summary>
    public const string KeyWantedType = "hypertoken:key-wanted";

    /// <summary>The type of the response.</summary>
    public const string KeyType = "hypertoken:key";

    /// <summary>Beyond this, the oldest pair is forgotten, which costs it another key agreement.</summary>
    public const int MaxPairs = 4096;

    private readonly Dictionary<PeerId, PairKey> _pairs = [];
    private readonly Queue<PeerId> _byAge = [];

    /// <inheritdoc cref="IKeyAgreement.Point"/>
    public ReadOnlyMemory<byte> Point => agreement.Point;

    public PairKey? Find(in PeerId other) => _pairs.GetValueOrDefault(other);

    /// <summary>Returns the key for a peer, and agrees on it if it is new. Returns null if the point is not that peer's.</summary>
    public PairKey? FindOrAgree(in PeerId other, ReadOnlySpan<byte> point)
    {
        if (Find(other) is { } known)
            return known;

        if (agreement.TryAgree(other, point) is not { } secret)
            return null;

        if (_pairs.Count == MaxPairs && _pairs.Remove(_byAge.Dequeue(), out var oldest))
            oldest.Dispose();

        _byAge.Enqueue(other);
        return _pairs[other] = new PairKey(secret);
    }

    /// <summary>Returns the sealed form of a message or a chunk.</summary>
    /// <param name="message">The message.</param>
    /// <param name="envelope">Its encoding. It needs no signature, because only the pair has the key.</param>
    /// <param name="key">The key for its target.</param>
    public EnvelopeBody Seal(EnvelopeBody message, ReadOnlySpan<byte> envelope, PairKey key)
    {
        var payload = new byte[IKeyAgreement.PointBytes + envelope.Length + PairKey.TagBytes];
        Point.CopyTo(payload);
        key.Encrypt(message, envelope, payload.AsSpan(IKeyAgreement.PointBytes));
        return new EnvelopeBody(
            message.Origin, message.Incarnation, message.Sequence, message.CreatedMicros, SealedType, payload, message.Target);
    }

    /// <summary>Returns the message inside a sealed one, or null if its origin has not sealed it.</summary>
    public EnvelopeBody? TryOpen(EnvelopeBody sealedMessage)
    {
        var payload = sealedMessage.Payload.Span;
        if (payload.Length < IKeyAgreement.PointBytes + PairKey.TagBytes
            || FindOrAgree(sealedMessage.Origin, payload[..IKeyAgreement.PointBytes]) is not { } key
            || key.TryDecrypt(sealedMessage, payload[IKeyAgreement.PointBytes..]) is not { } envelope
            || !Envelope.FromWire(envelope).TryOpen(out var message))
            return null;

        // The origin must not write in another peer's name.
        var isSame = message.Origin == sealedMessage.Origin && message.Target == sealedMessage.Target
            && message.Incarnation == sealedMessage.Incarnation && message.Sequence == sealedMessage.Sequence;
        return isSame ? message : null;
    }
}
