using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Wire;

/// <summary>One frame of each kind with its permanent encoding, which was written independently of the codec.</summary>
internal static class GoldenFrames
{
    public static readonly PeerId A = new(Enumerable.Range(0, 32).Select(i => (byte)i).ToArray());

    public static readonly PeerId B = new(Enumerable.Range(32, 32).Select(i => (byte)i).ToArray());

    public static readonly EnvelopeBody ForAll = new(A, 7, 300, 1_000_000, "line", "hello"u8.ToArray());

    public static readonly EnvelopeBody ForOne = ForAll with { Target = B, ClientId = "c1" };

    public static readonly IReadOnlyDictionary<FrameKind, (Frame Frame, string Hex)> All = new Dictionary<FrameKind, (Frame, string)>
    {
        [FrameKind.Hello] = (
            new HelloFrame(ServerB),
            "01010a300a20202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f120877733a2f2f623a3120032809120101"),
        [FrameKind.Ping] = (
            new PingFrame(0x0102030405060708),
            "01020102030405060708"),
        [FrameKind.Pong] = (
            new PongFrame(0x0102030405060708),
            "01030102030405060708"),
        [FrameKind.FindNode] = (
            new FindNodeFrame(300, A, 20),
            "010408ac021220000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f1814"),
        [FrameKind.FindNodeReply] = (
            new FindNodeReplyFrame(300, [ServerB, LeafA]),
            "010508ac0212300a20202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f120877733a2f2f623a312003280912"
            + "320a20000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f120a696e70726f636573733a18012001"),
        [FrameKind.Broadcast] = (
            new BroadcastFrame(new HopHeader(ForAll.Id, BroadcastPlan.Epidemic, 9, 1), Envelope.Seal(ForAll)),
            "0106020901000000e3a3d2c88555556d4d4180017dd7e14d0a3f0a20000102030405060708090a0b0c0d0e0f101112131415161718191a1b"
            + "1c1d1e1f11070000000000000018ac0220c0843d2a046c696e65320568656c6c6f"),
        [FrameKind.Route] = (
            new RouteFrame(ForOne.Id, B, 15, Envelope.Seal(ForOne)),
            "01070f00e3a3d2c88555556d4d4180017dd7e14d202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f0a650a20"
            + "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f11070000000000000018ac0220c0843d2a046c696e653205"
            + "68656c6c6f3a20202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f42026331"),
        [FrameKind.RouteResult] = (
            new RouteResultFrame(ForAll.Id, RouteOutcome.NoRoute),
            "01080200e3a3d2c88555556d4d4180017dd7e14d"),
        [FrameKind.Goodbye] = (
            GoodbyeFrame.Instance,
            "0109"),
        [FrameKind.Ack] = (
            new AckFrame(ForAll.Id, 256, 513, 70_000),
            "010a0100e3a3d2c88555556d4d4180017dd7e14d000111700201"),
        [FrameKind.Offer] = (
            new OfferFrame(ForAll.Id, 250),
            "010b00fae3a3d2c88555556d4d4180017dd7e14d"),
        [FrameKind.Have] = (
            new HaveFrame(ForAll.Id, 251),
            "010c00fbe3a3d2c88555556d4d4180017dd7e14d"),
        [FrameKind.Want] = (
            new WantFrame(ForAll.Id),
            "010de3a3d2c88555556d4d4180017dd7e14d"),
        [FrameKind.Serve] = (
            new ServeFrame(ForAll.Id, B, 5),
            "010ee3a3d2c88555556d4d4180017dd7e14d202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f0005"),
        [FrameKind.Decline] = (
            new DeclineFrame(ForAll.Id, IsJunk: true),
            "0128e3a3d2c88555556d4d4180017dd7e14d01"),
        [FrameKind.Done] = (
            new DoneFrame(ForAll.Id, 255, 9),
            "010f00ffe3a3d2c88555556d4d4180017dd7e14d00000009"),
        [FrameKind.Digest] = (
            new DigestFrame(
                [new StreamRanges(StreamId.Of(A, 7), 1500, [new(1, 300), new(302, 302), new(1000, 1999)]), OneOfB],
                WantsReply: true,
                HasMore: true,
                SpanMillis: 300),
            "01100a200a104708c8196e18ffd59c69e14ba3ef78d810dc0b1a0900ac020101b905e8070a160a10bd0e8edd37988cc3c0cd9a2ff8509880"
            + "1a0204011001180120ac02"),
        [FrameKind.Fetch] = (
            new FetchFrame([new StreamRanges(StreamId.Of(A, 7), 0, [new(301, 301)])]),
            "01110a170a104708c8196e18ffd59c69e14ba3ef78d81a03ac0201"),
        [FrameKind.Register] = (
            new RegisterFrame(IsPrimary: true, 0.75f, IsEligible: true),
            "011203003f400000"),
        [FrameKind.Registered] = (
            new RegisteredFrame(RegisterOutcome.Full, 100, 200, 10_000, [new SupernodeLoad(ServerB, 70, 140)], new Rival(LeafA, 0.5f)),
            "01130803106418c80120904e2a370a300a20202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f120877733a2f"
            + "2f623a31200328091046188c0132390a320a20000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f120a696e70"
            + "726f636573733a18012001150000003f"),
        [FrameKind.Detach] = (
            DetachFrame.Instance,
            "0114"),
        [FrameKind.Announce] = (
            new AnnounceFrame(ServerB, PeerRole.Supernode, 0.75f, 70, 140, 5),
            "01150a300a20202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f120877733a2f2f623a312003280910021d00"
            + "00403f2046288c013005"),
        [FrameKind.Invite] = (
            new InviteFrame(IsUrgent: true),
            "01160100"),
        [FrameKind.Candidate] = (
            new CandidateFrame(0.75f),
            "01173f4000000000"),
        [FrameKind.Confirm] = (
            new ConfirmFrame(IsConfirmed: true),
            "01180100"),
        [FrameKind.Store] = (
            new StoreFrame(300, RecordOfA),
            "011a08ac02123708011220000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f180720c0cf242a020102320205"
            + "063a03070809"),
        [FrameKind.StoreReply] = (
            new StoreReplyFrame(0x0102030405060708, StoreOutcome.Full),
            "011b010203040506070805"),
        [FrameKind.FindRecord] = (
            new FindRecordFrame(0x0102030405060708, RecordKind.Locate, A),
            "011c010203040506070801000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"),
        [FrameKind.FindRecordReply] = (
            new FindRecordReplyFrame(300, RecordOfA, [ServerB]),
            "011d08ac02123708011220000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f180720c0cf242a020102320205"
            + "063a030708091a300a20202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f120877733a2f2f623a3120032809"),
        [FrameKind.KeepClaim] = (
            new KeepClaimFrame(300, ClaimOfA),
            "012008ac0212350a20000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f1080e2cfaa061a020102220205062a"
            + "03070809"),
        [FrameKind.FindClaims] = (
            new FindClaimsFrame(0x0102030405060708, A),
            "01210102030405060708000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"),
        [FrameKind.KeptClaims] = (
            new KeptClaimsFrame(300, ClaimOutcome.Conflict, [ClaimOfA]),
            "012208ac0210021a350a20000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f1080e2cfaa061a020102220205"
            + "062a03070809"),
        [FrameKind.ClaimDigest] = (
            new ClaimDigestFrame([new(A, new ClaimTag(0x0102030405060708, 0x090a0b0c0d0e0f10)), new(B, ClaimTag.Conflict)]),
            "0123000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f0102030405060708090a0b0c0d0e0f10202122232425"
            + "262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f00000000000000000000000000000000"),
        [FrameKind.CompareClaims] = (
            new CompareClaimsFrame(300, [IdRange.All, new IdRange(B, 12)], CompareStep.Shared),
            "013008ac0212001206080c120220201802"),
        [FrameKind.ClaimRanges] = (
            new ClaimRangesFrame(300, [new(new IdRange(B, 12), new Fingerprint(5, 0x0102))], [new(A, ClaimTag.Conflict)]),
            "013108ac02121c0a06080c1202202010051a10000000000000000000000000000001021a30000102030405060708090a0b0c0d0e0f101112"
            + "131415161718191a1b1c1d1e1f00000000000000000000000000000000"),
        [MessagingWire.Log] = (
            new LogFrame(new() { Request = 300, ListHeads = new() { After = 7, HasFile = true, Node = "a" } }),
            "012408ac021207080710011a0161"),
        [MessagingWire.Session] = (
            new SessionFrame(new() { Life = 300, From = 301, To = 7, Clock = 5, Sent = 2, Received = 1, IsProbe = true }),
            "012508ac0210ad0218072005280230014001"),
        [FrameKind.DialBack] = (new DialBackFrame(300, "ws://a"), "012608ac02120677733a2f2f61"),
        [FrameKind.DialBackResult] = (new DialBackResultFrame(300, DialBackOutcome.Unreachable), "012708ac021002"),
        [FrameKind.LossProbe] = (new LossProbeFrame(300, IsAnswer: true, Estimate: 0.5f, IsLate: true), "013b08ac0210011d0000003f2001"),
        [FrameKind.Channel] = (
            new ChannelFrame(ChannelId.Read(A.ToByteArray()), new WantFrame(ForAll.Id)),
            "0132000102030405060708090a0b0c0d0e0f010de3a3d2c88555556d4d4180017dd7e14d"),
        [FrameKind.Visit] = (
            new VisitFrame([ServerB], VisitPurpose.Renewal, TimeSpan.FromMinutes(5), Filter) { Path = [A], IsCopy = true },
            "01330a300a20202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f120877733a2f2f623a3120032809100218ac"
            + "0222090a04040302011201ff2a20000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f3001"),
        [FrameKind.VisitReply] = (
            new VisitReplyFrame([ServerB], [A], FurtherReplies: 4),
            "01340a300a20202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f120877733a2f2f623a312003280912200001"
            + "02030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f1804"),
        [FrameKind.Greeting] = (
            new GreetingFrame(Filter, IsReunion: true),
            "01350a090a04040302011201ff1001"),
        [FrameKind.GreetingReply] = (
            new GreetingReplyFrame([ServerB]),
            "01360a300a20202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f120877733a2f2f623a3120032809"),
        [FrameKind.Carry] = (
            new CarryFrame(TimeSpan.FromMilliseconds(300)),
            "013708ac02"),
        [FrameKind.CarryReply] = (
            new CarryReplyFrame(CarryOutcome.Settled),
            "01380802"),
        [FrameKind.ListMembers] = (
            ListMembersFrame.Instance,
            "0139"),
        [FrameKind.MemberList] = (
            new MemberListFrame([A], IsPartial: true),
            "013a0a20000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f1001"),
    };

    public static TheoryData<FrameKind> Kinds => [.. All.Keys];

    public static byte[] Bytes(FrameKind kind) => Convert.FromHexString(All[kind].Hex);

    private static Contact ServerB => new(B, "ws://b:1", ContactMode.Server, (PlanSet)3, 9);

    private static ParticipantFilter Filter => new([0x01020304], new byte[] { 0xff });

    private static StreamRanges OneOfB => new(StreamId.Of(B, 1), 0, [new(5, 5)]);

    private static SignedRecord RecordOfA =>
        SignedRecord.FromWire(RecordKind.Locate, A, 7, 600_000, new byte[] { 1, 2 }, new byte[] { 5, 6 }, new byte[] { 7, 8, 9 });

    private static Claim ClaimOfA => Claim.FromWire(A, 1_700_000_000, new byte[] { 1, 2 }, new byte[] { 5, 6 }, new byte[] { 7, 8, 9 });

    private static Contact LeafA => new(A, Contact.InProcessAddress, ContactMode.Leaf, (PlanSet)1);
}
