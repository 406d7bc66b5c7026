using System.Buffers.Text;
using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using HyperToken.Common.UserInput;
using HyperToken.Configuration;
using HyperToken.Node.CommandLine;
using Microsoft.IdentityModel.Tokens;

namespace HyperToken.Node.Relay;

/// <summary>Reads the keys that validate JWTs: public keys or certificates in PEM, or HS256 secrets, one per line.</summary>
internal static class JwtKeyFile
{
    public const string Option = "--jwt-key-file";

    /// <summary>RFC 7518 requires a secret at least as long as the hash.</summary>
    private const int MinSecretLength = 32;

    private const string PemDelimiter = "-----";

    /// <summary>Substrings that identify a JWK, an XML key or the URL of a key.</summary>
    private static readonly string[] PublicKeyMarkers = ["\"kty\"", "<RSAKeyValue>", "https://", "http://"];

    /// <exception cref="UsageException">The file cannot be used.</exception>
    public static List<SecurityKey> Read(string path)
    {
        try
        {
            var text = InputFile.ReadText(path);
            return text.Contains(PemDelimiter, StringComparison.Ordinal) ? ReadPublicKeys(path, text) : ReadSecrets(path, text);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UsageException($"{Option} {path} cannot be read: {unreadable.Message} Name a readable file.");
        }
    }

    private static List<SecurityKey> ReadPublicKeys(string path, string text)
    {
        var keys = new List<SecurityKey>();
        var at = 0;
        while (PemEncoding.TryFind(text.AsSpan(at), out var found))
        {
            var start = at + found.Location.Start.Value;
            var end = at + found.Location.End.Value;
            CheckTextBetweenKeys(at, start);
            keys.Add(PublicKeyOf(text[start..end]) ?? CertifiedKeyOf(text[start..end]) ?? throw NoKey(start));
            at = end;
        }

        CheckTextBetweenKeys(at, text.Length);
        return keys;

        // Rejects a damaged key or a secret between the keys. PEM allows any text there, so it would be skipped silently.
        void CheckTextBetweenKeys(int from, int to)
        {
            foreach (var line in text[from..to].Split('\n'))
            {
                if (!line.TrimStart().StartsWith('#')
                    && (line.Contains(PemDelimiter, StringComparison.Ordinal) || LooksLikeSecret(line.Trim())))
                    throw NoKey(from);

                from += line.Length + 1;
            }
        }

        UsageException NoKey(int index) => new(
            $"{Option} {path}: line {text.AsSpan(0, index).Count('\n') + 1} does not begin a whole public key or certificate "
            + "for RSA or ECDSA. A file has either keys or secrets. Make a key with: openssl pkey -in KEY -pubout");
    }

    private static bool LooksLikeSecret(string line) => line.Length >= MinSecretLength && !line.Any(char.IsWhiteSpace);

    private static SecurityKey? PublicKeyOf(string pem) =>
        Import(RSA.Create(), pem) is { } rsa ? new RsaSecurityKey(rsa)
        : Import(ECDsa.Create(), pem) is { } curve ? new ECDsaSecurityKey(curve)
        : null;

    /// <summary>Issuers use a certificate only to wrap their key, so its dates and its signer do not matter.</summary>
    private static SecurityKey? CertifiedKeyOf(string pem)
    {
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(pem);
            return PublicKeyOf(PemEncoding.WriteString("PUBLIC KEY", certificate.PublicKey.ExportSubjectPublicKeyInfo()));
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    private static TKey? Import<TKey>(TKey key, string pem)
        where TKey : AsymmetricAlgorithm
    {
        try
        {
            key.ImportFromPem(pem);
            return key;
        }
        catch (Exception wrong) when (wrong is CryptographicException or ArgumentException or PlatformNotSupportedException)
        {
            key.Dispose();
            return null;
        }
    }

    private static List<SecurityKey> ReadSecrets(string path, string text)
    {
        // A public key must not be used as a secret: anyone could forge JWTs with it.
        if (PublicKeyMarkers.Any(mark => text.Contains(mark, StringComparison.Ordinal)) || text.Split('\n').Append(text).Any(IsBareKey))
        {
            throw new UsageException($"{Option} {path} seems to have a public key or its address. "
                + "Save the key in PEM, which begins with -----BEGIN PUBLIC KEY-----.");
        }

        var secrets = SecretFile.Read(Option, path, SettingsReader.MaxSecrets);
        return secrets.All(secret => secret.Length >= MinSecretLength)
            ? [.. secrets.Select(secret => new SymmetricSecurityKey(Encoding.ASCII.GetBytes(secret)))]
            : throw new UsageException(
                $"{Option} {path} has a secret of under {MinSecretLength} characters. Make one with: hypertoken new-secret FILE");
    }

    /// <summary>Whether a text is PEM without its first and last line, as Keycloak shows keys.</summary>
    private static bool IsBareKey(string text)
    {
        var bytes = Base64.IsValid(text) ? Convert.FromBase64String(text) : [];

        // A key is one DER sequence whose first element is a sequence (SubjectPublicKeyInfo) or an integer (PKCS #1).
        return AsnDecoder.TryReadEncodedValue(bytes, AsnEncodingRules.DER, out var tag, out var content, out _, out var length)
            && tag == Asn1Tag.Sequence && length == bytes.Length
            && Asn1Tag.TryDecode(bytes.AsSpan(content), out var first, out _) && (first == Asn1Tag.Sequence || first == Asn1Tag.Integer);
    }
}
