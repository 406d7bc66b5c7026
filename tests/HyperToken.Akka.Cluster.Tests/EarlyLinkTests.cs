using System.Net;
using Akka.Actor;
using Akka.Cluster;
using HyperToken.Operations;
using HyperToken.Overlay.Identity;
using HyperToken.Relay.Overlay;

namespace HyperToken.Clustering.Tests;

/// <summary>
/// A member can hear of a new node's peer before it hears of the node, and then dials the address for outside peers. That link proves no
/// membership, so durable topics cannot use it.
/// </summary>
public sealed class EarlyLinkTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_link_from_before_the_join_should_give_way_to_one_between_members(bool hasDiallerSmallerId)
    {
        KeyPair[] keys = [.. new[] { KeyPair.Generate(), KeyPair.Generate() }.OrderBy(each => each.Id)];
        await using var dialler = await Node.StartAsync(keys[hasDiallerSmallerId ? 0 : 1]);
        await using var newcomer = await Node.StartAsync(keys[hasDiallerSmallerId ? 1 : 0]);
        await dialler.Cluster.JoinAsync(dialler.Cluster.SelfAddress).WaitAsync(Poll.Timeout);
        await dialler.Peer.IntroduceAsync($"ws://{newcomer.Listener.Endpoint}");
        await Poll.UntilAsync(async () => await dialler.TransportsAsync() is [not "akkaRemote"], "the peers are linked");

        await newcomer.Cluster.JoinAsync(dialler.Cluster.SelfAddress).WaitAsync(Poll.Timeout);

        await Poll.UntilAsync(
            async () => await dialler.TransportsAsync() is ["akkaRemote"] && await newcomer.TransportsAsync() is ["akkaRemote"],
            "the link runs over Akka.Remote");
    }

    private sealed record Node(ActorSystem System, OverlayListener Listener, HyperTokenPeer Peer) : IAsyncDisposable
    {
        public Cluster Cluster => Cluster.Get(System);

        public static async Task<Node> StartAsync(KeyPair keys)
        {
            var system = ActorSystem.Create("shop", $$"""
                {{ClusterNode.Config}}
                hypertoken { network-secret = the-secret-of-a-network, topics.durable = [orders] }
                """);
            var listener = await OverlayListener.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
            var node = await ClusterPeer.StartAsync(system, new ClusterPeerOptions { Keys = keys, Address = $"ws://{listener.Endpoint}" });
            listener.Serve(node.Peer);
            return new Node(system, listener, node.Peer);
        }

        public async Task<string[]> TransportsAsync() =>
            [.. (await new PeerInspector(Peer).LinksAsync()).Links.Select(link => $"{link.Transport}")];

        public async ValueTask DisposeAsync()
        {
            await Peer.KillAsync();
            await Listener.DisposeAsync();
            await System.Terminate();
        }
    }
}
