using Google.Protobuf;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Peer.Channels;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;
using RoutedFrame = HyperToken.Overlay.Wire.Messages.RoutedFrame;

namespace HyperToken.Overlay.Tests.Peer.Channels;

/// <summary>A signature holds only in the scope for which it was made.</summary>
public sealed class ChannelSignatureTests : IDisposable
{
    private static readonly ChannelId Poker = ChannelId.Of("poker"), Chess = ChannelId.Of("chess");

    private readonly SignedPeer _origin = new("origin"), _receiver = new("receiver");

    public ChannelSignatureTests()
    {
        _origin.Meet(_receiver.Contact, Instant.Zero);
        _receiver.Meet(_origin.Contact, Instant.Zero);
        _origin.Peer.Run(turn => _origin.Peer.Peer.Features.Channels.Join(Poker, hasValidator: false, turn), Instant.Zero);
        _origin.Peer.Receive(_receiver.Contact, new ChannelFrame(Poker, new GreetingFrame(ParticipantFilter.None)), Instant.Zero);
        foreach (var channel in (ChannelId[])[Poker, Chess])
            _receiver.Peer.Run(turn => _receiver.Peer.Peer.Features.Channels.Join(channel, hasValidator: false, turn), Instant.Zero);
    }

    public void Dispose()
    {
        _origin.Dispose();
        _receiver.Dispose();
    }

    [Fact]
    public void A_channels_message_should_be_a_forgery_in_another_channel_and_outside()
    {
        var channels = _origin.Peer.Peer.Features.Channels;
        var poker = channels.Find(Poker)!;
        _origin.Peer.Run(
            turn => channels.Run(poker, turn, inner => poker.Broadcasts.Outbox.SendAlone("move", new byte[] { 1 }, inner)), Instant.Zero);
        var move = _origin.Host.TakeSent<ChannelFrame>().Single(sent => sent.Frame.Payload is not null).Frame.Payload!;

        Assert.Equal(FrameVerdict.Malformed, Receive(move, Chess));
        Assert.Equal(FrameVerdict.Malformed, Receive(move, channel: null));
        Assert.Equal(FrameVerdict.NewPayload, Receive(move, Poker));
        Assert.Equal(FrameVerdict.Malformed, Receive(move, Chess));
        Assert.Equal([Poker], _receiver.Host.Take<ChannelDelivery>().Select(delivery => delivery.Channel));
        Assert.Empty(_receiver.Host.Delivered);
    }

    [Fact]
    public void A_message_for_the_whole_network_should_be_a_forgery_in_a_channel()
    {
        _origin.Peer.Broadcast("coin", new byte[] { 1 }, Instant.Zero);
        var coin = Assert.Single(_origin.TakePayloads());

        Assert.Equal(FrameVerdict.NewPayload, Receive(coin, channel: null));
        Assert.Equal(FrameVerdict.Malformed, Receive(coin, Poker));
    }

    [Fact]
    public void A_frame_that_names_a_forged_participant_should_be_refused()
    {
        using var other = new SignedPeer("other");
        var record = ContactCodec.ToRecord(other.Contact);
        record.Sequence++;
        Assert.True(ContactCodec.TryRead(record, out var forged));

        var verdict = _receiver.Peer.Receive(_origin.Contact, new ChannelFrame(Poker, new GreetingReplyFrame([forged])), Instant.Zero);

        Assert.Equal(FrameVerdict.Forged, verdict);
    }

    [Theory]
    [InlineData(false, 1, true)]
    [InlineData(true, 1, false)]
    [InlineData(false, 2 << 20, false)]
    public void A_direct_message_should_bring_no_frame_that_a_link_would_refuse(bool isSenderForged, int length, bool isDelivered)
    {
        using var stranger = new SignedPeer("stranger");
        var sender = ContactCodec.ToRecord(stranger.Contact);
        sender.Sequence += isSenderForged ? 1UL : 0;
        EnvelopeBody[] move = [new(stranger.Contact.Id, Incarnation: 1, Sequence: 1, CreatedMicros: 0, "move", new byte[length])];
        var envelope = Envelope.Seal(move, new MessageSigner(stranger.Keys).Within(Poker).SignNow(move));
        var frame = new ChannelFrame(Poker, new BroadcastFrame(new HopHeader(move[0].Id, BroadcastPlan.Tree, 9, 1), envelope)).Encode();
        var routed = new RoutedFrame { Sender = sender, Frame = ByteString.CopyFrom([.. frame.Head.Span, .. frame.Tail.Span]) };

        _receiver.Peer.Handle(new RoutedFrameArrived(move[0] with { Payload = routed.ToByteArray() }), Instant.Zero);

        Assert.Equal(isDelivered, _receiver.Host.Take<ChannelDelivery>().Count > 0);
    }

    private FrameVerdict Receive(BroadcastFrame payload, ChannelId? channel)
    {
        Frame frame = channel is { } id ? new ChannelFrame(id, payload) : payload;
        Assert.Equal(FrameError.None, FrameCodec.TryDecode(FrameCodec.Encode(frame), FrameCodec.DefaultMaxFrameBytes, out var decoded));
        return _receiver.Peer.Receive(_origin.Contact, decoded!, Instant.Zero);
    }
}
