using System.Security.Cryptography;

namespace HyperToken.Overlay.Broadcast;

/// <summary>The first 16 bytes of a SHA-256, of which message ids and hash trees consist.</summary>
internal static class ShortHash
{
    public const int Size = 16;

    /// <summary>For short inputs, setting a hash up takes longer than computing it.</summary>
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
