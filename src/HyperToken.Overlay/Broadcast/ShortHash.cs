using System.Security.Cryptography;

namespace HyperToken.Overlay.Broadcast;

/// <summary>The first 16 bytes of a SHA-256, as used in message ids and hash trees.</summary>
internal static class ShortHash
{
    public const int Size = 16;

    /// <summary>Reused, because for short inputs creating the hash object takes longer than computing the hash.</summary>
    [ThreadStatic]
    private static IncrementalHash? _sha256;

    public static void Compute(ReadOnlySpan<byte> input, Span<byte> hash)
    {
        Span<byte> full = stackalloc byte[SHA256.HashSizeInBytes];
        var sha256 = _sha256 ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        sha256.AppendData(input);
        sha256.GetHashAndReset(full);
        full[..Size].CopyTo(hash);
    }
}
