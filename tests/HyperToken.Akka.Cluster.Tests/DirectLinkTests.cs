using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Cluster;
using Akka.Remote;
using HyperToken.Clustering.Links;
using HyperToken.Operations;
using HyperToken.Overlay.Identity;
using static Akka.Remote.Transport.FailureInjectorTransportAdapter;

namespace HyperToken.Clustering.Tests;

/// <summary><c>hypertoken.link.cluster-port</c>.</summary>
public sealed class DirectLinkTests
{
    private const string AnyPort = ClusterNode.Direct;
    private const string Port = $"{ClusterNode.Direct}\nhypertoken.link.cluster-port";
    private static readonly Drop DropAll = new(outboundDropP: 1, inboundDropP: 1);

    [Theory]
    [InlineData("trttl")]
    [InlineData("trttl, gremlin")]
    public async Task Links_should_stay_on_the_test_transport_with_one_warning(string adapters)
    {
        var port = Ports.Free();
        var config = $"{Port} = {port}\nakka.remote.dot-netty.tcp.applied-adapters = [{adapters}]";
        await using var first = await ClusterNode.StartAsync(config: config);
        await using var second = await ClusterNode.StartAsync(first, config: config);

        Assert.ThrowsAny<SocketException>(() => new TcpClient("127.0.0.1", port).Dispose());
        await UntilMediaAsync("akkaRemote tls", first, second);
        Assert.Single(first.Log.Warnings, warning => warning.Contains("cluster-port is ignored", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_link_should_move_to_TLS_of_its_own_while_objects_arrive_in_order()
    {
        await using var first = await ClusterNode.StartAsync(config: AnyPort);
        await using var second = await ClusterNode.StartAsync(first, config: AnyPort);
        var published = 0;
        await Poll.UntilAsync(
            async () =>
            {
                await second.PublishAsync($"{++published}");
                return await MediaAsync(first, second) is ["tcp tls", "tcp tls"];
            },
            "both sides use the direct link");

        // Akka.Remote carries nothing any more.
        await SetAkkaRemoteAsync(DropAll, first, second);
        await second.PublishAsync($"{++published}");
        await Poll.UntilAsync(() => first.Received.Count >= published, "all objects have arrived");
        Assert.Equal(Enumerable.Range(1, published).Select(number => $"{number}"), first.Received.Cast<string>());
        await SetAkkaRemoteAsync(PassThru.Instance, first, second);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_port_should_admit_only_the_key_of_a_current_member()
    {
        var port = Ports.Free();
        await using var first = await ClusterNode.StartAsync(config: $"{Port} = {port}");
        await using var second = await ClusterNode.StartAsync(
            first, config: $"{AnyPort}\nakka.cluster.run-coordinated-shutdown-when-down = off");
        await UntilMediaAsync("tcp tls", first, second);
        using var keys = KeyPair.Generate();
        var stranger = await first.System.HyperToken().StartPeerAsync(new PeerOptions { Keys = keys });
        var address = $"127.0.0.1:{port}";

        await Assert.ThrowsAsync<DialException>(() => stranger.IntroduceAsync(address));
        Assert.Equal(first.Peer.Peer.Id, (await second.Peer.Peer.IntroduceAsync(address)).Id);

        // The removed node goes on running, and has no reason to close the link itself.
        await SetAkkaRemoteAsync(DropAll, first, second);
        Cluster.Get(first.System).Down(second.Address);
        await Poll.UntilAsync(async () => await MediaAsync(first) is [], "the link has closed");
        await Assert.ThrowsAsync<DialException>(() => second.Peer.Peer.IntroduceAsync(address));
    }

    [LinuxFact]
    public async Task The_port_should_be_open_on_the_interface_of_Akka_Remote_only()
    {
        var port = Ports.Free();
        await using var node = await ClusterNode.StartAsync(config: $"{Port} = {port}");
        using var there = new TcpClient("127.0.0.1", port);

        Assert.ThrowsAny<SocketException>(() => new TcpClient("127.0.0.2", port).Dispose());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Akka_Remote_should_carry_the_link_to_a_node_without_a_port(bool isPortInUse)
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        await using var first = await ClusterNode.StartAsync(
            config: isPortInUse ? $"{Port} = {((IPEndPoint)other.LocalEndpoint).Port}" : $"{Port} = off");
        await first.Peer.Tried;
        await using var second = await ClusterNode.StartAsync(first, config: AnyPort);

        await second.PublishAsync("hello");
        await Poll.UntilAsync(() => first.Received.Contains("hello"), "the object has arrived");
        if (isPortInUse)
        {
            await first.Log.WaitForTextAsync("cannot be used, so Akka.Remote carries");
            return;
        }

        await second.Log.WaitForTextAsync($"Akka.Remote carries the link to {first.Address}");
        await UntilMediaAsync("akkaRemote tls", first, second);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_port_that_cannot_be_reached_should_be_one_line_in_the_log()
    {
        await using var node = await ClusterNode.StartAsync();
        var direct = new DirectLinks(node.System);
        await direct.StartAsync(node.Peer.Peer, port: 0);
        RemoteByteStream[] links = [new(node.Address, bufferBytes: 1024), new(node.Address, bufferBytes: 1024)];
        var moves = Array.ConvertAll(links, link =>
        {
            link.OnHelloReceived();
            link.OnDirectPort(Ports.Free());
            return direct.MigrateAsync(link, PeerId.Derive(1, 1));
        });

        await node.Log.WaitForTextAsync("Akka.Remote carries the link to");
        Array.ForEach(links, link => link.Abort());
        await Task.WhenAll(moves).WaitAsync(Poll.Timeout);
        Assert.Single(node.Log.Warnings, warning => warning.Contains("Akka.Remote carries", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_link_over_Akka_Remote_should_have_TLS_inside()
    {
        await using var first = await ClusterNode.StartAsync();
        await using var second = await ClusterNode.StartAsync(first);

        await UntilMediaAsync("akkaRemote tls", first, second);
        await second.PublishAsync("hello");
        await Poll.UntilAsync(() => first.Received.Contains("hello"), "the object has arrived");
    }

    /// <summary>Tells both nodes, because the failure injector recognizes only the connections that its own node has dialled.</summary>
    private static async Task SetAkkaRemoteAsync(IGremlinMode mode, ClusterNode first, ClusterNode second)
    {
        foreach (var (node, other) in new[] { (first, second), (second, first) })
        {
            var remoting = (IRemoteActorRefProvider)((ExtendedActorSystem)node.System).Provider;
            Assert.True(await remoting.Transport.ManagementCommand(new One(other.Address, mode)));
        }
    }

    private static Task UntilMediaAsync(string medium, params ClusterNode[] nodes) =>
        Poll.UntilAsync(
            async () => (await MediaAsync(nodes)).SequenceEqual(nodes.Select(_ => medium)), $"each node has one link: {medium}");

    /// <summary>Leaves out the version of TLS, which depends on the system.</summary>
    private static async Task<string[]> MediaAsync(params ClusterNode[] nodes) =>
    [
        .. (await Task.WhenAll(nodes.Select(node => new PeerInspector(node.Peer.Peer).LinksAsync())))
            .SelectMany(view => view.Links).Select(link => $"{link.Transport} {link.Encryption!.Split("1.")[0]}"),
    ];
}
