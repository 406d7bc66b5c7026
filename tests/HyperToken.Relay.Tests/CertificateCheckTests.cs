using HyperToken.Listeners.Tls;

namespace HyperToken.Relay.Tests;

public sealed class CertificateCheckTests
{
    [Theory]
    [InlineData("relay.test", "relay.test")]
    [InlineData("south.test north.test", "north.test")]
    [InlineData("south.test northeast.test", null)]
    [InlineData("*.relays.test", null)]
    public void A_server_should_take_a_name_from_its_certificate_only_without_guessing(string names, string? own)
    {
        using var certificate = new TestCertificate(names);
        Assert.Equal(own, CertificateCheck.OwnHost(new CertificateFiles(certificate.Files).Certificate, "north"));
    }
}
