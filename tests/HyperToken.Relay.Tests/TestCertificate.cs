using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace HyperToken.Relay.Tests;

/// <summary>A self-signed certificate with its key, in a temporary file.</summary>
internal sealed class TestCertificate : IDisposable
{
    /// <param name="names">The host names, separated by spaces.</param>
    /// <param name="daysLeft">When its 30 days end.</param>
    public TestCertificate(string names = "localhost", int daysLeft = 10)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256);
        var hosts = new SubjectAlternativeNameBuilder();
        Array.ForEach(names.Split(' '), hosts.AddDnsName);
        request.CertificateExtensions.Add(hosts.Build());
        var end = DateTimeOffset.UtcNow.AddDays(daysLeft);
        using var certificate = request.CreateSelfSigned(end.AddDays(-30), end);
        File.WriteAllLines(Files.Path, [certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem()]);
    }

    public ServerCertificate Files { get; } = new(Path.GetTempFileName());

    public void Dispose() => File.Delete(Files.Path);
}
