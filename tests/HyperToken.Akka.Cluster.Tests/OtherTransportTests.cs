using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using HyperToken.Clustering.Links;

namespace HyperToken.Clustering.Tests;

/// <summary>The defaults under <c>akka.remote.dot-netty.tcp</c> are there whatever transport runs, and mean every interface.</summary>
public sealed class OtherTransportTests
{
    private const string DotNetty = "transport-class = \"Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote\"";

    private const string Defaults = $$"""
        akka.remote { enabled-transports = [akka.remote.dot-netty.tcp], dot-netty.tcp { {{DotNetty}}, hostname = "" } }
        """;

    [Fact]
    public async Task A_node_with_another_transport_should_open_its_port_at_its_own_address_and_send_short_segments()
    {
        await using var node = await ClusterNode.StartAsync(config: $$"""
            hypertoken.link.cluster-port = 0
            akka.remote {
              dot-netty.tcp.hostname = 127.0.0.2
              enabled-transports = [akka.remote.test]
              test {
                transport-class = "Akka.Remote.Transport.TestTransport, Akka.Remote"
                applied-adapters = []
                registry-key = {{nameof(OtherTransportTests)}}
                local-address = "test://shop@127.0.0.1:4053"
                maximum-payload-bytes = 64000b
                scheme-identifier = test
              }
            }
            """);

        Assert.False(SegmentLimits.SupportsWide(node.System));
        await node.Log.WaitForTextAsync("Members link directly at 127.0.0.1:");
    }

    [Theory]
    [InlineData("akka.tcp", "", "0.0.0.0")]
    [InlineData("akka.ssl.tcp", "akka.remote.dot-netty.tcp.hostname = 10.0.0.6", "10.0.0.6")]
    [InlineData("akka.tcp", $$"""akka.remote.enabled-transports = [own], own { {{DotNetty}}, hostname = 10.0.0.7 }""", "10.0.0.7")]
    [InlineData("akka.tcp", "akka.remote.dot-netty.tcp.transport-class = Other", "10.0.0.5")]
    [InlineData("akka", "", "10.0.0.5")]
    public async Task Only_the_transport_that_runs_should_choose_the_interface(string protocol, string settings, string expected)
    {
        var config = ConfigurationFactory.ParseString(settings).WithFallback(Defaults);
        var self = new Address(protocol, "shop", "10.0.0.5", 1);
        Assert.Equal(IPAddress.Parse(expected), await DirectListener.InterfaceOfAsync(config, self));
    }

    [Theory]
    [InlineData("0.0.0.0")]
    [InlineData("[::]")]
    [InlineData(null)]
    public Task The_port_should_stay_closed_if_the_address_of_another_transport_names_no_interface(string? host) =>
        Assert.ThrowsAsync<SocketException>(() => DirectListener.InterfaceOfAsync(Defaults, new Address("akka", "shop", host, 1)));
}
