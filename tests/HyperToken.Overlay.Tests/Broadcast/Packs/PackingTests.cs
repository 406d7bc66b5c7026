using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Packs;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Packs;

/// <summary>How Alice's messages are packed, and when the packs are sent to Bob.</summary>
public sealed class PackingTests : IDisposable
{
    private readonly SignedPeer _alice = new("alice", new PeerSettings());
    private readonly SignedPeer _bob = new("bob", new PeerSettings());
    private Instant _now = Instant.Zero + TimeSpan.FromSeconds(1);

    public PackingTests() => _alice.Peer.Receive(_bob.Contact, new PingFrame(1), _now);

    public void Dispose() => Array.ForEach([_alice, _bob], peer => peer.Dispose());

    [Fact]
    public void A_message_should_leave_at_once_while_nothing_is_under_way()
    {
        for (var i = 0; i < 100; i++)
        {
            _alice.Peer.BroadcastPacked("line", default, _now);
            Assert.Equal([1], Carry());
            Acknowledge();
        }
    }

    [Fact]
    public void Later_messages_should_wait_for_the_acknowledgement_but_not_for_a_whole_round_trip()
    {
        for (var i = 0; i < 3; i++)
            _alice.Peer.BroadcastPacked("line", default, _now);

        Assert.Equal(_now + SendBuffer.AckWait, _alice.Peer.NextDeadline);
        _alice.Peer.Advance(_now += SendBuffer.AckWait);
        Assert.Equal([1, 2], Carry());
    }

    [Fact]
    public void In_a_cluster_a_message_should_leave_at_once_although_earlier_ones_are_under_way()
    {
        using var member = new SignedPeer("member", new PeerSettings { DelaysAcks = true });
        member.Peer.Receive(_bob.Contact, new PingFrame(1), _now);
        for (var i = 0; i < 10; i++)
            member.Peer.BroadcastPacked("line", default, _now);

        Assert.Equal(Enumerable.Repeat(1, 10), member.TakePayloads().Select(frame => frame.Envelope.Count));
    }

    [Fact]
    public void Messages_that_queue_for_the_links_should_share_a_signature_an_acknowledgement_and_an_entry()
    {
        Say(10);
        _alice.Peer.Advance(_now);

        Assert.Equal([10], Carry());
        Assert.Equal(1, Acknowledge());
        Assert.Equal(0, _alice.Peer.Peer.Outbox.OwnUnacknowledged);
        Assert.Equal((1, 1, 10), (_bob.Counters.SignatureChecks, _bob.Memory.Window.Count, _bob.Memory.Count));
        Assert.Equal((10, 10), (_alice.Counters.PayloadsSent, _bob.Counters.PayloadsReceived));
    }

    [Theory]
    [InlineData(0, Pack.MaxMessages)]
    [InlineData(8_000, 3)]
    [InlineData(9_000, 1)]
    public void A_pack_should_end_when_it_is_full(int bytes, int messages)
    {
        Say(messages + 1, bytes);
        _alice.Peer.Advance(_now);

        Assert.Equal(messages, Carry()[0]);
    }

    [Fact]
    public void A_pack_should_end_where_the_peer_has_taken_a_number_for_itself()
    {
        var numbers = _alice.Peer.Peer.Outbox.Messages;
        var admitted = numbers.Compose("line", default, target: null, _now);
        _alice.Peer.Broadcast("own", default, _now);
        _alice.Peer.Peer.Outbox.AddNumbered(admitted);
        Say(2);
        _alice.Peer.Peer.Outbox.SendAllPacks(_alice.Peer.Peer.BeginTurn(_now, _alice.Host));

        Assert.Equal([1, 1, 2], Carry());
        Assert.Equal([2, 1, 3, 4], _bob.Host.Delivered.Select(delivered => (int)delivered.Body.Sequence));
    }

    [Fact]
    public void A_full_window_should_let_one_pack_fill_and_then_stop_the_publisher()
    {
        for (; !_alice.Peer.Peer.Features.Broadcasts.IsWindowFull; _now += SendBuffer.AckWait)
            _alice.Peer.BroadcastPacked("line", default, _now);

        Carry();
        for (var said = 0; said < 1_000 && _alice.Peer.Peer.Outbox.CapacityWithin(new PublishSettings()).IsAvailable; said++)
            _alice.Peer.BroadcastPacked("line", default, _now);

        Assert.Empty(Carry());
        Acknowledge();
        Assert.Equal([Pack.MaxMessages], Carry());
    }

    [Fact]
    public void A_message_that_travels_alone_should_not_pass_earlier_ones()
    {
        Say(3);
        _alice.Peer.BroadcastAcknowledged("line", default, TimeSpan.FromSeconds(1), _now);

        Assert.Equal([3, 1], Carry());
        Assert.Equal([1, 2, 3, 4], _bob.Host.Delivered.Select(delivered => (int)delivered.Body.Sequence));
    }

    [Fact]
    public void The_send_buffer_should_outlive_a_crash_of_its_peer()
    {
        Say(3);
        Assert.Equal(3, _alice.Memory.Recent().Count);
        _alice.Restart(_now);
        _alice.Peer.Receive(_bob.Contact, new PingFrame(1), _now);

        Assert.Equal([3], Carry());
        Assert.Equal(3, _bob.Memory.Recent().Count);
    }

    [Fact]
    public void Packs_should_be_sent_one_linger_interval_apart()
    {
        var settings = new PeerSettings
        {
            Strategy = RoutingStrategy.Naive,
            Broadcast = new BroadcastSettings { Linger = TimeSpan.FromMilliseconds(25) },
        };
        using var peer = new SignedPeer("patient", settings);
        peer.Meet(_bob.Contact, _now);
        for (var i = 0; i <= 50; i++)
            peer.Peer.BroadcastPacked("line", default, _now + TimeSpan.FromMilliseconds(i));

        Assert.Equal([1, 25, 25], peer.TakePayloads().Select(frame => frame.Envelope.Count));
    }

    [Fact]
    public void A_peer_that_is_alone_should_sign_rarely_and_keep_its_messages_for_repair()
    {
        using var peer = new SignedPeer("alone");
        for (var i = 0; i < 10; i++)
            peer.Peer.BroadcastPacked("line", default, _now);

        peer.Meet(_bob.Contact, _now);

        Assert.Equal((2, 10), (peer.Memory.Window.Count, peer.Memory.Count));
        Assert.Empty(peer.TakePayloads());
    }

    /// <summary>Each message has a time of its own, and waits for the next turn of the peer.</summary>
    private void Say(int messages, int bytes = 0)
    {
        for (var i = 0; i < messages; i++)
            _alice.Peer.Peer.Outbox.Add(
                "line", new byte[bytes], clientId: null, _alice.Peer.Peer.BeginTurn(_now += TimeSpan.FromMicroseconds(1), _alice.Host));
    }

    /// <summary>Gives Bob what Alice has sent, and returns the number of messages in each frame.</summary>
    private List<int> Carry() => _alice.TakePayloads().ConvertAll(frame =>
    {
        Assert.Equal(FrameVerdict.NewPayload, _bob.Peer.Receive(_alice.Contact, frame, _now));
        return frame.Envelope.Count;
    });

    private int Acknowledge() => _bob.Carry<AckFrame>(_alice, _now).Count;
}
