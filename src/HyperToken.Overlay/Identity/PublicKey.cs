using System.Security.Cryptography;

namespace HyperToken.Overlay.Identity;

/// <summary>
/// A peer's imported public key. Importing takes twice as long as verifying a signature, so cache the keys of peers that sign often.
/// </summary>
internal sealed class PublicKey
{
    private readonly ECDsa _key;

    private PublicKey(ECDsa key, byte[] bytes)
    {
        _key = key;
        Id = PeerId.FromPublicKey(bytes);
        Point = bytes.AsMemory(KeyPair.PublicKeyStart.Length);
    }

    /// <summary>The id that belongs to the key.</summary>
    public PeerId Id { get; }

    /// <summary>The coordinates of the key's point on the curve, as in <see cref="KeyPair.Point"/>.</summary>
    public ReadOnlyMemory<byte> Point { get; }

    /// <summary>Reads a key.</summary>
    /// <param name="point">Its <see cref="Point"/>.</param>
    /// <returns>Null if the point is not a valid key.</returns>
    public static PublicKey? TryRead(ReadOnlySpan<byte> point)
    {
        if (point.Length != KeyPair.PublicKeyBytes - KeyPair.PublicKeyStart.Length)
            return null;

        byte[] bytes = [.. KeyPair.PublicKeyStart, .. point];
        var key = ECDsa.Create();
        if (KeyImport.TryImportPublic(key, bytes))
            return new PublicKey(key, bytes);

        key.Dispose();
        return null;
    }

    /// <summary>Whether a signature over data was made with the matching private key.</summary>
    public bool Verify(ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature) =>
        signature.Length == KeyPair.SignatureBytes && KeyImport.Verify(_key, data, signature);
}
