using System.Buffers.Binary;
using System.Security.Cryptography;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Encrypts the messages between this peer and one other with AES-256-GCM. HKDF derives a key for each direction and incarnation from the
/// pair's secret, so a message's sequence number can be its nonce.
/// </summary>
internal sealed class PairKey(byte[] secret) : IDisposable
{
    public const int TagBytes = 16;

    private const int KeyBytes = 32;
    private const int NonceBytes = 12;

    /// <summary>A pair uses four: each direction has one for whole messages and one for chunks.</summary>
    private const int MaxCiphers = 8;

    private readonly Dictionary<(PeerId Origin, ulong Incarnation), AesGcm> _ciphers = [];

    private static ReadOnlySpan<byte> Domain => "hypertoken direct message v1\0"u8;

    /// <summary>
    /// The contact that has lately carried a message straight from the other peer, and so can reach it. Null if none has.
    /// </summary>
    public Contact? WayBack { get; set; }

    /// <summary>For the other peer's messages.</summary>
    public ReplayGuard Replays { get; } = new();

    /// <summary>Writes the ciphertext, followed by its tag.</summary>
    public void Encrypt(EnvelopeBody message, ReadOnlySpan<byte> plain, Span<byte> encrypted)
    {
        Span<byte> nonce = stackalloc byte[NonceBytes];
        WriteNonce(message, nonce);
        CipherOf(message).Encrypt(nonce, plain, encrypted[..^TagBytes], encrypted[^TagBytes..]);
    }

    /// <summary>Returns null unless the message's origin has encrypted these bytes for this message.</summary>
    public byte[]? TryDecrypt(EnvelopeBody message, ReadOnlySpan<byte> encrypted)
    {
        Span<byte> nonce = stackalloc byte[NonceBytes];
        WriteNonce(message, nonce);
        var plain = new byte[encrypted.Length - TagBytes];
        try
        {
            CipherOf(message).Decrypt(nonce, encrypted[..^TagBytes], encrypted[^TagBytes..], plain);
            return plain;
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }

    public void Dispose()
    {
        DropCiphers();
        CryptographicOperations.ZeroMemory(secret);
    }

    private static void WriteNonce(EnvelopeBody message, Span<byte> nonce)
    {
        nonce.Clear();
        BinaryPrimitives.WriteUInt64BigEndian(nonce[^sizeof(ulong)..], message.Sequence);
    }

    private AesGcm CipherOf(EnvelopeBody message)
    {
        if (_ciphers.TryGetValue((message.Origin, message.Incarnation), out var cipher))
            return cipher;

        if (_ciphers.Count == MaxCiphers)
            DropCiphers();

        Span<byte> info = stackalloc byte[(2 * PeerId.Size) + sizeof(ulong)];
        message.Origin.Write(info);
        message.Target!.Value.Write(info[PeerId.Size..]);
        BinaryPrimitives.WriteUInt64BigEndian(info[(2 * PeerId.Size)..], message.Incarnation);

        Span<byte> key = stackalloc byte[KeyBytes];
        HKDF.DeriveKey(HashAlgorithmName.SHA256, secret, key, salt: Domain, info);
        return _ciphers[(message.Origin, message.Incarnation)] = new AesGcm(key, TagBytes);
    }

    private void DropCiphers()
    {
        foreach (var cipher in _ciphers.Values)
            cipher.Dispose();

        _ciphers.Clear();
    }
}
