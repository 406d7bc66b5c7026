using System.Security.Cryptography;
using HyperToken.Node.Relay;
using Microsoft.IdentityModel.Tokens;

namespace HyperToken.Node.Tests;

/// <summary>The keys for JWTs, as people get and save them.</summary>
public sealed class JwtKeyFileTests
{
    private const string Secret = "0123456789abcdef0123456789abcdef";

    private static readonly RSA Rsa = RSA.Create(2048);
    private static readonly ECDsa Curve = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private static readonly string RsaPem = Rsa.ExportSubjectPublicKeyInfoPem(), CurvePem = Curve.ExportSubjectPublicKeyInfoPem();

    [Fact]
    public void Keys_should_be_read_with_comments_indents_and_any_line_ends()
    {
        var keys = Read($"\uFEFF# the old one\r\n{RsaPem.ReplaceLineEndings("\r\n  ")}\r\n\r\nSince March:\n{CurvePem}");

        Assert.Equal([typeof(RsaSecurityKey), typeof(ECDsaSecurityKey)], keys.Select(key => key.GetType()));
    }

    [Fact]
    public void Secrets_in_hex_and_base64_should_be_read_as_their_characters()
    {
        var keys = Read($"{Secret}\nMIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQE=\n");

        Assert.Equal([32 * 8, 44 * 8], keys.Cast<SymmetricSecurityKey>().Select(key => key.KeySize));
    }

    [Fact]
    public void A_public_key_in_another_form_should_never_serve_as_a_secret()
    {
        string[] forms =
        [
            Convert.ToBase64String(Rsa.ExportSubjectPublicKeyInfo()),
            Convert.ToBase64String(Rsa.ExportRSAPublicKey()),
            $"{Secret}\n{Convert.ToBase64String(Curve.ExportSubjectPublicKeyInfo())}",
            string.Join('\n', CurvePem.Split('\n')[1..^1]),
            Rsa.ToXmlString(includePrivateParameters: false),
            $$"""{"keys":[{"kty":"RSA","e":"AQAB","n":"{{Base64UrlEncoder.Encode(Rsa.ExportParameters(false).Modulus)}}"}]}""",
            "https://app.example/.well-known/jwks.json",
        ];

        Assert.All(forms, form => Assert.Contains("in PEM", RefusalOf(form)));
    }

    [Fact]
    public void A_damaged_key_or_a_secret_beside_a_good_key_should_not_be_skipped()
    {
        Assert.Contains("line 5 ", RefusalOf($"{CurvePem}\n{RsaPem[..^30]}"));
        Assert.Contains("line 1 ", RefusalOf($"{RsaPem.Replace("MII", "M?I", StringComparison.Ordinal)}\n{CurvePem}"));
        Assert.Contains("line 5 ", RefusalOf($"{CurvePem}\n{Secret}"));
    }

    private static List<SecurityKey> Read(string text)
    {
        using var file = new TemporaryFile(text);
        return JwtKeyFile.Read(file.Path);
    }

    private static string RefusalOf(string text) => Assert.Throws<UsageException>(() => Read(text)).Message;
}
