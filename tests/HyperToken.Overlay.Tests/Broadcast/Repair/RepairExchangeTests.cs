using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Repair;

public sealed class RepairExchangeTests : RepairTestKit
{
    [Fact]
    public void A_peer_without_messages_should_have_nothing_to_do() =>
        Assert.Equal(Instant.Never, new Side().Exchange.NextDeadline);

    [Fact]
    public void A_new_message_should_trigger_digests_twice_a_second_for_ten_seconds_after_a_delay()
    {
        var side = new Side();
        Hold(side, Message(1, 1));
        var told = Told(side, seconds: 14);
        var times = told.Select(digest => digest.At).Distinct().ToList();
        Assert.InRange(times.Count, 17, 22);
        Assert.InRange(times[0] - At(1000), TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1.5));
        Assert.True(times[^1] - At(1000) < TimeSpan.FromSeconds(10.6));
        Assert.All(times.Zip(times.Skip(1)), pair => Assert.InRange((pair.Second - pair.First).TotalSeconds, 0.43, 0.57));
        Assert.All(told, digest => Assert.False(digest.Frame.WantsReply || digest.Frame.HasMore));
        Assert.Equal(told.Count, side.Counters.DigestsSent);
    }

    [Fact]
    public void A_digest_should_state_the_time_span_for_which_it_is_complete()
    {
        var side = new Side();
        side.Exchange.OnStarted(_now);
        var startedAt = _now;
        Hold(side, Message(1, 1));
        Pass(TimeSpan.FromSeconds(5));
        Hold(side, Message(1, 2));
        var told = Told(side, seconds: 14);
        Assert.All(
            told.Where(digest => digest.At - startedAt < TimeSpan.FromSeconds(10)), digest => Assert.Equal(startedAt, Since(digest)));
        Assert.Contains(told, digest => digest.Frame.SpanMillis == 10_000);
    }

    [Fact]
    public void The_time_span_of_a_digest_should_exclude_omitted_messages()
    {
        var side = new Side(new RepairSettings { MaxLatestMessages = 20, MaxMessages = 50 });
        for (var i = 1; i <= 100; i++)
        {
            Hold(side, Message(1, i));
            Pass(TimeSpan.FromMilliseconds(10));
        }

        // Mostly the newest messages, and from time to time all that are kept. Just before second 1011, the newest drop out one by one.
        var told = Told(side, seconds: 15)
            .Where(digest => digest.At > At(1002) && (digest.At < At(1010) || digest.At > At(1011)))
            .Select(digest => (digest.Frame.Streams[0].Ranges[0].First, Since(digest)));
        Assert.Equal(
            [(51UL, At(1000) + TimeSpan.FromMilliseconds(490)), (81UL, At(1000) + TimeSpan.FromMilliseconds(800))],
            told.Distinct().OrderBy(digest => digest.First).ToArray());
    }

    [Fact]
    public void The_time_of_the_first_digest_should_have_jitter()
    {
        var first = Enumerable.Range(1, 20).Select(seed =>
        {
            var side = new Side(seed: (ulong)seed);
            Hold(side, Message(1, 1));
            return side.Exchange.NextDeadline;
        });
        Assert.InRange(first.Distinct().Count(), 15, 20);
    }

    [Fact]
    public void A_digest_should_omit_messages_younger_than_a_second()
    {
        var side = new Side();
        for (var i = 1; i <= 200; i++)
        {
            Hold(side, Message(1, i));
            var before = _now;
            foreach (var (at, frame) in Told(side, milliseconds: 100))
            {
                var highest = frame.Streams.Max(stream => stream.Ranges.Max(range => range.Last));
                Assert.InRange((int)highest, 1, i - 9);
                Assert.True(at >= before);
            }
        }
    }

    [Fact]
    public void The_nearest_neighbours_should_get_digests_in_turn_others_half_as_often_and_suspects_never()
    {
        var table = Tables.Of(Ids.Of(0), new KademliaSettings(), Others);
        var near = table.Snapshot().Closest(Ids.Of(0), 20).Select(contact => contact.Id).ToList();
        var suspects = Others[..30].Where(contact => !near.Contains(contact.Id)).ToList();
        foreach (var suspect in suspects)
            table.Failed(suspect.Id, refused: false, _now);

        _neighbours.Table = table.Snapshot();
        var side = new Side();
        var to = new List<PeerId>();
        for (var i = 1; i <= 40; i++)
        {
            Hold(side, Message(1, i));
            Told(side, seconds: 14);
            to.AddRange(_told.Select(told => told.Id));
        }

        Assert.DoesNotContain(to, id => suspects.Exists(suspect => suspect.Id == id));
        Assert.Equal(near[0], to[0]);
        var share = to.Count(near.Contains) / (double)to.Count;
        Assert.InRange(share, 0.65, 0.95);
        Assert.All(near, id => Assert.InRange(to.Count(told => told == id) / (double)to.Count, 0.01, 0.08));
    }

    /// <summary>
    /// A peer at the edge of a dense part of the id space may be the twelfth closest to all of its neighbours, and closer to
    /// none.
    /// </summary>
    [Fact]
    public void The_closest_neighbours_should_all_get_a_digest_of_a_message_nearest_first()
    {
        var near = _neighbours.Table.Closest(Ids.Of(0), 16).Select(contact => contact.Id).ToList();
        var side = new Side();
        Hold(side, Message(1, 1));
        Told(side, seconds: 14);
        var firstTold = near.Select(id => _told.FindIndex(told => told.Id == id)).ToList();
        Assert.DoesNotContain(-1, firstTold);
        Assert.Equal(0, firstTold[0]);
        Assert.InRange(firstTold[..4].Max(), 3, 9);
    }

    [Fact]
    public void A_full_digest_should_be_sent_periodically()
    {
        var side = new Side();
        Hold(side, Message(1, 1));
        Pass(TimeSpan.FromSeconds(12));
        Hold(side, Message(2, 1));
        Told(side, seconds: 14);
        var later = Told(side, seconds: 90);
        Assert.InRange(later.Count, 5, 7);
        Assert.All(later, told => Assert.Equal(2, told.Frame.Streams.Count));

        // By now the window is empty.
        Told(side, seconds: 30);
        Assert.Equal(Instant.Never, side.Exchange.NextDeadline);
        Assert.Equal(0, side.Memory.Count);
    }

    [Fact]
    public void Only_missing_messages_should_be_fetched()
    {
        var side = new Side();
        Hold(side, Message(1, 2));
        side.Exchange.OnDigest(Other, Digest(Offer(1, 10, (1, 4)), Offer(2, 10, (7, 7))), Turn);
        var (to, fetch) = Assert.Single(_output.TakeSent<FetchFrame>());
        Assert.Same(Other, to);
        Assert.Equal([new(1, 1), new(3, 4)], fetch.Streams[0].Ranges);
        Assert.Equal([new(7, 7)], fetch.Streams[1].Ranges);
        Assert.Equal(4, side.Memory.PendingFetches.Count);
        Assert.Equal((1, 1), (side.Counters.DigestsReceived, side.Counters.FetchesSent));

        side.Exchange.OnDigest(Other, Digest(Offer(1, 10, (2, 2))), Turn);
        Assert.Empty(_output.TakeSent<FetchFrame>());
    }

    [Fact]
    public void A_pending_fetch_should_not_be_repeated_at_another_neighbour_before_the_time_out()
    {
        var side = new Side();
        side.Exchange.OnDigest(Other, Digest(Offer(1, 10, (1, 2))), Turn);
        side.Exchange.OnDigest(Others[1], Digest(Offer(1, 10, (1, 3))), Turn);
        var asked = _output.TakeSent<FetchFrame>();
        Assert.Equal([new(3, 3)], asked[1].Frame.Streams[0].Ranges);

        Hold(side, Message(1, 1));
        Hold(side, Message(1, 3));
        Pass(TimeSpan.FromSeconds(1));
        side.Exchange.Advance(Turn);
        var again = Assert.Single(_output.TakeSent<FetchFrame>());
        Assert.Equal([new(2, 2)], again.Frame.Streams[0].Ranges);
    }

    [Fact]
    public void A_fetched_message_should_be_sent_again_once_with_no_hop_left()
    {
        var side = new Side();
        var messages = Enumerable.Range(1, 5).Select(i => Message(1, i)).ToList();
        messages.ForEach(message => Hold(side, message));
        side.Exchange.OnFetch(Other, Fetch(Offer(1, 0, (2, 3), (5, 9)), Offer(7, 0, (1, 9))), Turn);
        var sent = _output.TakeSent<BroadcastFrame>();
        Assert.Equal([messages[1].Id, messages[2].Id, messages[4].Id], sent.Select(frame => frame.Frame.Header.Id));
        Assert.All(sent, frame =>
        {
            Assert.Same(Other, frame.To);
            Assert.Equal(new HopHeader(frame.Frame.Header.Id, BroadcastPlan.Repair, TimeToLive: 0, Hops: 1), frame.Frame.Header);
        });
        Assert.Equal((3, 3, 1), (side.Counters.Served, side.Counters.PayloadsSent, side.Counters.FetchesReceived));
    }

    [Fact]
    public void A_returning_contact_should_be_synchronized_in_both_directions_in_several_parts()
    {
        var (here, there) = (new Side(), new Side(seed: 2));
        for (var i = 1; i <= 3_000; i++)
            Hold(i % 2 == 0 ? here : there, Message(i % 50, i));

        Pass(TimeSpan.FromSeconds(2));
        here.Exchange.OnContactReconnected(Other, _now);
        var rounds = Converse(here, there);
        Assert.InRange(rounds, 5, 60);
        Assert.Equal(3_000, here.Memory.Count);
        Assert.Equal(3_000, there.Memory.Count);
        Assert.InRange(here.Counters.DigestsSent, 3, 9);
        Assert.Equal(0, here.Counters.DigestsDropped + there.Counters.DigestsDropped);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Messages_older_than_the_peer_should_be_fetched_only_if_it_catches_up(bool catchesUp)
    {
        var side = new Side(catchesUp: catchesUp);
        side.Exchange.OnStarted(_now);
        Pass(TimeSpan.FromSeconds(5));
        side.Exchange.OnDigest(Other, Digest(Offer(1, 6_001, (1, 3)), Offer(2, 4_999, (8, 9))), Turn);
        var fetch = Assert.Single(_output.TakeSent<FetchFrame>()).Frame;
        Assert.Equal(catchesUp ? 2 : 1, fetch.Streams.Count);
        Assert.Equal([new(8, 9)], fetch.Streams[^1].Ranges);
    }

    /// <summary>A digest reports one age for messages that arrived within a second: that of the oldest.</summary>
    [Fact]
    public void A_message_published_just_after_the_start_should_be_fetched_though_the_message_before_it_is_older()
    {
        var (old, young) = (new Side(), new Side(seed: 2));
        Hold(old, Message(1, 1));
        Hold(old, Message(2, 1));
        Pass(TimeSpan.FromMilliseconds(400));
        young.Exchange.OnStarted(_now);
        Pass(TimeSpan.FromMilliseconds(100));
        Hold(old, Message(1, 2));
        foreach (var (at, digest) in Told(old, seconds: 5))
            young.Exchange.OnDigest(Other, digest, new Turn(_neighbours, at, _output));

        var wanted = _output.TakeSent<FetchFrame>().SelectMany(sent => sent.Frame.Streams).ToList();
        Assert.Contains(wanted, stream => stream.Ranges.Any(range => range.Last == 2));
        Assert.All(wanted, stream => Assert.Equal(Message(1, 1).Stream, stream.Stream));
    }

    /// <summary>A digest lists old messages together though they were published seconds apart.</summary>
    [Theory]
    [InlineData(16_000, true)]
    [InlineData(18_000, false)]
    public void A_message_published_after_the_start_should_be_fetched_though_it_is_listed_with_much_older_ones(
        uint newestAge, bool isFetched)
    {
        var side = new Side();
        side.Exchange.OnStarted(_now);
        Pass(TimeSpan.FromSeconds(17));
        side.Exchange.OnDigest(Other, Digest(Offer(1, 20_000, (1, 2)) with { NewestAgeMillis = newestAge }), Turn);
        Assert.Equal(isFetched ? 1 : 0, _output.TakeSent<FetchFrame>().Count());

        Hold(side, Message(2, 2));
        side.Exchange.OnDigest(Other, Digest(Offer(2, 20_000, (1, 2)) with { NewestAgeMillis = newestAge }), Turn);
        Assert.Empty(_output.TakeSent<FetchFrame>());
    }

    [Fact]
    public void A_message_published_after_the_start_should_be_fetched_though_a_later_one_has_come_first()
    {
        var side = new Side();
        side.Exchange.OnStarted(_now);
        Pass(TimeSpan.FromSeconds(17));
        Hold(side, Message(1, 3));

        side.Exchange.OnDigest(Other, Digest(Offer(1, 20_000, (1, 2)) with { NewestAgeMillis = 16_000 }), Turn);

        Assert.Single(_output.TakeSent<FetchFrame>());
    }

    [Fact]
    public void Messages_older_than_the_peer_should_be_fetched_if_they_follow_the_first_one_received_of_their_stream()
    {
        var side = new Side();
        side.Exchange.OnStarted(_now);
        Pass(TimeSpan.FromSeconds(1));
        Hold(side, Message(1, 5));
        Hold(side, Message(1, 8));
        side.Exchange.OnDigest(Other, Digest(Offer(1, 60_000, (1, 9))), Turn);
        var fetch = Assert.Single(_output.TakeSent<FetchFrame>()).Frame;
        Assert.Equal([new(6, 7), new(9, 9)], fetch.Streams[0].Ranges);
    }

    [Fact]
    public void A_restarted_peer_should_ask_for_what_it_missed_and_a_new_one_should_not()
    {
        var side = new Side();
        side.Exchange.OnStarted(_now);
        side.Exchange.OnJoined(Turn);
        Assert.Empty(Told(side, seconds: 5));

        var restarted = new Side(memory: side.Memory);
        restarted.Exchange.OnStarted(_now);
        restarted.Exchange.OnJoined(Turn);
        var told = Told(restarted, seconds: 5);
        Assert.InRange(told.Count, 1, 2);
        Assert.All(told, digest => Assert.True(digest.Frame.WantsReply));

        restarted.Exchange.OnDigest(Other, Digest(Offer(1, 4_000, (1, 3))), Turn);
        Assert.Single(_output.TakeSent<FetchFrame>());
    }

    /// <summary>The time since which a digest is complete, in milliseconds.</summary>
    private static Instant Since((Instant At, DigestFrame Frame) told) => new(((told.At.Micros / 1000) - told.Frame.SpanMillis) * 1000);
}
