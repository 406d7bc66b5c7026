using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Event;

namespace HyperToken.Clustering.Tests;

public sealed class ClusterTlsTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();
    private readonly TestAuthority _root = new();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public void Every_authority_in_the_file_should_be_trusted()
    {
        TestAuthority[] authorities = [_root, new(_root), new()];
        File.WriteAllLines(_file, authorities.Select(authority => authority.Pem));

        Assert.All(authorities, authority => Assert.True(Admits(authority.Issue())));
    }

    [Fact]
    public void Foreign_expired_server_only_and_missing_certificates_should_be_refused_even_if_the_machine_accepts_them()
    {
        File.WriteAllText(_file, _root.Pem);

        Assert.False(Admits(new TestAuthority().Issue()));
        Assert.False(Admits(_root.Issue(days: -1)));
        Assert.False(Admits(_root.Issue(isClientToo: false)));
        Assert.False(Admits(null));
    }

    [Fact]
    public void A_file_without_a_certificate_should_be_refused_by_name() =>
        Assert.Contains(_file, Assert.Throws<CryptographicException>(() => ClusterTls.TrustOnly(_file)).Message);

    private bool Admits(X509Certificate2? certificate) =>
        ClusterTls.TrustOnly(_file)(certificate, null, "a node", SslPolicyErrors.None, NoLogger.Instance);
}
