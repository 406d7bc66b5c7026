using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Packs;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Signatures;

/// <summary>Alice writes, and Mallory passes on what Bob gets. All three are on a network and know each other.</summary>
public sealed class SignedMessageTests : IDisposable
{
    private readonly SignedPeer _alice = new("alice");
    private readonly SignedPeer _mallory = new("mallory");
    private readonly SignedPeer _bob = new("bob");
    private readonly Instant _now = Instant.Zero + TimeSpan.FromSeconds(100);

    public SignedMessageTests()
    {
        _alice.Meet(_mallory.Contact, _now);
        _mallory.Meet(_bob.Contact, _now);
        _bob.Meet(_mallory.Contact, _now);
    }

    public void Dispose()
    {
        _alice.Keys.Dispose();
        _mallory.Keys.Dispose();
        _bob.Keys.Dispose();
    }

    [Fact]
    public void A_message_should_reach_others_with_its_signature()
    {
        _alice.Peer.Broadcast("line", "hello"u8.ToArray(), _now);
        Assert.Equal(FrameVerdict.NewPayload, PassOn(Assert.Single(Broadcasts())));
        Assert.Equal("hello"u8, Assert.Single(_bob.Host.Delivered).Body.Payload.Span);
    }

    [Fact]
    public void A_changed_message_should_cost_its_sender_the_link_and_not_block_the_real_one()
    {
        _alice.Peer.Broadcast("line", "pay 1"u8.ToArray(), _now);
        var frame = Assert.Single(Broadcasts());
        Assert.True(frame.Envelope.TryOpen(out var body));
        var changed = frame with { Envelope = Envelope.Seal(body with { Payload = "pay 9"u8.ToArray() }) };
        Assert.Equal(FrameVerdict.Malformed, PassOn(changed));
        Assert.Empty(_bob.Host.Delivered);
        Assert.Equal(1, _bob.Peer.Peer.Counters.MessagesForged);

        Assert.Equal(FrameVerdict.NewPayload, PassOn(frame));
        Assert.Single(_bob.Host.Delivered);
    }

    [Fact]
    public void A_message_in_the_name_of_another_should_cost_its_sender_the_link()
    {
        var body = new EnvelopeBody(_alice.Keys.Id, 1, 1, 0, "line", "I owe Mallory 100"u8.ToArray());
        var envelope = new MessageSigner(_mallory.Keys).Seal(body, mayWait: false, _now, new RecordingOutput());
        Assert.Equal(FrameVerdict.Malformed, PassOn(Frame(envelope)));
        Assert.Empty(_bob.Host.Delivered);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_unsigned_broadcast_should_be_refused(bool knowsOrigin)
    {
        if (knowsOrigin)
            _bob.Meet(_alice.Contact, _now);

        PassOn(Frame(Envelope.Seal(new EnvelopeBody(_alice.Keys.Id, 1, 1, 0, "line", "I owe Mallory 100"u8.ToArray()))));

        Assert.Empty(_bob.Host.Delivered);
        Assert.Equal(1, _bob.Peer.Peer.Counters.UnsignedRefused);
    }

    [Fact]
    public void A_peer_that_has_turned_signatures_off_should_not_be_heard()
    {
        using var sender = new SignedPeer("sender");
        var contact = Contact.Sign(sender.Keys, "ws://sender/overlay", plans: PlanSet.All & ~PlanSet.Signatures);
        _bob.Meet(contact, _now);
        var broadcast = new EnvelopeBody(contact.Id, 1, 1, 0, "line", default);
        var direct = Envelope.Seal(broadcast with { Sequence = EnvelopeBody.FirstDirectSequence, Target = _bob.Contact.Id });

        _bob.Peer.Receive(contact, Frame(Envelope.Seal(broadcast)), _now);
        _bob.Peer.Receive(contact, new RouteFrame(direct.Id, _bob.Contact.Id, TimeToLive: 1, direct), _now);

        Assert.Empty(_bob.Host.Delivered);
        Assert.Equal(2, _bob.Peer.Peer.Counters.UnsignedRefused);
    }

    [Fact]
    public void A_genuine_message_with_a_changed_signature_should_be_refused()
    {
        // Otherwise Bob would pass it on, and others would treat him as the forger. The two messages have the same signature.
        for (var i = 0; i < 2; i++)
            _alice.Peer.Peer.Outbox.Add("line", default, clientId: null, _alice.Peer.Peer.BeginTurn(_now, _alice.Host));

        _alice.Peer.Advance(_now);
        var frames = PackSplitter.Unpack(Assert.Single(Broadcasts()));
        Assert.Equal(FrameVerdict.NewPayload, PassOn(frames[^2]));

        Assert.True(frames[^1].Envelope.TryOpen(out var body));
        var signature = body.Proof!.Signature.ToArray();
        signature[^1] ^= 1;
        Assert.Equal(FrameVerdict.Malformed, PassOn(Frame(Envelope.Seal(body with { Proof = body.Proof with { Signature = signature } }))));
        Assert.Equal(FrameVerdict.NewPayload, PassOn(frames[^1]));
        Assert.Equal(1, _bob.Peer.Peer.Counters.MessagesForged);
    }

    [Fact]
    public void A_genuine_message_with_another_key_should_be_refused()
    {
        // Peers that already know Alice's key do not need the one in the message, but others do.
        _alice.Peer.Broadcast("line", default, _now);
        _alice.Peer.Broadcast("line", default, _now);
        var frames = Broadcasts();
        PassOn(frames[0]);

        Assert.True(frames[1].Envelope.TryOpen(out var body));
        Assert.Equal(
            FrameVerdict.Malformed, PassOn(Frame(Envelope.Seal(body with { Proof = body.Proof! with { Point = _mallory.Keys.Point } }))));
        Assert.Equal(FrameVerdict.NewPayload, PassOn(frames[1]));
    }

    [Fact]
    public void A_peer_that_checks_no_signatures_should_not_be_blamed_for_what_it_passes_on()
    {
        var old = Contact.Sign(_mallory.Keys, "ws://old/overlay", plans: PlanSet.All & ~PlanSet.Signatures);
        _alice.Peer.Broadcast("line", "pay 1"u8.ToArray(), _now);
        var frame = Assert.Single(Broadcasts());
        Assert.True(frame.Envelope.TryOpen(out var body));
        var changed = Envelope.Seal(body with { Payload = "pay 9"u8.ToArray() });

        // Peers of version 0.1 skip such a field, and this one refuses it.
        var odd = Envelope.FromWire((byte[])[.. frame.Envelope.Bytes.Span, 0x7B, 0x7C]);
        Assert.All(
            [changed, odd],
            envelope => Assert.Equal(FrameVerdict.DuplicatePayload, _bob.Peer.Receive(old, frame with { Envelope = envelope }, _now)));
        Assert.Empty(_bob.Host.Delivered);

        _bob.Peer.Receive(old, frame, _now);
        Assert.Single(_bob.Host.Delivered);
    }

    [Fact]
    public void A_message_for_another_peer_should_be_passed_on_only_if_its_origin_has_written_it()
    {
        // Otherwise Carol, the target, would treat Bob as the forger.
        using var carol = new SignedPeer("carol");
        _alice.Meet(carol.Contact, _now);
        _bob.Meet(carol.Contact, _now);
        List<RouteFrame> frames = [];
        for (var i = 0; i <= PeerRateLimiter.Burst; i++)
        {
            _alice.Peer.Send(carol.Contact.Id, "note", BitConverter.GetBytes(i), _now);
            frames.Add(Assert.Single(_alice.Host.TakeSent<RouteFrame>()).Frame);
            _alice.Peer.Receive(carol.Contact, new RouteResultFrame(frames[i].Id, RouteOutcome.Delivered), _now);
        }

        foreach (var frame in frames.SkipLast(1))
        {
            Assert.Equal(FrameVerdict.Accepted, PassOn(frame));
            Assert.Single(_bob.Host.TakeSent<RouteFrame>());
            _bob.Peer.Receive(carol.Contact, new RouteResultFrame(frame.Id, RouteOutcome.Delivered), _now);
        }

        var last = frames[^1];
        Assert.True(last.Envelope.TryOpen(out var body));
        Assert.Equal(FrameVerdict.Malformed, PassOn(last with { Envelope = Envelope.Seal(body with { Payload = default }) }));
        Assert.Equal(FrameVerdict.Malformed, PassOn(last with { Envelope = frames[0].Envelope }));
        Assert.Empty(_bob.Host.TakeSent<RouteFrame>());

        PassOn(last);
        Assert.Single(_bob.Host.TakeSent<RouteFrame>());
    }

    [Fact]
    public void All_chunks_of_a_large_message_should_need_one_check()
    {
        var payload = new byte[500_000];
        new Random(1).NextBytes(payload);
        _alice.Peer.Broadcast("file", payload, _now);
        foreach (var frame in Broadcasts())
            Assert.Equal(FrameVerdict.NewPayload, PassOn(frame));

        Assert.Equal(payload, Assert.Single(_bob.Host.Delivered).Body.Payload);
        Assert.Equal(1, _bob.Peer.Peer.Counters.SignatureChecks);
    }

    [Fact]
    public void Large_messages_that_are_sent_in_turn_should_need_one_check_each()
    {
        _alice.Meet(_bob.Contact, _now);
        _alice.Peer.Send(_bob.Contact.Id, "file", new byte[400_000], _now);
        _alice.Peer.Send(_bob.Contact.Id, "file", new byte[300_000], _now);
        while (_alice.Host.TakeSent<RouteFrame>() is { Count: > 0 } sent)
        {
            sent.ForEach(route => PassOn(route.Frame));
            foreach (var (_, result) in _bob.Host.TakeSent<RouteResultFrame>())
                _alice.Peer.Receive(_bob.Contact, result, _now);
        }

        Assert.Equal(2, _bob.Host.Delivered.Count);
        Assert.Equal(2, _bob.Peer.Peer.Counters.SignatureChecks);
    }

    private List<BroadcastFrame> Broadcasts() => [.. _alice.Host.TakeSent<BroadcastFrame>().Select(sent => sent.Frame)];

    private static BroadcastFrame Frame(Envelope envelope) => new(new HopHeader(envelope.Id, BroadcastPlan.Naive, 1, 1), envelope);

    /// <summary>Mallory sends a frame to Bob, as bytes.</summary>
    private FrameVerdict PassOn(BroadcastFrame frame) =>
        _bob.Peer.Receive(_mallory.Contact, frame with { Envelope = Envelope.FromWire(frame.Envelope.Bytes) }, _now);

    private FrameVerdict PassOn(RouteFrame frame) =>
        _bob.Peer.Receive(_mallory.Contact, frame with { Envelope = Envelope.FromWire(frame.Envelope.Bytes) }, _now);
}
