using System.Net;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Reachability;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Reachability;

public sealed class DialFilterTests
{
    private readonly PeerCounters _counters = new();

    [Theory]
    [InlineData("203.0.113.1", "198.51.100.1", true)]
    [InlineData("203.0.113.1", "peer.example", true)]
    [InlineData("203.0.113.1", "192.168.1.2", false)]
    [InlineData("203.0.113.1", "[fd00::1]", false)]
    [InlineData("203.0.113.1 10.0.0.1", "10.0.0.2", true)]
    [InlineData("203.0.113.1 10.0.0.1", "10.0.1.2", false)]
    [InlineData("10.0.0.1", "10.0.1.2", true)]
    [InlineData("10.0.0.1 2001:db8::1", "10.0.1.2", true)]
    public void A_machine_on_the_internet_should_dial_private_addresses_only_in_its_subnets(string own, string host, bool isDialled)
    {
        Assert.Equal(isDialled, FilterOn(own).Admits(ContactAt(host)));
        Assert.Equal(isDialled ? 0 : 1, _counters.PrivateDialsSkipped);
    }

    [Fact]
    public void A_bootstrap_peer_should_be_dialled_wherever_it_is()
    {
        var filter = FilterOn("203.0.113.1");
        filter.BootstrapPeers = [ContactAt("192.168.1.2")];

        Assert.True(filter.Admits(ContactAt("192.168.1.2")));
    }

    private static Contact ContactAt(string host) => new(Ids.Of(1), $"ws://{host}:4100/overlay");

    private DialFilter FilterOn(string addresses)
    {
        var ips = addresses.Split(' ').Select(IPAddress.Parse);
        var machine = new Machine([.. ips.Select(ip => (ip, new IPNetwork(ip, prefixLength: 24)))]);
        var filter = new DialFilter(_counters);
        filter.OnSignal(new MachineChanged(machine), Turns.Of(Instant.Zero, new RecordingOutput()));
        return filter;
    }
}
