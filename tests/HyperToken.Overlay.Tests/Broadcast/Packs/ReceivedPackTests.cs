using FsCheck.Xunit;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Packs;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Packs;

/// <summary>Bob gets a pack of Alice, whose messages have 0 to 9 bytes. Carol is his neighbour.</summary>
public sealed class ReceivedPackTests : IDisposable
{
    private const int Messages = 10;
    private static readonly Instant Now = Instant.Zero + TimeSpan.FromSeconds(100);
    private readonly SignedPeer _alice = new("alice");
    private readonly SignedPeer _bob = new("bob", new PeerSettings());
    private readonly SignedPeer _carol = new("carol");
    private readonly BroadcastFrame _pack;

    public ReceivedPackTests()
    {
        _bob.Meet(_carol.Contact, Now);
        _bob.Peer.Receive(_carol.Contact, new PingFrame(1), Now);
        EnvelopeBody[] messages =
            [.. Enumerable.Range(0, Messages).Select(i => new EnvelopeBody(_alice.Keys.Id, 1, (ulong)i + 1, 0, "line", new byte[i]))];
        var envelope = Envelope.Seal(messages, new MessageSigner(_alice.Keys).SignNow(messages));
        _pack = new BroadcastFrame(new HopHeader(envelope.Id, BroadcastPlan.Tree, TimeToLive: 9, Hops: 1), envelope);
    }

    private BroadcastFrame Forged =>
        _pack with { Envelope = Envelope.FromWire((byte[])[.. _pack.Envelope.Bytes.Span[..^8], .. new byte[8]]) };

    public void Dispose() => Array.ForEach([_alice, _bob, _carol], peer => peer.Dispose());

    [Property(MaxTest = 50, Replay = FixedSeed.Replay)]
    public void Each_message_should_be_delivered_once_whichever_came_alone_before_or_after(ulong seed)
    {
        using var strict = new SignedPeer("strict", new PeerSettings { Signatures = SignaturePolicy.Required });
        var (random, singles) = (new RandomSource(seed), PackSplitter.Unpack(_pack));
        for (var i = random.Next(2 * Messages); i > 0; i--)
            strict.Peer.Receive(_carol.Contact, singles[random.Next(Messages)], Now);

        strict.Host.Sent.Clear();
        strict.Peer.Receive(_alice.Contact, _pack, Now);
        Assert.Equal(_pack.Header.Id, Assert.Single(strict.Host.TakeSent<AckFrame>()).Frame.Id);
        Assert.All(
            [.. singles, _pack], again => Assert.Equal(FrameVerdict.DuplicatePayload, strict.Peer.Receive(_carol.Contact, again, Now)));
        Assert.Equal(Enumerable.Range(0, Messages), strict.Host.Delivered.Select(delivered => delivered.Body.Payload.Length).Order());
        Assert.Equal(1, strict.Counters.SignatureChecks);
    }

    [Fact]
    public void A_pack_with_any_byte_changed_should_deliver_nothing_that_its_origin_has_not_written()
    {
        for (var at = 0; at < _pack.Envelope.Length; at++)
        {
            using var strict = new SignedPeer("strict", new PeerSettings { Signatures = SignaturePolicy.Required });
            var bytes = _pack.Envelope.Bytes.ToArray();
            bytes[at] ^= 1;
            strict.Peer.Receive(_carol.Contact, _pack with { Envelope = Envelope.FromWire(bytes) }, Now);
            Assert.Empty(strict.Host.Delivered);
        }
    }

    [Fact]
    public void A_message_that_is_too_long_should_not_take_the_rest_of_its_pack_with_it()
    {
        using var modest = new SignedPeer("modest", new PeerSettings { Broadcast = new BroadcastSettings { MaxPayloadBytes = 7 } });

        Assert.Equal(FrameVerdict.NewPayload, modest.Peer.Receive(_carol.Contact, _pack, Now));
        Assert.Equal((8, 2), (modest.Host.Delivered.Count, modest.Counters.Refused));
    }

    [Theory]
    [InlineData(true, true, SignaturePolicy.On, 0)]
    [InlineData(false, true, SignaturePolicy.On, 1)]
    [InlineData(true, false, SignaturePolicy.On, 1)]
    [InlineData(true, true, SignaturePolicy.Required, 1)]
    public void Only_the_origins_own_trusted_link_should_save_the_check(
        bool isTrusted, bool isFromOrigin, SignaturePolicy policy, int checks)
    {
        using var receiver = new SignedPeer("receiver", new PeerSettings { Signatures = policy });
        receiver.Peer.Peer.Receive(
            (isFromOrigin ? _alice : _carol).Contact, _pack, Now, receiver.Host, isTrusted ? LinkTrust.Cluster : LinkTrust.None);

        Assert.Equal((Messages, checks), (receiver.Host.Delivered.Count, receiver.Counters.SignatureChecks));
    }

    [Theory]
    [InlineData(BroadcastPlan.Tree, false)]
    [InlineData(BroadcastPlan.Tree, true)]
    [InlineData(BroadcastPlan.Naive, false)]
    [InlineData(BroadcastPlan.Naive, true)]
    public void A_pack_from_a_trusted_link_should_be_checked_before_it_is_forwarded(BroadcastPlan plan, bool isForged)
    {
        var frame = (isForged ? Forged : _pack) with { Header = _pack.Header with { Plan = plan, Height = PeerId.Bits } };
        _bob.Peer.Peer.Receive(_alice.Contact, frame, Now, _bob.Host, LinkTrust.Cluster);

        AssertPassedOnUnless(isForged);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_pack_from_a_trusted_link_should_be_checked_before_it_is_repaired(bool isForged)
    {
        _bob.Peer.Peer.Receive(_alice.Contact, isForged ? Forged : _pack, Now, _bob.Host, LinkTrust.Cluster);
        _bob.Peer.Receive(_carol.Contact, new FetchFrame([new StreamRanges(_pack.Envelope.Stream, 0, [new SequenceRange(4, 5)])]), Now);

        AssertPassedOnUnless(isForged);
    }

    [Fact]
    public void A_stranger_over_TLS_should_plant_only_a_few_wrongly_signed_messages()
    {
        var verdicts = Enumerable.Range(1, 200).Select(number =>
        {
            EnvelopeBody[] messages = [new(_alice.Keys.Id, Incarnation: 2, (ulong)number, 0, "line", new byte[1])];
            var envelope = Envelope.Seal([messages[0] with { Type = "other" }], new MessageSigner(_alice.Keys).SignNow(messages));
            return _bob.Peer.Peer.Receive(
                _alice.Contact,
                new BroadcastFrame(_pack.Header with { Id = envelope.Id }, envelope),
                Now,
                _bob.Host,
                LinkTrust.Authenticated);
        }).ToArray();

        var planted = Array.IndexOf(verdicts, FrameVerdict.Malformed);
        Assert.InRange(planted, 1, 50);
        Assert.All(verdicts[planted..], verdict => Assert.Equal(FrameVerdict.Malformed, verdict));
    }

    [Theory]
    [InlineData(0, typeof(HaveFrame))]
    [InlineData(1, typeof(WantFrame))]
    [InlineData(Messages - 1, typeof(WantFrame))]
    public void An_offer_of_a_pack_should_show_that_a_delegate_has_held_back_some_of_its_messages(int heldBack, Type answer)
    {
        foreach (var single in PackSplitter.Unpack(_pack).Skip(heldBack))
            _bob.Peer.Receive(_carol.Contact, single, Now);

        _bob.Host.Sent.Clear();
        _bob.Peer.Receive(_alice.Contact, new OfferFrame(_pack.Header.Id, Height: 250), Now);

        Assert.IsType(answer, _bob.Host.Sent[0].Frame);
    }

    private void AssertPassedOnUnless(bool isForged)
    {
        Assert.Equal(isForged ? [] : [_pack.Envelope.Bytes], _bob.TakePayloads().Select(frame => frame.Envelope.Bytes));
        Assert.Equal(isForged ? Messages : 0, _bob.Counters.MessagesForged);
    }
}
