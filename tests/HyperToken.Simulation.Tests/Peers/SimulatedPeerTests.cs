using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Tests.Peers;

/// <summary>Two or three peers whose links take 40 ms, and the frames between them.</summary>
public sealed class SimulatedPeerTests
{
    private const long Latency = 40_000;
    private static readonly SimulationOptions Options = new()
    {
        Peers = 3,
        Broadcasts = 1,
        Threads = 1,
        Latency = new UniformLatency(TimeSpan.FromMicroseconds(Latency), TimeSpan.FromMicroseconds(Latency)),
        LatencyScope = LatencyScope.Frame,
    };

    [Fact]
    public void A_frame_arrives_after_the_latency_of_its_link()
    {
        var world = Joining(Options);
        Assert.Equal(Latency, Sent<FindNodeFrame>(world).Time.Micros);
    }

    [Fact]
    public void The_first_frame_to_a_peer_waits_for_the_link_to_open_and_the_next_does_not()
    {
        var world = Joining(Options with { DialCost = true });
        var first = Sent<FindNodeFrame>(world);
        Assert.Equal(4 * Latency, first.Time.Micros);
        Assert.True(first.OpensLink);

        // The answer uses the open link.
        Run(world, until: first.Time.Micros);
        var answer = Sent<FindNodeReplyFrame>(world);
        Assert.False(answer.OpensLink);
        Assert.Equal(first.Time.Micros + Latency, answer.Time.Micros);
    }

    [Fact]
    public void Limited_bandwidth_sends_frames_one_after_the_other()
    {
        var world = Joining(Options with { Topology = Topology.Naive, Bandwidth = 10_000, Size = 1_000 });
        world.Commands.Add(2, world.Loop.Now, new PeerCommand.Join([world.Contacts[0]]));
        Run(world, until: 5_000_000);
        world.Deliveries = new DeliveryLog(3, 1);
        var now = world.Loop.Now;
        world.Commands.Add(0, now, new PeerCommand.Publish(0));
        Run(world, until: now.Micros + 500_000);

        // A frame of 1,001 to 1,200 bytes takes 100 µs for each.
        var departures = Enumerable.Range(1, 2).Select(peer => world.Deliveries.LatencyMicros(peer, 0) - Latency).Order().ToArray();
        Assert.InRange(departures[0], 100_100, 120_000);
        Assert.Equal(2 * departures[0], departures[1]);
    }

    [Fact]
    public void Limited_bandwidth_should_queue_frames_that_arrive_together()
    {
        var world = Joining(Options with { Bandwidth = 10_000, Broadcasts = 3 });
        Run(world, until: 5_000_000);
        world.Deliveries = new DeliveryLog(3, 3);
        var published = world.Loop.Now;
        var arrival = published + TimeSpan.FromMicroseconds(Latency);
        var frames = Enumerable.Range(0, 3).Select(Payload).ToArray();
        foreach (var (number, frame) in frames.Index())
        {
            world.Deliveries.RecordPublished(number, origin: 1, published);
            world.Workers[0].Post(new SimulatedEvent(arrival, 0, 1, 1_000 + (uint)number, frame));
        }

        Run(world, until: arrival.Micros + 1_000_000);

        // The first frame had the whole bandwidth, so it was not delayed.
        var length = FrameCodec.LengthOf(frames[0]);
        long[] expected = [Latency, Latency + (length * 100L), Latency + (length * 200L)];
        Assert.Equal(expected, frames.Select((_, number) => (long)world.Deliveries.LatencyMicros(0, number)));
    }

    [Fact]
    public void A_link_opens_even_if_its_first_frame_is_lost()
    {
        var world = Joining(Options with { Loss = 0.99 });
        Assert.DoesNotContain(world.Workers[0].Pending(), item => item.Content is FindNodeFrame);
        Run(world, until: Latency);
        Assert.True(world.Peers[0].Local!.Peer.Neighbours.HasLink(world.Contacts[1].Id));
    }

    [Fact]
    public void A_crashed_peer_receives_nothing_and_restarts_without_contacts()
    {
        var world = Joining(Options);
        Run(world, until: 3_000_000);
        Assert.Equal(1, world.Peers[0].Local!.Peer.Neighbours.Table.Count);
        var now = world.Loop.Now;
        world.Commands.Add(0, now, PeerCommand.Crash.Instance);
        Run(world, until: now.Micros);
        Assert.False(world.Peers[0].IsUp);
        Assert.False(world.Peers[0].TryProcess(new SimulatedEvent(now, 0, 1, 999, new PingFrame(1))));

        world.Commands.Add(0, world.Loop.Now, new PeerCommand.Join([]));
        var returned = world.Loop.Now;
        Run(world, until: returned.Micros);
        Assert.True(world.Peers[0].IsUp);
        Assert.Equal(returned, world.Peers[0].UpSince);
        Assert.Equal(0, world.Peers[0].Local!.Peer.Neighbours.Table.Count);
        Assert.Empty(world.Peers[0].Local!.Peer.Neighbours.Linked);
    }

    [Fact]
    public void A_peer_that_is_down_publishes_nothing()
    {
        var world = Joining(Options);
        world.Deliveries = new DeliveryLog(3, 1);
        world.Commands.Add(2, world.Loop.Now, new PeerCommand.Publish(0));
        Run(world, until: world.Loop.Now.Micros);
        Assert.False(world.Deliveries.IsPublished(0));
        Assert.Equal(0, world.Peers[2].PayloadsSent);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_links_of_a_peer_stay_within_their_cap_at_every_moment(bool dialCost)
    {
        var run = new SimulationRun(Support.Fault.Quiet with { MaxLinks = 9, Lookups = 40, DialCost = dialCost }, null, default);
        run.Run();
        var world = run.World;
        var end = world.Loop.Now + TimeSpan.FromSeconds(40);
        world.Loop.RunUntil(() =>
        {
            Assert.All(world.Peers, peer =>
            {
                Assert.InRange(peer.Local!.Peer.Neighbours.Linked.Count, 0, 9);
                Assert.Equal(peer.Local.Peer.Neighbours.Linked.Count, peer.OpenLinkCount(world.Loop.Now));
            });
            return world.Loop.Now >= end;
        });
    }

    private static BroadcastFrame Payload(int number)
    {
        var origin = PeerId.Derive(Options.Seed, 1);
        var envelope = Envelope.Seal(new EnvelopeBody(origin, 9, (ulong)number + 1, 0, DeliveryLog.MessageTypeOf(number), new byte[1_000]));
        return new BroadcastFrame(new HopHeader(envelope.Id, BroadcastPlan.Repair, 1, 1), envelope);
    }

    /// <summary>Peer 0 is up, and peer 1 has just started to join through it.</summary>
    private static SimulationWorld Joining(SimulationOptions options)
    {
        var world = new SimulationWorld(options);
        world.Commands.Add(0, Instant.Zero, new PeerCommand.Join([]));
        world.Commands.Add(1, Instant.Zero, new PeerCommand.Join([world.Contacts[0]]));
        Run(world, until: 0);
        return world;
    }

    /// <summary>Runs all windows up to the one that contains a time.</summary>
    private static void Run(SimulationWorld world, long until) => world.Loop.RunUntil(() => world.Loop.Now.Micros > until);

    private static SimulatedEvent Sent<TFrame>(SimulationWorld world)
        where TFrame : Frame => Assert.Single(world.Workers[0].Pending(), item => item.Content is TFrame);
}
