using System.Security.Cryptography;

namespace HyperToken.Overlay.Identity;

/// <summary>Imports keys into the operating system's cryptography library, with the same behaviour on every platform.</summary>
internal static class KeyImport
{
    /// <summary>Whether an exception means that a key is invalid. Windows reports a point off the curve as an unsupported curve.</summary>
    public static bool IsInvalidKey(Exception failure) => failure is CryptographicException or PlatformNotSupportedException;

    /// <summary>Imports a SubjectPublicKeyInfo. Returns false if the system refuses it.</summary>
    public static bool TryImportPublic(ECDsa key, ReadOnlySpan<byte> publicKey)
    {
        try
        {
            key.ImportSubjectPublicKeyInfo(publicKey, out _);
            return true;
        }
        catch (Exception failure) when (IsInvalidKey(failure))
        {
            return false;
        }
    }

    /// <summary>Verifies a signature. Also returns false for an invalid key, which some platforms detect only on first use.</summary>
    public static bool Verify(ECDsa key, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature)
    {
        try
        {
            return key.VerifyData(data, signature, HashAlgorithmName.SHA256);
        }
        catch (Exception failure) when (IsInvalidKey(failure))
        {
            return false;
        }
    }

    /// <summary>
    /// Imports a PKCS #8 key as raw parameters, because Windows itself reads that format only for a user whose profile is loaded.
    /// </summary>
    /// <returns>The number of bytes read.</returns>
    public static int ImportPrivate(ECDsa key, ReadOnlySpan<byte> privateKey)
    {
        using var parser = new Parser(key);
        parser.ImportPkcs8PrivateKey(privateKey, out var read);
        return read;
    }

    /// <summary>
    /// Borrows the PKCS #8 parser of <see cref="ECDsa"/>, which passes the raw key to <c>ImportParameters</c> and zeroes it afterwards.
    /// </summary>
    private sealed class Parser(ECDsa target) : ECDsa
    {
        public override void ImportParameters(ECParameters parameters) => target.ImportParameters(parameters);

        public override byte[] SignHash(byte[] hash) => throw new NotSupportedException();

        public override bool VerifyHash(byte[] hash, byte[] signature) => throw new NotSupportedException();
    }
}
