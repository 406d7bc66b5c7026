using System.Text;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Handshake;

/// <summary>
/// Mutual authentication of a network link, before anything else is sent (docs/reference/protocol.md, "Handshake"). Each side sends a
/// challenge with its protocol versions, a fresh nonce and its public key. It answers the other side's challenge with a proof: a signature
/// over both nonces, both ids and its own role on the link. A proof is therefore valid on one link in one direction, and can be neither
/// replayed nor reflected. If the network has a secret, the proof also shows that the sender knows the secret. The
/// network's names follow the proof, so that a peer of another network gets no other frame.
/// </summary>
internal sealed class LinkHandshake
{
    /// <summary>The length of a nonce in bytes.</summary>
    public const int NonceBytes = 32;

    /// <summary>The length in bytes of the longest handshake frame.</summary>
    public const int MaxFrameBytes = FrameLayout.PrefixBytes + NetworkNames.MaxTextLength;

    private const byte ChallengeKind = 30;
    private const byte ProofKind = 31;
    private const byte NamesKind = 25;
    private const int NonceAt = FrameLayout.PrefixBytes + 2;
    private const int PublicKeyAt = NonceAt + NonceBytes;
    private const int ChallengeBytes = PublicKeyAt + KeyPair.PublicKeyBytes;
    private const int ProofBytes = FrameLayout.PrefixBytes + KeyPair.SignatureBytes;
    private const int ProofWithSecretBytes = ProofBytes + NetworkSecret.ProofBytes;

    private readonly KeyPair _keys;
    private readonly bool _isDialler;
    private readonly PeerId? _expected;
    private readonly byte[] _nonce;
    private readonly byte[] _theirNonce = new byte[NonceBytes];
    private readonly byte[] _theirKey = new byte[KeyPair.PublicKeyBytes];
    private Step _step = Step.Challenge;

    /// <summary>Begins a handshake.</summary>
    /// <param name="keys">This side's key.</param>
    /// <param name="isDialler">Whether this side dialled.</param>
    /// <param name="nonce">32 unpredictable bytes that were never used before.</param>
    /// <param name="expected">The peer that was dialled, or null if only its address was known or this side accepted the link.</param>
    /// <exception cref="ArgumentException">The nonce does not have 32 bytes.</exception>
    public LinkHandshake(KeyPair keys, bool isDialler, ReadOnlySpan<byte> nonce, PeerId? expected = null)
    {
        ArgumentNullException.ThrowIfNull(keys);
        if (nonce.Length != NonceBytes)
            throw new ArgumentException($"A nonce must have {NonceBytes} bytes, but this one has {nonce.Length}.", nameof(nonce));

        _keys = keys;
        _isDialler = isDialler;
        _expected = expected;
        _nonce = nonce.ToArray();
        Challenge = CreateChallenge();
    }

    /// <summary>The network's secret, or null if everybody may join.</summary>
    public NetworkSecret? Secret { private get; init; }

    /// <summary>The name of this side's network, and the others that it accepts.</summary>
    public NetworkNames Names { get; init; } = NetworkNames.None;

    private enum Step
    {
        Challenge,
        Proof,
        Names,
        Proven,
        Failed,
    }

    private static ReadOnlySpan<byte> Domain => "hypertoken link v1\0"u8;

    /// <summary>This side's first frame.</summary>
    public ReadOnlyMemory<byte> Challenge { get; }

    /// <summary>Whether the other side has proven its identity.</summary>
    public bool IsProven => _step == Step.Proven;

    /// <summary>The other side's id. It is unverified until <see cref="IsProven"/> is true.</summary>
    public PeerId Remote { get; private set; }

    /// <summary>The fingerprint of the secret that the other side has proven; null without one.</summary>
    internal string? ProvenSecretFingerprint { get; private set; }

    /// <summary>The other side's names. A side that sends none has the empty name.</summary>
    public NetworkNames RemoteNames { get; private set; } = NetworkNames.None;

    /// <summary>The frame to send right after this side's proof; empty unless both challenges have a <see cref="NameOffer"/>.</summary>
    public ReadOnlyMemory<byte> NamesFrame => ExchangesNames ? CreateNamesFrame() : default;

    private bool ExchangesNames => NameOffer.IsIn(_nonce) && NameOffer.IsIn(_theirNonce);

    /// <summary>Whether the challenges agree on TLS. Then no proof is sent, and the handshake begins again inside TLS.</summary>
    internal bool AgreesOnTls => TlsOffer.IsAgreed(_nonce, _theirNonce);

    /// <summary>Processes the next frame from the other side.</summary>
    /// <param name="frame">The frame.</param>
    /// <param name="reply">The frame to send back, or empty.</param>
    /// <returns>The reason why the handshake failed, or <see cref="HandshakeError.None"/>. Close the link if it failed.</returns>
    /// <exception cref="InvalidOperationException">The handshake has already ended.</exception>
    public HandshakeError Receive(ReadOnlySpan<byte> frame, out ReadOnlyMemory<byte> reply)
    {
        reply = default;
        var error = _step switch
        {
            Step.Challenge => OnChallenge(frame, out reply),
            Step.Proof => OnProof(frame),
            Step.Names => OnNames(frame),
            _ => throw new InvalidOperationException("The handshake has already ended."),
        };
        if (error != HandshakeError.None)
            _step = Step.Failed;

        return error;
    }

    private HandshakeError OnChallenge(ReadOnlySpan<byte> frame, out ReadOnlyMemory<byte> reply)
    {
        reply = default;

        // Bytes 2 and 3 are the lowest and the highest protocol version that the sender supports.
        if (frame.Length < NonceAt || frame[0] != FrameCodec.Version || frame[1] != ChallengeKind || frame[2] > frame[3])
            return HandshakeError.Malformed;
        if (frame[2] > FrameCodec.Version || frame[3] < FrameCodec.Version)
            return HandshakeError.Version;
        if (frame.Length != ChallengeBytes)
            return HandshakeError.Malformed;

        frame.Slice(NonceAt, NonceBytes).CopyTo(_theirNonce);
        frame[PublicKeyAt..].CopyTo(_theirKey);
        Remote = PeerId.FromPublicKey(_theirKey);
        if (Remote == _keys.Id)
            return HandshakeError.Self;
        if (_expected is { } expected && expected != Remote)
            return HandshakeError.WrongPeer;

        // A side that knows no names must not get a proof, or it would take the link for open.
        if (!ExchangesNames && !Names.LinksWith(RemoteNames))
            return HandshakeError.OtherName;

        var signed = SignedBytes(_isDialler, _keys.Id, Remote, _nonce, _theirNonce);
        var proof = FrameLayout.CreateFrame((FrameKind)ProofKind, Secret is null ? ProofBytes : ProofWithSecretBytes);
        _keys.Sign(signed).CopyTo(proof, FrameLayout.PrefixBytes);
        Secret?.Prove(signed).CopyTo(proof, ProofBytes);
        reply = proof;
        _step = Step.Proof;
        return HandshakeError.None;
    }

    private HandshakeError OnProof(ReadOnlySpan<byte> frame)
    {
        if (frame.Length is not (ProofBytes or ProofWithSecretBytes) || frame[0] != FrameCodec.Version || frame[1] != ProofKind)
            return HandshakeError.Malformed;

        var signed = SignedBytes(!_isDialler, Remote, _keys.Id, _theirNonce, _nonce);
        if (!KeyPair.Verify(_theirKey, signed, frame[FrameLayout.PrefixBytes..ProofBytes]))
            return HandshakeError.BadProof;

        ProvenSecretFingerprint = Secret?.Verify(signed, frame[ProofBytes..]);
        if (Secret is null ? frame.Length != ProofBytes : ProvenSecretFingerprint is null)
            return HandshakeError.OtherNetwork;

        _step = ExchangesNames ? Step.Names : Step.Proven;
        return HandshakeError.None;
    }

    private HandshakeError OnNames(ReadOnlySpan<byte> frame)
    {
        if (frame is not [FrameCodec.Version, NamesKind, .. var text]
            || NetworkNames.Of(Encoding.Latin1.GetString(text).Split(',')) is not { } names)
            return HandshakeError.Malformed;

        RemoteNames = names;
        if (!Names.LinksWith(names))
            return HandshakeError.OtherName;

        _step = Step.Proven;
        return HandshakeError.None;
    }

    private byte[] CreateNamesFrame()
    {
        var frame = FrameLayout.CreateFrame((FrameKind)NamesKind, FrameLayout.PrefixBytes + Names.Text.Length);
        Encoding.Latin1.GetBytes(Names.Text, frame.AsSpan(FrameLayout.PrefixBytes));
        return frame;
    }

    private byte[] CreateChallenge()
    {
        var frame = FrameLayout.CreateFrame((FrameKind)ChallengeKind, ChallengeBytes);
        frame[2] = FrameCodec.Version;
        frame[3] = FrameCodec.Version;
        _nonce.CopyTo(frame, NonceAt);
        _keys.PublicKey.Span.CopyTo(frame.AsSpan(PublicKeyAt));
        return frame;
    }

    private static byte[] SignedBytes(
        bool isDialler, in PeerId signer, in PeerId other, ReadOnlySpan<byte> signersNonce, ReadOnlySpan<byte> othersNonce)
    {
        var bytes = new byte[Domain.Length + 2 + (2 * PeerId.Size) + (2 * NonceBytes)];
        Domain.CopyTo(bytes);
        var at = Domain.Length;
        bytes[at++] = FrameCodec.Version;
        bytes[at++] = isDialler ? (byte)1 : (byte)2;
        signer.Write(bytes.AsSpan(at));
        at += PeerId.Size;
        other.Write(bytes.AsSpan(at));
        at += PeerId.Size;
        signersNonce.CopyTo(bytes.AsSpan(at));
        othersNonce.CopyTo(bytes.AsSpan(at + NonceBytes));
        return bytes;
    }
}

/// <summary>The reason why a handshake failed.</summary>
internal enum HandshakeError
{
    /// <summary>The handshake did not fail.</summary>
    None = 0,

    /// <summary>A frame was malformed.</summary>
    Malformed,

    /// <summary>The two sides have no protocol version in common.</summary>
    Version,

    /// <summary>The peer dialled itself.</summary>
    Self,

    /// <summary>A peer other than the dialled one answered.</summary>
    WrongPeer,

    /// <summary>The other side does not own the key it presented, or replayed an old proof.</summary>
    BadProof,

    /// <summary>The other side belongs to another network: the secrets differ, or only one side has a secret.</summary>
    OtherNetwork,

    /// <summary>Neither side accepts the name of the other's network.</summary>
    OtherName,
}
