using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Packs;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Packs;

/// <summary>Which of Alice's messages go together, and when they leave for Bob.</summary>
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
            Say(1);
            Assert.Equal([1], Carry());
            Acknowledge();
        }
    }

    [Fact]
    public void What_is_said_until_the_acknowledgement_should_share_a_signature_an_acknowledgement_and_an_entry()
    {
        Say(11);
        Assert.Equal([1], Carry());
        Acknowledge();

        Assert.Equal([10], Carry());
        Assert.Equal(1, Acknowledge());
        Assert.Equal(0, _alice.Peer.Peer.OwnUnacknowledged);
        Assert.Equal((2, 2, 11), (_bob.Counters.SignatureChecks, _bob.Memory.Window.Count, _bob.Memory.Count));
        Assert.Equal((11, 11), (_alice.Counters.PayloadsSent, _bob.Counters.PayloadsReceived));
    }

    [Fact]
    public void A_pack_should_not_wait_for_a_whole_round_trip()
    {
        Say(3);
        Assert.Equal(_now + OpenPack.MaxWait, _alice.Peer.NextDeadline);
        _alice.Peer.Advance(_now += OpenPack.MaxWait);

        Assert.Equal([1, 2], Carry());
    }

    [Theory]
    [InlineData(0, Pack.MaxMessages)]
    [InlineData(8_000, 3)]
    [InlineData(9_000, 1)]
    public void A_full_pack_should_leave_at_once(int bytes, int messages)
    {
        Say(messages + 2, bytes);

        Assert.Equal([1, messages], Carry()[..2]);
    }

    [Fact]
    public void A_full_window_should_make_packs_longer_and_then_stop_the_publisher()
    {
        for (; !_alice.Peer.Peer.IsWindowFull; _now += OpenPack.MaxWait)
            Say(1);

        Carry();
        for (var said = 0; said < 1_000 && _alice.Peer.Peer.HasRoomToPack; said++, _now += OpenPack.MaxWait)
            Say(1);

        Assert.Equal([Pack.MaxMessages], Carry());
    }

    [Fact]
    public void A_message_that_travels_alone_should_not_pass_the_open_pack()
    {
        Say(3);
        _alice.Peer.BroadcastAcknowledged("line", default, TimeSpan.FromSeconds(1), _now);

        Assert.Equal([1, 2, 1], Carry());
        Assert.Equal([1, 2, 3, 4], _bob.Host.Delivered.Select(delivered => (int)delivered.Body.Sequence));
    }

    [Fact]
    public void A_caller_should_be_free_to_use_its_memory_again()
    {
        var payload = new byte[1];
        for (; payload[0] < 3; payload[0]++)
            _alice.Peer.BroadcastPacked("line", payload, _now);

        _alice.Peer.Peer.Leave(_now, _alice.Host);
        Carry();

        Assert.Equal([0, 1, 2], _bob.Host.Delivered.Select(delivered => (int)delivered.Body.Payload.Span[0]));
    }

    [Fact]
    public void The_open_pack_should_outlive_a_crash_of_its_peer()
    {
        Say(3);
        Assert.Equal(3, _alice.Memory.Recent().Count);
        _alice.Restart(_now);
        _alice.Peer.Receive(_bob.Contact, new PingFrame(1), _now);

        Assert.Equal([1, 2], Carry());
        Assert.Equal(3, _bob.Memory.Recent().Count);
    }

    [Fact]
    public void Packs_should_keep_the_distance_that_linger_asks_for()
    {
        var settings = new PeerSettings { Strategy = RoutingStrategy.Naive, Broadcast = new BroadcastSettings { Linger = TimeSpan.FromMilliseconds(25) } };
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

    private void Say(int messages, int bytes = 0)
    {
        for (var i = 0; i < messages; i++)
            _alice.Peer.BroadcastPacked("line", new byte[bytes], _now);
    }

    /// <summary>Gives Bob what Alice has sent, and returns the number of messages in each frame.</summary>
    private List<int> Carry() => _alice.TakePayloads().ConvertAll(frame =>
    {
        Assert.Equal(FrameVerdict.NewPayload, _bob.Peer.Receive(_alice.Contact, frame, _now));
        return frame.Envelope.Count;
    });

    private int Acknowledge() => _bob.Carry<AckFrame>(_alice, _now).Count;
}
