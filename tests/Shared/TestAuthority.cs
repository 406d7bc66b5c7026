using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace HyperToken.Tests.Shared;

/// <summary>A certificate authority. All roots have the same name, so that only their keys tell them apart.</summary>
internal sealed class TestAuthority(TestAuthority? parent = null)
{
    private readonly X509Certificate2 _certificate = Create(
        parent is null ? "CN=root" : "CN=intermediate", X509BasicConstraintsExtension.CreateForCertificateAuthority(), parent, days: 1);

    public string Pem => _certificate.ExportCertificatePem() + "\n";

    /// <summary>Returns a certificate for a server, with its key.</summary>
    public X509Certificate2 Issue(int days = 1, bool isClientToo = true)
    {
        Oid server = new("1.3.6.1.5.5.7.3.1"), client = new("1.3.6.1.5.5.7.3.2");
        return Create("CN=node", new X509EnhancedKeyUsageExtension(isClientToo ? [server, client] : [server], critical: false), this, days);
    }

    private static X509Certificate2 Create(string name, X509Extension purpose, TestAuthority? issuer, int days)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(purpose);
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        var (from, until) = (DateTimeOffset.UtcNow.AddDays(-2), DateTimeOffset.UtcNow.AddDays(days));
        if (issuer?._certificate is not { } signer)
            return request.CreateSelfSigned(from, until);

        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(signer, includeKeyIdentifier: true, includeIssuerAndSerial: false));
        var signature = X509SignatureGenerator.CreateForECDsa(signer.GetECDsaPrivateKey()!);
        return request.Create(signer.SubjectName, signature, from, until, RandomNumberGenerator.GetBytes(8)).CopyWithPrivateKey(key);
    }
}
