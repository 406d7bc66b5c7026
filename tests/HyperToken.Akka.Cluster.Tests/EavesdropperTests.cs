using System.Net;
using HyperToken.Relay.Tests.Overlay;

namespace HyperToken.Clustering.Tests;

/// <summary>An eavesdropper on the network between two members must not be able to read their topics.</summary>
public sealed class EavesdropperTests
{
    [Theory]
    [InlineData("", false)]
    [InlineData("hypertoken.network-secret = the-secret-of-a-network", false)]
    [InlineData("hypertoken.link.encryption = off", true)]
    public async Task Orders_should_be_legible_on_Akka_Remote_only_without_encryption(string setting, bool isLegible)
    {
        var port = Ports.Free();
        await using var wire = new Wire(new IPEndPoint(IPAddress.Loopback, port));
        var behindWire = $"akka.remote.dot-netty.tcp {{ port = {port}, public-port = {new Uri(wire.Address).Port} }}";
        await using var billing = await ClusterNode.StartAsync(config: $"{setting}\n{behindWire}");
        await using var shop = await ClusterNode.StartAsync(billing, config: setting);
        await ClusterNode.UntilLinkedAsync([billing, shop]);

        await shop.PublishAsync("an order of tea");

        await Poll.UntilAsync(() => billing.Received.Contains("an order of tea"), "the order has arrived");
        Assert.Equal(isLegible, wire.HasSeen("an order of tea"));
    }

    [Fact]
    public async Task A_member_without_encryption_should_get_no_link()
    {
        await using var usual = await ClusterNode.StartAsync();
        await using var plain = await ClusterNode.StartAsync(usual, config: "hypertoken.link.encryption = off");

        await usual.Log.WaitForTextAsync("does not encrypt its links");

        Assert.Empty((await usual.Peer.Peer.InspectAsync()).Links);
    }

    [Fact]
    public async Task The_messages_of_a_member_without_signatures_should_be_refused_and_both_should_say_why()
    {
        await using var usual = await ClusterNode.StartAsync();
        await using var unsigned = await ClusterNode.StartAsync(usual, config: "hypertoken.signatures = off");
        await ClusterNode.UntilLinkedAsync([usual, unsigned]);

        await unsigned.PublishAsync("an order of tea");

        await Poll.UntilAsync(async () => (await usual.Peer.Peer.InspectAsync()).Counters.UnsignedRefused > 0, "the order is refused");
        Assert.Empty(usual.Received);
        await usual.Log.WaitForTextAsync("hypertoken.signatures = off");
        await unsigned.Log.WaitForTextAsync("hypertoken.signatures = off");
    }
}
