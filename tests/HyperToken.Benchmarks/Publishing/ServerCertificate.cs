using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;

namespace HyperToken.Benchmarks.Publishing;

/// <summary>
/// A self-signed certificate for loopback, in temporary files. HyperToken encrypts its links, so the systems beside it use TLS too.
/// </summary>
internal sealed class ServerCertificate : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hypertoken-tls");

    public ServerCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        var request = new CertificateRequest("CN=benchmark", key, HashAlgorithmName.SHA256) { CertificateExtensions = { names.Build() } };
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(CertificatePath, certificate.ExportCertificatePem());
        File.WriteAllText(KeyPath, key.ExportPkcs8PrivateKeyPem());
        File.WriteAllBytes(PfxPath, certificate.Export(X509ContentType.Pfx));
    }

    public string CertificatePath => Path.Combine(_folder.FullName, "server.crt");

    public string KeyPath => Path.Combine(_folder.FullName, "server.key");

    /// <summary>The settings that turn on Akka.Remote's own TLS.</summary>
    public string AkkaRemoteHocon => $$"""
        akka.remote.dot-netty.tcp {
          enable-ssl = on
          ssl { certificate.path = {{JsonSerializer.Serialize(PfxPath)}}, suppress-validation = on }
        }
        """;

    private string PfxPath => Path.Combine(_folder.FullName, "server.pfx");

    /// <summary>Writes the settings for TLS between clients and a server of NATS, and between servers. Returns the file.</summary>
    public string WriteNatsConfig(bool isCluster)
    {
        var certificate = JsonSerializer.Serialize(CertificatePath);
        var key = JsonSerializer.Serialize(KeyPath);
        var tls = $"cert_file: {certificate}, key_file: {key}, timeout: {NatsServer.StartTimeout.TotalSeconds}";
        var routes = isCluster ? $"cluster {{ tls {{ {tls}, ca_file: {certificate} }} }}" : "";
        var path = Path.Combine(_folder.FullName, $"{Guid.NewGuid()}.conf");
        File.WriteAllText(path, $"tls {{ {tls} }}\n{routes}\n");
        return path;
    }

    public void Dispose() => _folder.Delete(recursive: true);
}
