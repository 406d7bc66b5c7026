using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HyperToken.Overlay.Identity;
using HyperToken.Transport.Tls;

namespace HyperToken.Tests.Sockets;

public sealed class OwnCertificateTests : LiveTestKit
{
    [Fact]
    public async Task The_certificate_should_be_disposed_when_its_peer_stops()
    {
        using var keys = KeyPair.Generate();
        var peer = await Sys.HyperToken().StartPeerAsync(new PeerOptions { Keys = keys });
        var certificate = peer.Connections.Authentication.Tls.Certificate.Get().TargetCertificate;
        Assert.Equal(peer.Id, PeerCertificate.IdOf(certificate));

        await peer.LeaveAsync();
        await AwaitConditionAsync(() => Task.FromResult(certificate.Handle == 0), WaitTimeout);
        Assert.Throws<AuthenticationException>(peer.Connections.Authentication.Tls.Certificate.Get);
    }

    [Fact]
    public void A_user_without_a_profile_should_get_the_key_store_of_the_machine() => Assert.Equal(
        X509KeyStorageFlags.MachineKeySet,
        PeerCertificate.LoadIntoAnyKeyStore(store =>
            store == X509KeyStorageFlags.MachineKeySet ? store : throw new CryptographicException()));

    [Fact]
    public void A_refusal_of_the_system_should_be_reported_and_not_be_final()
    {
        using var keys = KeyPair.Generate();
        var warnings = new List<string>();
        using var own = new OwnCertificate(
            () => warnings is [] ? throw new CryptographicException("No store.") : PeerCertificate.Create(keys))
        {
            Warn = warnings.Add,
        };
        Assert.Throws<AuthenticationException>(own.Get);
        Assert.Contains("No store.", Assert.Single(warnings));
        Assert.Equal(keys.Id, PeerCertificate.IdOf(own.Get().TargetCertificate));
    }
}
