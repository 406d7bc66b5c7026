using System.Security.Cryptography;

namespace HyperToken.Overlay.Identity;

/// <summary>Diffie-Hellman over P-256, between the keys of two ids. An id is the hash of its key, so nobody can slip in another.</summary>
internal sealed class KeyAgreement(KeyPair keys) : IKeyAgreement
{
    private readonly ECDiffieHellman _own = keys.CreateDiffieHellman();

    public ReadOnlyMemory<byte> Point => keys.Point;

    public byte[]? TryAgree(in PeerId other, ReadOnlySpan<byte> point)
    {
        byte[] publicKey = [.. KeyPair.PublicKeyStart, .. point];
        if (publicKey.Length != KeyPair.PublicKeyBytes || PeerId.FromPublicKey(publicKey) != other)
            return null;

        try
        {
            using var theirs = ECDiffieHellman.Create();
            theirs.ImportSubjectPublicKeyInfo(publicKey, out _);
            using var theirPublicKey = theirs.PublicKey;
            return _own.DeriveRawSecretAgreement(theirPublicKey);
        }
        catch (Exception failure) when (KeyImport.IsInvalidKey(failure))
        {
            return null;
        }
    }
}
