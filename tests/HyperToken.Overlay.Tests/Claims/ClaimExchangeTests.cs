using System.Net;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Claims;

/// <summary>One peer that receives requests, forged responses and reports of contradictions.</summary>
public sealed class ClaimExchangeTests
{
    private const KeeperState Voting = KeeperState.Compares | KeeperState.Established | KeeperState.Votes;

    private static readonly PeerId Key = Claim.KeyOf("coin 1");
    private static readonly Claim First = Make.Claim(Make.Alice, Key, 1);
    private static readonly Claim Second = Make.Claim(Make.Alice, Key, 2);
    private static readonly Claim Third = Make.Claim(Make.Bob, Key, 3);

    private readonly RecordingOutput _output = new();
    private readonly PeerComponent _peer = new(Ids.Peer(0), new PeerSettings(), 1, new RandomSource(1));
    private ulong _sequence;

    [Fact]
    public void A_keeper_should_answer_with_everything_it_keeps_for_the_key()
    {
        Assert.Equal((ClaimOutcome.Kept, 0), Answer(new FindClaimsFrame(4, Key)));
        Assert.Equal((ClaimOutcome.Kept, 1), Answer(new KeepClaimFrame(5, First)));
        Assert.Equal((ClaimOutcome.Kept, 2), Answer(new KeepClaimFrame(6, Second)));
        Assert.Equal((ClaimOutcome.Conflict, 2), Answer(new KeepClaimFrame(7, Third)));
        Assert.Equal((ClaimOutcome.Kept, 2), Answer(new FindClaimsFrame(8, Key)));
        Assert.Equal(1, _peer.Features.ClaimKeysKept);
        Assert.Equal((First, Second), Assert.Single(_output.Take<ClaimConflict>()) is var found ? (found.First, found.Second) : default);
    }

    [Fact]
    public void A_forged_claim_should_cost_its_sender_the_link()
    {
        Assert.Equal(FrameVerdict.Malformed, _peer.Receive(Ids.Peer(1), new KeepClaimFrame(5, Make.Forged(First)), default, _output));
        Assert.Equal((0, 1L), (_peer.Features.ClaimKeysKept, _peer.Counters.ClaimsRejected));
    }

    [Fact]
    public void Requests_should_wait_for_a_slow_disk_only_up_to_a_limit_for_each_peer()
    {
        var hosting = new ClaimHosting { Store = new ClaimStore(new VirtualDisk(), new ClaimSettings()) };
        _peer.Handle(new HostCommand.HostClaims(hosting), default, _output);
        for (var request = 0; request < ClaimResponder.MaxWaitingOfPeer; request++)
            Receive(new FindClaimsFrame(1, Key));

        Assert.Equal((ClaimOutcome.Busy, 0), Answer(new FindClaimsFrame(2, Key)));
        _peer.Receive(Ids.Peer(2), new FindClaimsFrame(3, Key), default, _output);
        Assert.Empty(_output.TakeSent<KeptClaimsFrame>());
        Assert.Equal(1, _peer.Counters.ClaimQueriesRefused);
    }

    [Fact]
    public void An_author_should_not_write_faster_than_an_operator_allows()
    {
        var settings = new PeerSettings { Claims = new ClaimSettings { AuthorBurst = 2, AuthorPerSecond = 1 } };
        var peer = new PeerComponent(Ids.Peer(0), settings, 1, new RandomSource(1));
        foreach (var (key, second) in new[] { (1, 0), (2, 0), (3, 0), (3, 1) })
            peer.Receive(Ids.Peer(1), new KeepClaimFrame(5, Make.Claim(Make.Alice, Ids.Of(key), 1)), Make.At(second), _output);

        Assert.Equal(
            [ClaimOutcome.Kept, ClaimOutcome.Kept, ClaimOutcome.Busy, ClaimOutcome.Kept],
            _output.TakeSent<KeptClaimsFrame>().Select(sent => sent.Frame.Outcome));
    }

    [Theory]
    [InlineData("192.0.2.1", "192.0.2.1", ClaimOutcome.OverShare)]
    [InlineData("192.0.2.1", "192.0.2.2", ClaimOutcome.Kept)]
    [InlineData("2001:db8:1:2::1", "2001:db8:1:3::1", ClaimOutcome.OverShare)]
    public void A_flood_should_end_when_the_keeper_is_half_full_whatever_id_it_takes(string flooder, string next, ClaimOutcome outcome)
    {
        var peer = new PeerComponent(Ids.Peer(0), new PeerSettings { Claims = new() { MaxKeys = 32 } }, 1, new RandomSource(1));
        peer.Neighbours.ReadLinksFrom(new LinksFrom(id => IPAddress.Parse(id == Ids.Of(1) ? flooder : next)));
        for (var key = 0; key < 32; key++)
            peer.Receive(Ids.Peer(1), new KeepClaimFrame(5, Make.Claim(Make.Alice, Ids.Of(key), 1)), default, _output);

        Assert.Equal(17, peer.Features.ClaimKeysKept);
        peer.Receive(Ids.Peer(2), new KeepClaimFrame(5, Third), default, _output);
        Assert.Equal(outcome, _output.TakeSent<KeptClaimsFrame>()[^1].Frame.Outcome);
    }

    [Fact]
    public void A_leaf_should_keep_nothing()
    {
        _peer.Handle(new RolePublished(new RoleSnapshot(PeerRole.Leaf, [Ids.Peer(1)], [], [])), default, _output);
        Assert.Equal((ClaimOutcome.Full, 0), Answer(new KeepClaimFrame(5, First)));
        Assert.Equal(1, _peer.Counters.ClaimsRefused);
    }

    [Fact]
    public void The_closest_keeper_should_tell_everybody_at_once_and_others_only_if_nobody_does()
    {
        Answer(new KeepClaimFrame(5, First));
        Answer(new KeepClaimFrame(6, Second));
        _peer.Advance(default, _output);
        Assert.Equal(1, _peer.Counters.Published);

        // The same claims at a peer that knows two peers closer to the key.
        var third = new PeerComponent(Ids.Peer(0), new PeerSettings(), 1, new RandomSource(1));
        var closer = new Contact[] { new(Ids.InBucket(Key, 3, 0)), new(Ids.InBucket(Key, 4, 0)) };
        third.Handle(new SnapshotPublished(Tables.Snapshot(Ids.Of(0), closer)), default, _output);
        third.Receive(Ids.Peer(1), new KeepClaimFrame(5, First), default, _output);
        third.Receive(Ids.Peer(1), new KeepClaimFrame(6, Second), default, _output);
        third.Advance(Make.At(1.9), _output);
        Assert.Equal(0, third.Counters.Published);
        third.Advance(Make.At(2), _output);
        Assert.Equal(1, third.Counters.Published);
    }

    [Fact]
    public void A_contradiction_should_be_believed_only_with_both_signatures_and_reported_once()
    {
        Hear(First, Make.Forged(Second));
        Hear(Make.Forged(First), Second);
        Hear(First, First);
        Hear(First, Make.Claim(Make.Alice, Ids.Of(5), 2));
        Hear(First);
        Assert.Empty(_output.Take<ClaimConflict>());
        Assert.Equal(5, _peer.Counters.ClaimsRejected);

        Hear(First, Second);
        Hear(Second, First);
        Assert.Single(_output.Take<ClaimConflict>());
    }

    [Fact]
    public void A_contradiction_of_claims_that_nobody_would_keep_for_so_long_should_be_refused()
    {
        Hear(
            Claim.FromWire(Key, Claim.MaxUnixSeconds, First.Value, First.PublicKey, First.Signature),
            Claim.FromWire(Key, Claim.MaxUnixSeconds, Second.Value, Second.PublicKey, Second.Signature));
        Hear(First, Make.Claim(Make.Bob, Key, 3, until: 400 * 86_400));
        Assert.Empty(_output.Take<ClaimConflict>());
        Assert.Equal(2, _peer.Counters.ClaimsRejected);
    }

    [Fact]
    public void A_contradiction_that_is_too_long_for_a_broadcast_should_be_left_to_others_and_counted()
    {
        var settings = new PeerSettings { Broadcast = new BroadcastSettings { MaxPayloadBytes = 256 } };
        var peer = new PeerComponent(Ids.Peer(0), settings, 1, new RandomSource(1));
        peer.Receive(Ids.Peer(1), new KeepClaimFrame(5, First), default, _output);
        peer.Receive(Ids.Peer(1), new KeepClaimFrame(6, Second), default, _output);
        peer.Advance(default, _output);
        Assert.Equal((0L, 1L), (peer.Counters.Published, peer.Counters.ClaimConflictsUntold));
    }

    [Fact]
    public void An_author_should_not_suppress_conflict_reports_by_causing_a_conflict_in_advance()
    {
        // Keepers store the claims of a reported contradiction, so a search for the key finds both.
        Hear(First, Second);
        Assert.Equal((ClaimOutcome.Kept, 2), Answer(new FindClaimsFrame(8, Key)));

        // Keepers do not store claims that are about to expire. A later contradiction for the same key is reported again.
        var other = Ids.Of(5);
        Hear(Make.Claim(Make.Alice, other, 1, until: 20), Make.Claim(Make.Alice, other, 2, until: 20));
        Assert.Equal(2, _output.Take<ClaimConflict>().Count);
        Answer(new KeepClaimFrame(5, Make.Claim(Make.Alice, other, 3)));
        Answer(new KeepClaimFrame(6, Make.Claim(Make.Alice, other, 4)));
        _peer.Advance(default, _output);
        Assert.Equal(4, Assert.Single(_output.Take<ClaimConflict>()).Second.Value.Span[0]);
        Assert.Equal(1, _peer.Counters.Published);
    }

    [Fact]
    public void A_contradiction_should_be_news_once_even_if_one_of_its_claims_is_about_to_end()
    {
        _peer.TimeOrigin = Make.Date(995);
        var other = Make.Claim(Make.Bob, Key, 3, until: 2000);
        Hear(First, other);
        Hear(First, other);
        Assert.Single(_output.Take<ClaimConflict>());
    }

    [Fact]
    public void Nobody_should_be_told_of_a_contradiction_that_is_over()
    {
        // Everybody is closer to this key than the peer is, so its turn comes after 40 s.
        var key = Ids.At(Ids.Number(Ids.Of(0)) ^ Ids.Number(Ids.Ones));
        _peer.Handle(new SnapshotPublished(Tables.Snapshot(Ids.Of(0), Ids.Peers(200).Skip(1))), default, _output);
        Answer(new KeepClaimFrame(5, Make.Claim(Make.Alice, key, 1, until: 35)));
        Answer(new KeepClaimFrame(6, Make.Claim(Make.Alice, key, 2, until: 1000)));
        _peer.Advance(Make.At(40), _output);
        Assert.Single(_output.Take<ClaimConflict>());
        Assert.Equal(0, _peer.Counters.Published);
    }

    [Fact]
    public void Nobody_should_hold_a_claim_that_has_ended_against_a_new_one()
    {
        _peer.TimeOrigin = Make.Date(1011);
        Hear(First, Make.Claim(Make.Bob, Key, 3, until: 2000));
        Assert.Empty(_output.Take<ClaimConflict>());

        _peer.TimeOrigin = Make.Date(1009);
        Hear(First, Make.Claim(Make.Bob, Key, 3, until: 2000));
        Assert.Single(_output.Take<ClaimConflict>());
    }

    [Fact]
    public void An_expired_conflict_should_not_hide_a_later_one()
    {
        Answer(new KeepClaimFrame(5, First));
        Hear(First, Make.Claim(Make.Alice, Key, 2, until: 60));
        Assert.Single(_output.Take<ClaimConflict>());

        _peer.Advance(Make.At(61), _output);
        _peer.Receive(Ids.Peer(1), new KeepClaimFrame(6, Second), Make.At(61), _output);
        _peer.Advance(Make.At(61), _output);
        Assert.Equal(Second, Assert.Single(_output.Take<ClaimConflict>()).Second);
        Assert.Equal(1, _peer.Counters.Published);
    }

    [Fact]
    public void A_keeper_that_hears_of_a_contradiction_should_keep_both_claims_and_not_tell_it_again()
    {
        Answer(new KeepClaimFrame(5, Second));
        Hear(First, Second);
        Assert.Equal((ClaimOutcome.Kept, 2), Answer(new FindClaimsFrame(8, Key)));
        _peer.Advance(Make.At(60), _output);
        Assert.Equal(0, _peer.Counters.Published);
    }

    [Fact]
    public void A_request_should_end_with_what_the_keepers_have_answered()
    {
        var number = Ask(Ids.Peer(1), Ids.Peer(2), Ids.Peer(3));
        Assert.Equal(FrameVerdict.Accepted, Reply(1, number, First));
        Assert.Equal(FrameVerdict.Accepted, Reply(1, number, Second));
        Assert.Equal(FrameVerdict.Accepted, Reply(2, number));
        Assert.Equal(1, _peer.Counters.UnmatchedReplies);
        Assert.Empty(_output.Take<ClaimCompleted>());

        // The peer itself has answered, too.
        Assert.True(_peer.NextDeadline <= Make.At(3));
        _peer.Advance(Make.At(3), _output);
        var result = Assert.Single(_output.Take<ClaimCompleted>()).Result;
        Assert.Equal((First, 1, 3), (Assert.Single(result.Claims), result.Keepers, result.Answers));
    }

    [Theory]
    [InlineData(false, 0.25)]
    [InlineData(true, 3)]
    public void Finding_a_claim_should_wait_less_for_the_last_keeper_than_making_one(bool isMade, double seconds)
    {
        if (isMade)
            _peer.AskKeepers(First.Key, First, ClaimCaller.Application, default, _output);
        else
            _peer.AskKeepers(Key, claim: null, ClaimCaller.Application, default, _output);

        var number = Found(Ids.Peers(5)[1..]);
        for (var keeper = 1; keeper <= 3; keeper++)
            Reply(keeper, number, First);

        _peer.Advance(Make.At(seconds - 0.001), _output);
        Assert.Empty(_output.Take<ClaimCompleted>());
        _peer.Advance(Make.At(seconds), _output);
        Assert.Equal(First, Assert.Single(Assert.Single(_output.Take<ClaimCompleted>()).Result.Claims));
    }

    [Fact]
    public void Peers_that_were_asked_twice_should_count_once()
    {
        _peer.AskKeepers(Key, claim: null, ClaimCaller.Application, default, _output);
        var lookup = Assert.Single(_output.Take<LookupRequested>());
        var found = new LookupResult(Key, [], Queries: 30, Rounds: 1, Failures: 8, Exhausted: false) { RetriedQueries = 8 };
        _peer.Handle(new LookupCompleted(lookup.Number, LookupPurpose.Claim, found), default, _output);
        Assert.Equal(22, Assert.Single(_output.Take<ClaimCompleted>()).Result.PeersQueried);
    }

    [Fact]
    public void A_search_should_return_the_latest_end_that_the_author_signed()
    {
        var longer = Make.Claim(Make.Alice, Key, 1, until: 2000);
        var number = Ask(Ids.Peer(1), Ids.Peer(2), Ids.Peer(3));
        Reply(1, number, First);
        Reply(2, number, longer);
        Assert.Equal(FrameVerdict.Malformed, Reply(3, number, Make.Forged(longer)));

        // Only one of the keepers, the peer itself included, has the claim until then.
        var result = Assert.Single(_output.Take<ClaimCompleted>()).Result;
        Assert.Equal((longer, 1, 3), (Assert.Single(result.Claims), result.Keepers, result.Answers));
    }

    [Fact]
    public void An_author_should_learn_why_most_keepers_refuse_a_claim()
    {
        _peer.AskKeepers(First.Key, First, ClaimCaller.Application, default, _output);
        var number = Found(Ids.Peers(5)[1..]);
        Reply(1, number, ClaimOutcome.Full);
        Reply(2, number, ClaimOutcome.OverShare);
        Reply(3, number, ClaimOutcome.OverShare);
        Reply(4, number, ClaimOutcome.Kept, First);
        var result = Assert.Single(_output.Take<ClaimCompleted>()).Result;
        Assert.Equal((2, 5, ClaimOutcome.OverShare), (result.Keepers, result.Answers, result.Refusal));
    }

    [Fact]
    public void A_keeper_that_lies_should_lose_its_link_and_not_end_the_request()
    {
        var number = Ask(Ids.Peer(1), Ids.Peer(2), Ids.Peer(3));
        Assert.Equal(FrameVerdict.Malformed, Reply(1, number, Make.Forged(First)));
        Assert.Equal(FrameVerdict.Malformed, Reply(2, number, Make.Claim(Make.Alice, Ids.Of(5), 1)));
        Assert.Equal(FrameVerdict.Accepted, Reply(3, number, First));
        var result = Assert.Single(_output.Take<ClaimCompleted>()).Result;
        Assert.Equal((First, 1, 2), (Assert.Single(result.Claims), result.Keepers, result.Answers));
        Assert.Equal(2, _peer.Counters.ClaimsRejected);
    }

    [Fact]
    public void A_keeper_should_ask_for_what_it_lacks_of_a_list()
    {
        Answer(new KeepClaimFrame(5, First));
        Receive(new ClaimDigestFrame([new(Key, First.Tag), new(Ids.Of(5), First.Tag)]));
        var (_, asked) = Assert.Single(_output.TakeSent<FindClaimsFrame>());
        Assert.Equal(Ids.Of(5), asked.Key);

        Assert.Equal(FrameVerdict.Accepted, Reply(1, asked.Request, Make.Claim(Make.Bob, Ids.Of(5), 1)));
        Assert.Equal(2, _peer.Features.ClaimKeysKept);

        // Two claims that contradict each other have a tag of their own.
        Receive(new ClaimDigestFrame([new(Key, ClaimTag.Conflict)]));
        Assert.Equal(
            FrameVerdict.Malformed, Reply(1, Assert.Single(_output.TakeSent<FindClaimsFrame>()).Frame.Request, Make.Forged(Second)));
    }

    [Fact]
    public void A_keeper_should_ask_for_a_few_claims_at_a_time_and_give_up_on_a_silent_peer()
    {
        var listed = Enumerable.Range(1, 100).Select(i => Make.Claim(Make.Bob, Ids.Of(i), 1)).ToArray();
        Receive(new ClaimDigestFrame([.. listed.Select(claim => new ListedKey(claim.Key, claim.Tag))]));
        var asked = _output.TakeSent<FindClaimsFrame>().ConvertAll(sent => sent.Frame);
        Assert.Equal(listed.Take(ClaimFetcher.MaxInFlight).Select(claim => claim.Key), asked.Select(find => find.Key));

        // Each response allows one more request.
        Reply(1, asked[0].Request, listed[0]);
        Assert.Equal(listed[ClaimFetcher.MaxInFlight].Key, Assert.Single(_output.TakeSent<FindClaimsFrame>()).Frame.Key);

        _peer.Advance(Make.At(3), _output);
        Reply(1, asked[1].Request, listed[1]);
        Assert.Empty(_output.TakeSent<FindClaimsFrame>());
        Assert.Equal((1, 1L, 1L), (_peer.Features.ClaimKeysKept, _peer.Counters.UnmatchedReplies, _peer.Counters.ClaimDigestsDropped));
    }

    [Fact]
    public void A_list_that_is_cut_should_be_counted()
    {
        for (var list = 0; list <= ClaimFetcher.MaxBacklog / ClaimDigestFrame.MaxKeys; list++)
        {
            var first = list * ClaimDigestFrame.MaxKeys;
            var keys = Enumerable.Range(first, ClaimDigestFrame.MaxKeys).Select(i => new ListedKey(Ids.Of(i), First.Tag));
            Receive(new ClaimDigestFrame([.. keys]));
        }

        Assert.Equal(1, _peer.Counters.ClaimDigestsDropped);
    }

    [Fact]
    public void A_neighbour_that_has_started_again_should_hear_of_its_claims_at_once()
    {
        var neighbour = Ids.Peer(1);
        _peer.Handle(new SnapshotPublished(Tables.Snapshot(Ids.Of(0), [neighbour])), default, _output);
        Answer(new KeepClaimFrame(5, First));
        _peer.Advance(default, _output);
        Assert.Equal(0, OffersAfterConnecting(neighbour, second: 0));
        Assert.Equal(
            1, OffersAfterConnecting(new Contact(neighbour.Id, Contact.InProcessAddress, sequence: neighbour.Sequence + 1), second: 10));

        int OffersAfterConnecting(Contact contact, double second)
        {
            _peer.Handle(new LinkOpened(contact), Make.At(second), _output);
            _peer.Advance(Make.At(second + 5), _output);
            return TakeOffers().Length;
        }
    }

    [Fact]
    public void A_claim_may_last_for_one_minute()
    {
        First.CheckLifetime(Make.Date(940.5));
        Assert.Throws<ArgumentException>(() => First.CheckLifetime(Make.Date(945)));
    }

    [Fact]
    public void A_claim_that_has_ended_should_be_refused_with_a_reason()
    {
        _peer.TimeOrigin = Make.Date(2000);
        Assert.Equal((ClaimOutcome.Ended, 0), Answer(new KeepClaimFrame(5, First)));
    }

    [Fact]
    public void Too_many_requests_at_once_should_be_refused_and_counted()
    {
        for (var i = 0; i <= ClaimCalls.MaxRunning; i++)
            _peer.AskKeepers(Key, claim: null, ClaimCaller.Application, default, _output);

        var result = Assert.Single(_output.Take<ClaimCompleted>()).Result;
        Assert.Equal((ClaimVerdict.Undecided, ClaimOutcome.Busy), (result.Verdict, result.Refusal));
        Assert.Equal(1, _peer.Counters.ClaimQueriesRefused);
    }

    /// <summary>Begins a search and lets its lookup find these keepers. Returns the request number.</summary>
    private ulong Ask(params Contact[] keepers)
    {
        _peer.AskKeepers(Key, claim: null, ClaimCaller.Application, default, _output);
        var number = Found(keepers);
        Assert.Equal(keepers, _output.TakeSent<FindClaimsFrame>().Select(sent => sent.To));
        return number;
    }

    /// <summary>Lets the lookup of a request find these keepers. Returns the request number.</summary>
    private ulong Found(Contact[] keepers)
    {
        var lookup = Assert.Single(_output.Take<LookupRequested>());
        _peer.Handle(
            new LookupCompleted(lookup.Number, LookupPurpose.Claim, new LookupResult(Key, keepers, 0, 0, 0, false)), default, _output);
        return lookup.Number;
    }

    private Contact[] TakeOffers() =>
        [.. _output.TakeSent<FindClaimsFrame>().Where(sent => sent.Frame.Request == RequestNumbers.Offer).Select(sent => sent.To)];

    private FrameVerdict Reply(int from, ulong number, params Claim[] claims) => Reply(from, number, ClaimOutcome.Kept, claims);

    private FrameVerdict Reply(int from, ulong number, ClaimOutcome outcome, params Claim[] claims) =>
        _peer.Receive(Ids.Peer(from), new KeptClaimsFrame(number, outcome, claims) { State = Voting }, default, _output);

    private (ClaimOutcome Outcome, int Claims) Answer(Frame question)
    {
        Receive(question);
        var (_, reply) = Assert.Single(_output.TakeSent<KeptClaimsFrame>());
        return (reply.Outcome, reply.Claims.Count);
    }

    private void Receive(Frame frame) => Assert.Equal(FrameVerdict.Accepted, _peer.Receive(Ids.Peer(1), frame, default, _output));

    private void Hear(params Claim[] claims) => Hear(_peer, claims);

    private void Hear(PeerComponent peer, params Claim[] claims)
    {
        var body = new EnvelopeBody(Ids.Of(1), 1, ++_sequence, 0, ClaimConflict.MessageType, ConflictCodec.Write(claims));
        var frame = new BroadcastFrame(new HopHeader { Id = body.Id, Plan = BroadcastPlan.Repair }, Envelope.Seal(body));
        Assert.Equal(FrameVerdict.NewPayload, peer.Receive(Ids.Peer(1), frame, default, _output));
    }
}
