using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Peer;

/// <summary>Whole networks in which a peer sends a message that does not fit into one frame to a single peer.</summary>
public sealed class LargeMessageForOnePeerTests
{
    private const int LongestFrame = 64 << 10;

    private static readonly PeerSettings Settings = new()
    {
        Broadcast = new BroadcastSettings { MaxPayloadBytes = 16 << 20 },
        Supernode = SupernodePreset.Quick.Settings,
        Records = new RecordSettings { AcceptsUnsigned = true },
    };

    [Theory]
    [InlineData(1_000_000, 0)]
    [InlineData(1_000_000, 5)]
    [InlineData(5_000_000, 5)]
    public void It_should_arrive_once_and_unchanged_in_small_frames(int length, int lossPercent)
    {
        var network = Joined(10);
        network.LossPercent = lossPercent;
        network.Sent = static (_, frame) => Assert.InRange(FrameCodec.LengthOf(frame), 1, LongestFrame);
        AssertDelivered(network, network.Nodes[3], network.Nodes[7], length);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public void Peers_in_between_should_pass_it_on(int lossPercent)
    {
        var network = Joined(120);
        network.LossPercent = lossPercent;
        AssertDelivered(network, network.Nodes[7], StrangersTo(network.Nodes[7], network)[0], 1_000_000);
        Assert.InRange(network.Nodes.Sum(node => node.Counters.RoutesRelayed), 62, int.MaxValue);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(1)]
    [InlineData(2)]
    public void It_should_travel_to_a_leaf_and_from_one(ulong seed)
    {
        var network = Hybrid(seed);
        var leaves = network.Nodes.FindAll(IsLeaf);
        network.Sent = static (_, frame) => Assert.InRange(FrameCodec.LengthOf(frame), 1, LongestFrame);
        AssertDelivered(network, network.Nodes.First(node => !IsLeaf(node)), leaves[0], 1_000_000);
        AssertDelivered(network, leaves[1], leaves[2], 1_000_000);
        AssertDelivered(network, leaves[3], network.Nodes.Last(node => !IsLeaf(node)), 1_000_000);
    }

    [Fact]
    public void A_target_that_dies_half_way_should_end_it()
    {
        var network = Joined(10);
        var (from, to) = (network.Nodes[3], network.Nodes[7]);
        network.CanReach = (_, receiver) => receiver.IsAlive;
        network.After(TimeSpan.FromMilliseconds(50), () => to.IsAlive = false);
        Assert.Equal(SendOutcome.TimedOut, Send(network, from, to, new byte[5_000_000]).Outcome);
        Assert.Empty(to.Delivered);

        network.RunFor(Settings.RouteTimeout);
        Assert.Equal(0, from.Peer.Peer.Features.DirectRouter.Count);
    }

    [Fact]
    public void A_target_that_forgets_the_first_half_should_not_count_as_reached()
    {
        var network = Joined(10);
        var (from, to) = (network.Nodes[3], network.Nodes[7]);
        network.After(TimeSpan.FromMilliseconds(50), () => to.Restart(keepsMemory: true));
        Assert.Equal(SendOutcome.TimedOut, Send(network, from, to, new byte[5_000_000]).Outcome);
        Assert.Empty(to.Delivered);

        network.RunFor(TimeSpan.FromMinutes(1));
        Assert.Equal(1, to.Counters.LargeGivenUp);
    }

    private static VirtualNetwork Joined(int peers)
    {
        var network = new VirtualNetwork(Settings);
        network.JoinAll(peers, TimeSpan.FromMilliseconds(5));
        return network;
    }

    private static VirtualNetwork Hybrid(ulong seed)
    {
        var network = new VirtualNetwork(Settings with { Strategy = RoutingStrategy.Hybrid }, seed);
        network.JoinAll(40, TimeSpan.FromMilliseconds(100));
        network.RunFor(TimeSpan.FromSeconds(60));
        return network;
    }

    private static bool IsLeaf(VirtualNode node) => node.Peer.Peer.Neighbours.IsLeaf;

    /// <summary>Returns the peers that a peer does not know.</summary>
    private static List<VirtualNode> StrangersTo(VirtualNode from, VirtualNetwork network) =>
        network.Nodes.FindAll(node => node != from && from.Peer.Peer.Neighbours.Find(node.Id) is null);

    private static SendCompleted Send(VirtualNetwork network, VirtualNode from, VirtualNode to, byte[] payload)
    {
        var id = default(MessageId);
        from.Forget();
        from.Do(peer => id = peer.Send(to.Id, "film", payload, network.Now));
        network.RunUntil(from.Has<SendCompleted>);
        Assert.Equal(id, from.Last<SendCompleted>().Id);
        return from.Last<SendCompleted>();
    }

    private static void AssertDelivered(VirtualNetwork network, VirtualNode from, VirtualNode to, int length)
    {
        var payload = Film(length);
        var sent = Send(network, from, to, payload);
        Assert.Equal(SendOutcome.Delivered, sent.Outcome);
        network.RunFor(TimeSpan.FromMinutes(1));

        var delivered = Assert.Single(to.Delivered);
        Assert.Equal(
            (sent.Id, from.Id, to.Id, "film", 1), (delivered.Id, delivered.Origin, delivered.Target, delivered.Type, delivered.ChunkCount));
        Assert.True(delivered.Payload.Span.SequenceEqual(payload));
        Assert.Equal(0, to.Counters.LargeGivenUp);
    }

    private static byte[] Film(int length)
    {
        var film = new byte[length];
        for (var i = 0; i < length; i++)
            film[i] = (byte)((long)i * i / 251);

        return film;
    }
}
