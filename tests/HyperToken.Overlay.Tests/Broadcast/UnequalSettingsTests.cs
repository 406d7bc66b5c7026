using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast;

/// <summary>Bob honestly forwards Alice's messages to Carol, whose settings differ from Alice's.</summary>
public sealed class UnequalSettingsTests : IDisposable
{
    private static readonly Instant Now = Instant.Zero + TimeSpan.FromSeconds(100);
    private readonly SignedPeer _alice = new("alice");
    private readonly SignedPeer _bob = new("bob");
    private readonly SignedPeer _carol = new("carol", new PeerSettings { Broadcast = new BroadcastSettings { MaxPayloadBytes = 100 } });

    public UnequalSettingsTests()
    {
        _alice.Meet(_carol.Contact, Now);
        _carol.Meet(_alice.Contact, Now);
    }

    public void Dispose() => Array.ForEach([_alice, _bob, _carol], peer => peer.Dispose());

    [Theory]
    [InlineData(101)]
    [InlineData(100_000)]
    public void A_broadcast_that_is_too_long_should_neither_cost_its_forwarder_the_link_nor_be_fetched_again(int bytes)
    {
        _alice.Peer.Broadcast("line", new byte[bytes], Now);
        var frame = _alice.TakePayloads()[0];

        Assert.NotEqual(FrameVerdict.Malformed, _carol.Peer.Receive(_bob.Contact, frame, Now));
        Assert.Empty(_carol.Host.Delivered);
        Assert.Equal(1, _carol.Counters.Refused);

        _carol.Peer.Receive(_bob.Contact, DigestOf(frame), Now);
        Assert.Empty(_carol.Host.TakeSent<FetchFrame>());
    }

    [Fact]
    public void A_message_for_one_peer_that_is_too_long_should_cost_nobody_the_link_and_say_why_to_those_who_understand()
    {
        _alice.Peer.Send(_carol.Contact.Id, "note", new byte[101], Now);
        var frame = Assert.Single(_alice.Host.TakeSent<RouteFrame>()).Frame;

        Assert.Equal(FrameVerdict.Accepted, _carol.Peer.Receive(_bob.Contact, frame, Now));
        Assert.Equal(RouteOutcome.NoRoute, Assert.Single(_carol.Host.TakeSent<RouteResultFrame>()).Frame.Outcome);
        _carol.Peer.Handle(new LinkOpened(_alice.Contact), Now);
        Assert.Equal(FrameVerdict.Accepted, _carol.Peer.Receive(_alice.Contact, frame, Now));
        Assert.Equal(RouteOutcome.TooLong, Assert.Single(_carol.Host.TakeSent<RouteResultFrame>()).Frame.Outcome);
    }

    [Fact]
    public void A_neighbour_that_sends_an_unsigned_message_on_request_should_keep_its_score()
    {
        var later = Now + TimeSpan.FromSeconds(2);
        var score = _carol.Memory.PendingFetches.Scores.Of(_bob.Contact.Id, Now);
        _carol.Peer.Receive(_bob.Contact, DigestOf(Unsigned()), Now);
        Assert.Single(_carol.Host.TakeSent<FetchFrame>());

        _carol.Peer.Receive(_bob.Contact, Unsigned(), Now);
        _carol.Peer.Advance(later);

        Assert.Equal(score, _carol.Memory.PendingFetches.Scores.Of(_bob.Contact.Id, later));
    }

    private static DigestFrame DigestOf(BroadcastFrame frame) =>
        new([new StreamRanges(frame.Envelope.Stream, 1, [frame.Envelope.Range])], WantsReply: false);

    private BroadcastFrame Unsigned()
    {
        var envelope = Envelope.Seal(new EnvelopeBody(_alice.Keys.Id, Incarnation: 2, 1, 0, "line", default));
        return new BroadcastFrame(new HopHeader(envelope.Id, BroadcastPlan.Repair, 1, 1), envelope);
    }
}
