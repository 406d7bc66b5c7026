using FsCheck.Xunit;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Wire;

[Properties(Arbitrary = [typeof(OverlayArbitraries)], Replay = FixedSeed.Replay)]
public sealed class FrameFuzzTests
{
    private const int Cases = 10_000;
    private static readonly FrameKind[] Kinds = WholeWire.Kinds;

    [Property(MaxTest = 500)]
    public void An_arbitrary_frame_should_come_back_the_same(ulong seed)
    {
        var frame = Arbitrary(new RandomSource(seed));
        var encoded = FrameCodec.Encode(frame);
        byte[] joined = [.. encoded.Head.Span, .. encoded.Tail.Span];

        Assert.Equal(FrameError.None, Decode(encoded, out var inTwoPieces));
        Assert.Equal(FrameError.None, Decode(new EncodedFrame(joined, default), out var inOnePiece));
        Assert.Equal(joined.Length, encoded.Length);
        Assert.Equal(joined.Length, FrameCodec.LengthOf(frame));
        Assert.Equal(FrameComparison.Describe(frame), FrameComparison.Describe(inTwoPieces!));
        Assert.Equal(FrameComparison.Describe(frame), FrameComparison.Describe(inOnePiece!));
    }

    [Fact]
    public void Random_bytes_should_never_throw()
    {
        var random = new RandomSource(31);
        for (var i = 0; i < Cases; i++)
        {
            var bytes = RandomBytes(random, random.Next(120));
            if (bytes.Length > 1 && i % 2 == 0)
                (bytes[0], bytes[1]) = (FrameCodec.Version, (byte)Kinds[random.Next(Kinds.Length)]);

            AssertConsistent(bytes);
        }
    }

    [Fact]
    public void Flipped_bits_should_never_throw()
    {
        var random = new RandomSource(32);
        var kinds = GoldenFrames.All.Keys.ToArray();
        var accepted = 0;
        for (var i = 0; i < Cases; i++)
        {
            var bytes = GoldenFrames.Bytes(kinds[random.Next(kinds.Length)]);
            for (var flips = 1 + random.Next(8); flips > 0; flips--)
                bytes[random.Next(bytes.Length)] ^= (byte)(1 << random.Next(8));

            accepted += AssertConsistent(bytes) ? 1 : 0;
        }

        Assert.InRange(accepted, Cases / 20, Cases - (Cases / 20));
    }

    /// <summary>Checks that there is either a frame or an error. Everything in the frame must be readable, and encodable again.</summary>
    private static bool AssertConsistent(byte[] bytes)
    {
        var error = Decode(new EncodedFrame(bytes, default), out var frame);
        Assert.True(Enum.IsDefined(error));
        Assert.Equal(error == FrameError.None, frame is not null);
        (frame as BroadcastFrame)?.Envelope.TryOpen(out _);
        (frame as RouteFrame)?.Envelope.TryOpen(out _);
        (frame as StoreFrame)?.Record.Verify();
        (frame as FindRecordReplyFrame)?.Record?.Verify();
        (frame as KeepClaimFrame)?.Claim.Verify();
        if (frame is null)
            return false;

        Assert.Equal(FrameError.None, Decode(FrameCodec.Encode(frame), out var again));
        Assert.Equal(FrameComparison.Describe(frame), FrameComparison.Describe(again!));
        return true;
    }

    private static Frame Arbitrary(RandomSource random) => Kinds[random.Next(Kinds.Length)] switch
    {
        FrameKind.Hello => new HelloFrame(ArbitraryContact(random)),
        FrameKind.Ping => new PingFrame(random.NextBits()),
        FrameKind.Pong => new PongFrame(random.NextBits()),
        FrameKind.FindNode => new FindNodeFrame(random.NextBits(), PeerId.Random(random), 1 + random.Next(255)),
        FrameKind.FindNodeReply => new FindNodeReplyFrame(
            random.NextBits(), Enumerable.Range(0, random.Next(40)).Select(_ => ArbitraryContact(random)).ToArray()),
        FrameKind.Broadcast => new BroadcastFrame(ArbitraryHeader(random), ArbitraryEnvelope(random)),
        FrameKind.Route => new RouteFrame(ArbitraryId(random), PeerId.Random(random), (byte)random.Next(256), ArbitraryEnvelope(random)),
        FrameKind.RouteResult => new RouteResultFrame(ArbitraryId(random), (RouteOutcome)(1 + random.Next(6))),
        FrameKind.Ack => new AckFrame(
            ArbitraryId(random), ArbitraryHeight(random), (ushort)random.NextBits(), random.Next(2) == 0
                ? null
                : (uint)random.Next(int.MaxValue)),
        FrameKind.Offer => new OfferFrame(ArbitraryId(random), ArbitraryHeight(random)),
        FrameKind.Have => new HaveFrame(ArbitraryId(random), ArbitraryHeight(random)),
        FrameKind.Want => new WantFrame(ArbitraryId(random)),
        FrameKind.Decline => new DeclineFrame(ArbitraryId(random), IsJunk: random.Next(2) == 0),
        FrameKind.Serve => new ServeFrame(ArbitraryId(random), PeerId.Random(random), ArbitraryHeight(random)),
        FrameKind.Done => new DoneFrame(ArbitraryId(random), ArbitraryHeight(random), (uint)random.NextBits()),
        FrameKind.Digest => new DigestFrame(ArbitraryStreams(random), random.Next(2) == 0, random.Next(2) == 0, (uint)random.Next(100_000))
        {
            Queue = new QueueReport(TimeSpan.FromMilliseconds(random.Next(500)), TimeSpan.FromMilliseconds(random.Next(50_000))),
        },
        FrameKind.Fetch => new FetchFrame(ArbitraryStreams(random)),
        FrameKind.Store => new StoreFrame(random.NextBits(), ArbitraryRecord(random)),
        FrameKind.StoreReply => new StoreReplyFrame(random.NextBits(), (StoreOutcome)(1 + random.Next(11))),
        FrameKind.FindRecord => new FindRecordFrame(random.NextBits(), (RecordKind)(1 + random.Next(255)), PeerId.Random(random)),
        FrameKind.FindRecordReply => new FindRecordReplyFrame(
            random.NextBits(),
            random.Next(2) == 0 ? null : ArbitraryRecord(random),
            Enumerable.Range(0, random.Next(40)).Select(_ => ArbitraryContact(random)).ToArray()),
        FrameKind.KeepClaim => new KeepClaimFrame(random.NextBits(), ArbitraryClaim(random)),
        FrameKind.FindClaims => new FindClaimsFrame(random.NextBits(), PeerId.Random(random)),
        FrameKind.KeptClaims => new KeptClaimsFrame(
            random.NextBits(),
            (ClaimOutcome)(1 + random.Next((int)ClaimOutcome.NoFile)),
            Enumerable.Range(0, random.Next(3)).Select(_ => ArbitraryClaim(random)).ToArray())
        {
            State = (KeeperState)random.Next(256),
            Neighbours = [.. Enumerable.Range(0, random.Next(20)).Select(_ => random.NextBits())],
        },
        FrameKind.ClaimDigest => new ClaimDigestFrame(ArbitraryKeys(random, 1 + random.Next(9))),
        FrameKind.CompareClaims => new CompareClaimsFrame(random.NextBits(), ArbitraryIdRanges(random), (CompareStep)random.Next(3)),
        FrameKind.ClaimRanges => new ClaimRangesFrame(
            random.NextBits(),
            Array.ConvertAll(ArbitraryIdRanges(random), range => new RangeSummary(range, new(random.Next(9999), random.NextBits()))),
            ArbitraryKeys(random, random.Next(9))),
        FrameKind.Channel when Arbitrary(random) is var content and not ChannelFrame =>
            new ChannelFrame(ChannelId.Read(RandomBytes(random, ChannelId.Size)), content),
        FrameKind.Visit => new VisitFrame(
            [ArbitraryContact(random)],
            (VisitPurpose)(1 + random.Next(3)),
            TimeSpan.FromSeconds(1 + random.Next(9999)),
            ArbitraryFilter(random))
        {
            Path = ArbitraryPeers(random),
            IsCopy = random.Next(2) == 0,
        },
        FrameKind.VisitReply => new VisitReplyFrame([ArbitraryContact(random)], ArbitraryPeers(random), random.Next(5)),
        FrameKind.Greeting => new GreetingFrame(ArbitraryFilter(random), IsReunion: random.Next(2) == 0),
        FrameKind.GreetingReply => new GreetingReplyFrame([.. Enumerable.Range(0, random.Next(25)).Select(_ => ArbitraryContact(random))]),
        FrameKind.Carry => new CarryFrame(TimeSpan.FromMilliseconds(random.Next(int.MaxValue))),
        FrameKind.CarryReply => new CarryReplyFrame((CarryOutcome)(1 + random.Next(4))),
        FrameKind.MemberList => new MemberListFrame(ArbitraryPeers(random), IsPartial: random.Next(2) == 0),
        _ => GoodbyeFrame.Instance,
    };

    private static PeerId[] ArbitraryPeers(RandomSource random) =>
        [.. Enumerable.Range(0, random.Next(17)).Select(_ => PeerId.Random(random))];

    private static ParticipantFilter ArbitraryFilter(RandomSource random) =>
        new([.. Enumerable.Range(0, random.Next(40)).Select(_ => (uint)random.NextBits())], RandomBytes(random, random.Next(33)));

    private static ListedKey[] ArbitraryKeys(RandomSource random, int count) =>
        [.. Enumerable.Range(0, count).Select(_ => new ListedKey(PeerId.Random(random), new(random.NextBits(), random.NextBits())))];

    private static IdRange[] ArbitraryIdRanges(RandomSource random) =>
        [.. Enumerable.Range(0, random.Next(9)).Select(_ => new IdRange(PeerId.Random(random), ArbitraryHeight(random)))];

    private static ushort ArbitraryHeight(RandomSource random) => (ushort)random.Next(PeerId.Bits + 1);

    private static StreamRanges[] ArbitraryStreams(RandomSource random) =>
    [
        .. Enumerable.Range(0, random.Next(5)).Select(_ => new StreamRanges(
            new StreamId(random.NextBits(), random.NextBits()), (uint)random.NextBits() >> random.Next(32), ArbitraryRanges(random))
        {
            NewestAgeMillis = (uint)random.NextBits() >> random.Next(32),
        }),
    ];

    private static List<SequenceRange> ArbitraryRanges(RandomSource random)
    {
        var ranges = new List<SequenceRange>();
        var next = 1UL;
        for (var count = 1 + random.Next(6); count > 0; count--)
        {
            var first = next + (random.NextBits() >> (8 + random.Next(56)));
            var last = first + (random.NextBits() >> (8 + random.Next(56)));
            ranges.Add(new SequenceRange(first, last));
            next = last + 2;
        }

        return ranges;
    }

    private static HopHeader ArbitraryHeader(RandomSource random) => new(
        ArbitraryId(random),
        (BroadcastPlan)(1 + random.Next(5)),
        (byte)random.Next(256),
        (byte)(1 + random.Next(255)),
        ArbitraryHeight(random),
        random.Next(2) == 0);

    private static MessageId ArbitraryId(RandomSource random) => new(random.NextBits(), random.NextBits());

    private static Envelope ArbitraryEnvelope(RandomSource random) => Envelope.FromWire(RandomBytes(random, 1 + random.Next(300)));

    private static SignedRecord ArbitraryRecord(RandomSource random) => SignedRecord.FromWire(
        (RecordKind)(1 + random.Next(255)),
        PeerId.Random(random),
        random.NextBits() >> random.Next(64),
        1 + ((uint)random.NextBits() >> (1 + random.Next(31))),
        RandomBytes(random, random.Next(300)),
        RandomBytes(random, random.Next(120)),
        RandomBytes(random, random.Next(80)));

    private static Claim ArbitraryClaim(RandomSource random) => Claim.FromWire(
        PeerId.Random(random),
        random.Next(int.MaxValue),
        RandomBytes(random, random.Next(300)),
        RandomBytes(random, random.Next(120)),
        RandomBytes(random, random.Next(80)));

    private static Contact ArbitraryContact(RandomSource random) => new(
        PeerId.Random(random),
        random.Next(3) == 0 ? Contact.InProcessAddress : "wss://" + new string((char)('a' + random.Next(26)), random.Next(250)) + "é",
        (ContactMode)random.Next(2),
        (PlanSet)random.Next(256),
        random.NextBits());

    private static byte[] RandomBytes(RandomSource random, int length)
    {
        var bytes = new byte[length];
        for (var i = 0; i < length; i++)
            bytes[i] = (byte)random.Next(256);

        return bytes;
    }

    private static FrameError Decode(EncodedFrame encoded, out Frame? frame) =>
        WholeWire.TryDecode(encoded, FrameCodec.DefaultMaxFrameBytes, out frame);
}
