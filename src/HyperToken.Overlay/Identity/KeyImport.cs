using System.Security.Cryptography;

namespace HyperToken.Overlay.Identity;

/// <summary>Hands keys to the operating system's cryptography, with the same result on every system.</summary>
internal static class KeyImport
{
    /// <summary>
    /// Whether an exception says that a key is bad. For a point off the curve, Windows says that it does not support the curve.
    /// </summary>
    public static bool IsRefusal(Exception failure) => failure is CryptographicException or PlatformNotSupportedException;

    /// <summary>Imports a SubjectPublicKeyInfo. Returns false if the system refuses it.</summary>
    public static bool TryPublic(ECDsa key, ReadOnlySpan<byte> publicKey)
    {
        try
        {
            key.ImportSubjectPublicKeyInfo(publicKey, out _);
            return true;
        }
        catch (Exception failure) when (IsRefusal(failure))
        {
            return false;
        }
    }

    /// <summary>Verifies a signature. A system may look at the key only now, and refuse it.</summary>
    public static bool Verifies(ECDsa key, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature)
    {
        try
        {
            return key.VerifyData(data, signature, HashAlgorithmName.SHA256);
        }
        catch (Exception failure) when (IsRefusal(failure))
        {
            return false;
        }
    }

    /// <summary>
    /// Imports PKCS #8 as plain numbers, because Windows itself reads that format only for a user whose profile is loaded.
    /// </summary>
    /// <returns>The number of bytes that the key takes.</returns>
    public static int Private(ECDsa key, ReadOnlySpan<byte> privateKey)
    {
        using var parser = new Parser(key);
        parser.ImportPkcs8PrivateKey(privateKey, out var read);
        return read;
    }

    /// <summary>The base class parses the format, and clears the numbers afterwards.</summary>
    private sealed class Parser(ECDsa target) : ECDsa
    {
        public override void ImportParameters(ECParameters parameters) => target.ImportParameters(parameters);

        public override byte[] SignHash(byte[] hash) => throw new NotSupportedException();

        public override bool VerifyHash(byte[] hash, byte[] signature) => throw new NotSupportedException();
    }
}
