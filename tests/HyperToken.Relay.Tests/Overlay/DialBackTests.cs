using System.Net;
using System.Net.Sockets;
using HyperToken.Overlay.Wire;
using HyperToken.Transport.Sockets;

namespace HyperToken.Relay.Tests.Overlay;

public sealed class DialBackTests
{
    [Theory]
    [InlineData("203.0.113.1:5000", "ws://127.0.0.1", nameof(DialBackOutcome.Unreachable))]
    [InlineData("::ffff:203.0.113.1:5000", "ws://127.0.0.1", nameof(DialBackOutcome.Unreachable))]
    [InlineData("[2001:db8::1]:5000", "ws://inside.test", nameof(DialBackOutcome.Unreachable))]
    [InlineData("10.0.0.2:5000", "ws://inside.test", nameof(DialBackOutcome.Unreachable))]
    [InlineData("127.0.0.1:5000", "ws://127.0.0.1", nameof(DialBackOutcome.Declined))]
    [InlineData("10.0.0.2:5000", "ws://unknown.test", nameof(DialBackOutcome.Declined))]
    [InlineData("10.0.0.2:5000", "http://127.0.0.1", nameof(DialBackOutcome.Declined))]
    public async Task A_neighbour_should_not_make_a_peer_dial_a_port_of_its_own_machine(string source, string claimed, string outcome)
    {
        using var service = new TcpListener(IPAddress.Loopback, port: 0);
        service.Start();
        await using var witness = await NetworkPeer.StartAsync();
        var dialBacks = new DialBacks(witness.Peer.Connections.Authentication, witness.Peer.Settings.Link, witness.Address)
        {
            Resolve = static (name, _) => name == "inside.test"
                ? Task.FromResult<IPAddress[]>([IPAddress.Loopback])
                : Task.FromException<IPAddress[]>(new SocketException((int)SocketError.HostNotFound)),
        };

        var request = new DialBackFrame(Request: 1, $"{claimed}:{((IPEndPoint)service.LocalEndpoint).Port}/overlay");
        var result = await dialBacks.TryAsync(default, source, request);

        Assert.Equal(outcome, result.ToString());
        Assert.False(service.Pending());
    }
}
