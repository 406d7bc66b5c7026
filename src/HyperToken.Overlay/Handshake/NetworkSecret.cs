using System.Security.Cryptography;

namespace HyperToken.Overlay.Handshake;

/// <summary>
/// A secret that all peers of a network share. In a <see cref="LinkHandshake"/> each side proves that it knows the secret, without sending
/// it. So only those who know it can join, and networks with different secrets stay apart.
/// </summary>
public sealed class NetworkSecret
{
    /// <summary>The minimum length of a secret in characters.</summary>
    public const int MinLength = 16;

    internal const int ProofBytes = HMACSHA256.HashSizeInBytes;

    /// <summary>
    /// The number of PBKDF2 iterations. An eavesdropper can brute-force the secret offline from one handshake, so each guess must be
    /// expensive.
    /// </summary>
    private const int Iterations = 100_000;

    private readonly (byte[] Key, string Fingerprint)[] _keys;

    /// <summary>Derives a key from the secret. This takes some hundredths of a second.</summary>
    /// <param name="text">The secret. It should be randomly generated.</param>
    /// <exception cref="ArgumentException">The secret is too short.</exception>
    public NetworkSecret(string text) => _keys = [Derive(text)];

    /// <summary>For rotating the secret: this peer proves the first secret, and accepts all of them.</summary>
    internal NetworkSecret(IEnumerable<string> texts) => _keys = [.. texts.Select(Derive)];

    /// <summary>Identifies each secret without revealing it, in the order of the secrets.</summary>
    internal IEnumerable<string> Fingerprints => _keys.Select(each => each.Fingerprint);

    /// <summary>Proves knowledge of the secret in one handshake and one direction.</summary>
    /// <param name="signed">The bytes that the same side signs with its key.</param>
    internal byte[] Prove(ReadOnlySpan<byte> signed) => HMACSHA256.HashData(_keys[0].Key, signed);

    /// <summary>Returns the fingerprint of the secret that made a proof, or null if none of these did.</summary>
    internal string? Verify(ReadOnlySpan<byte> signed, ReadOnlySpan<byte> proof)
    {
        foreach (var (key, fingerprint) in _keys)
        {
            if (CryptographicOperations.FixedTimeEquals(HMACSHA256.HashData(key, signed), proof))
                return fingerprint;
        }

        return null;
    }

    private static (byte[] Key, string Fingerprint) Derive(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (text.Length < MinLength)
            throw new ArgumentException(
                $"A network secret must have at least {MinLength} characters, but this one has {text.Length}.", nameof(text));

        var key = Rfc2898DeriveBytes.Pbkdf2(text, "hypertoken network v1"u8, Iterations, HashAlgorithmName.SHA256, ProofBytes);
        return (key, Convert.ToHexStringLower(HMACSHA256.HashData(key, "fingerprint"u8).AsSpan(0, 4)));
    }
}
