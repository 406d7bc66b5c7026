using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Chunks;

/// <summary>Whole networks in which a peer publishes messages that do not fit into one frame.</summary>
public sealed class LargeMessageTests
{
    private const int LongestFrame = 64 << 10;
    private static readonly byte[] Film = [.. Enumerable.Range(0, 300_000).Select(index => (byte)(index * index / 251))];

    [Theory]
    [InlineData(RoutingStrategy.Kademlia, 0)]
    [InlineData(RoutingStrategy.Kademlia, 10)]
    [InlineData(RoutingStrategy.Naive, 0)]
    [InlineData(RoutingStrategy.Hybrid, 0)]
    public void A_large_message_should_reach_everybody_once_in_small_frames(RoutingStrategy strategy, int lossPercent)
    {
        var network = new VirtualNetwork(new PeerSettings { Strategy = strategy });
        network.JoinAll(30, TimeSpan.FromMilliseconds(50));
        network.RunFor(TimeSpan.FromSeconds(30));
        network.LossPercent = lossPercent;
        network.Sent = static (_, frame) => Assert.InRange(FrameCodec.LengthOf(frame), 1, LongestFrame);
        Publish(network, 7);

        AssertDelivered(network, TimeSpan.FromSeconds(lossPercent == 0 ? 3 : 30));
        Assert.Equal(0, network.Nodes.Sum(node => node.Counters.LargeGivenUp));
    }

    [Fact]
    public void A_peer_whose_actor_crashes_in_between_should_get_it_nevertheless()
    {
        var network = new VirtualNetwork();
        network.JoinAll(20, TimeSpan.FromMilliseconds(50));
        network.RunFor(TimeSpan.FromSeconds(10));
        Publish(network, 7);
        network.RunUntil(() => network.Nodes[3].Peer.Peer.Features.Repair.KeptMessageCount == 10);
        Assert.Empty(network.Nodes[3].Delivered);
        network.Nodes[3].Restart(keepsMemory: true);
        network.Nodes[3].Do(peer => peer.Join([network.Nodes[0].Contact], network.Now));

        AssertDelivered(network, TimeSpan.FromSeconds(60));
    }

    [Fact]
    public void A_peer_that_was_cut_off_should_get_it_in_batches_that_a_link_takes()
    {
        var film = new byte[5_000_000];
        var network = new VirtualNetwork();
        network.JoinAll(10, TimeSpan.FromMilliseconds(50));
        network.RunFor(TimeSpan.FromSeconds(10));
        var cutOff = network.Nodes[3];
        network.CanReach = (from, to) => (from == cutOff) == (to == cutOff);
        network.Nodes[7].Do(peer => peer.Broadcast("film", film, network.Now));
        network.RunFor(TimeSpan.FromSeconds(5));
        Assert.Empty(cutOff.Delivered);

        network.CanReach = static (_, _) => true;
        var batches = new List<long>();
        network.Sent = (_, frame) =>
        {
            if (frame is FetchFrame fetch)
                batches.Add(fetch.Streams.Sum(stream => stream.Ranges.Sum(range => (long)(range.Last - range.First + 1))));
        };
        network.RunFor(TimeSpan.FromSeconds(20));
        Assert.Equal(film.Length, Assert.Single(cutOff.Delivered).Payload.Length);
        Assert.NotEmpty(batches);
        Assert.All(batches, batch => Assert.InRange(batch, 1, (1 << 20) / Chunk.MaxBytes));
    }

    [Fact]
    public void The_peers_that_a_large_message_reaches_should_be_counted()
    {
        var network = new VirtualNetwork();
        network.JoinAll(40, TimeSpan.FromMilliseconds(50));
        network.RunFor(TimeSpan.FromSeconds(10));
        MessageId id = default;
        network.Nodes[7].Do(peer => id = peer.BroadcastAcknowledged("film", Film, TimeSpan.FromSeconds(5), network.Now));

        AssertDelivered(network, TimeSpan.FromSeconds(5));
        Assert.Equal(new ReachKnown(id, 39, IsComplete: true), network.Nodes[7].Last<ReachKnown>());
    }

    [Fact]
    public void A_message_that_fits_into_one_chunk_should_arrive_whatever_the_limit()
    {
        var network = new VirtualNetwork(new PeerSettings { Broadcast = new BroadcastSettings { MaxWholeBytes = 1 } });
        network.JoinAll(5, TimeSpan.FromMilliseconds(50));
        network.Sent = static (to, frame) =>
        {
            if (frame is BroadcastFrame broadcast)
                Assert.True(Envelope.FromWire(broadcast.Envelope.Bytes).TryOpen(out _));
        };
        network.Nodes[0].Do(peer => peer.Broadcast("note", new byte[Chunk.MaxBytes], network.Now));
        network.RunFor(TimeSpan.FromSeconds(3));
        Assert.All(network.Nodes.Skip(1), node => Assert.Single(node.Delivered));
    }

    [Fact]
    public void A_large_message_should_be_among_the_recent_ones_once()
    {
        var memory = new MessageMemory(new RepairSettings());
        var whole = new EnvelopeBody(Ids.Of(1), 7, 3, 0, "film", Film);
        foreach (var chunk in Chunk.Split(whole, 1).Reverse())
            memory.TryHold(Envelope.Seal(chunk), chunk, Instant.Zero, out _);

        Assert.True(Assert.Single(memory.Recent()).TryOpen(out var recent));
        Assert.Equal((whole.Id, 1), (recent.Id, recent.ChunkCount));
        Assert.True(recent.Payload.Span.SequenceEqual(Film));
    }

    private static void Publish(VirtualNetwork network, int origin) =>
        network.Nodes[origin].Do(peer => peer.Broadcast("film", Film, network.Now));

    private static void AssertDelivered(VirtualNetwork network, TimeSpan within)
    {
        network.RunFor(within);
        foreach (var node in network.Nodes.Where(node => node.Peer.Peer.Counters.Published == 0))
        {
            var delivered = Assert.Single(node.Delivered);
            Assert.Equal(("film", 1UL, 1), (delivered.Type, delivered.Sequence, delivered.ChunkCount));
            Assert.True(delivered.Payload.Span.SequenceEqual(Film));
        }
    }
}
