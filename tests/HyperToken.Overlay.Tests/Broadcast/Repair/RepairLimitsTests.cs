using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Repair;

/// <summary>Limits on the work that one neighbour, or many together, can cause.</summary>
public sealed class RepairLimitsTests : RepairTestKit
{
    [Fact]
    public void A_neighbour_that_offers_and_never_sends_should_be_left_alone_in_the_end()
    {
        var side = new Side();
        side.Exchange.OnDigest(Other, Digest(Offer(1, 10, (1, 1UL << 62)), Offer(2, 10, (1, ulong.MaxValue - 1))), Turn);
        Assert.Equal(256, side.Memory.PendingFetches.Count);
        for (var i = 0; i < 100; i++)
        {
            Pass(TimeSpan.FromMilliseconds(100));
            side.Exchange.Advance(Turn);
        }

        Assert.InRange(_output.TakeSent<FetchFrame>().Count, 2, 4);
        Assert.Equal((0, 1), (side.Memory.PendingFetches.Count, side.Counters.DigestsDropped));
        Assert.Equal(Instant.Never, side.Exchange.NextDeadline);
    }

    [Fact]
    public void One_neighbour_should_get_only_so_many_messages_a_second_and_others_theirs()
    {
        var side = new Side(new RepairSettings { MaxServed = 20, MaxServedTotal = 35 });
        for (var i = 1; i <= 50; i++)
            Hold(side, Message(1, i));

        side.Exchange.OnFetch(Other, Fetch(Offer(1, 0, (1, 50))), Turn);
        Assert.Equal(20, _output.TakeSent<BroadcastFrame>().Count);
        side.Exchange.OnFetch(Others[1], Fetch(Offer(1, 0, (1, 50))), Turn);
        Assert.Equal(15, _output.TakeSent<BroadcastFrame>().Count);
        Assert.Equal(65, side.Counters.ServesRefused);

        Pass(TimeSpan.FromSeconds(1));
        side.Exchange.OnFetch(Other, Fetch(Offer(1, 0, (21, 50))), Turn);
        Assert.Equal(20, _output.TakeSent<BroadcastFrame>().Count);
    }

    [Fact]
    public void One_neighbour_should_get_only_so_many_bytes_a_second_but_one_message_whatever_its_size()
    {
        var side = new Side(new RepairSettings { MaxServedBytes = 2_500 });
        for (var i = 1; i <= 5; i++)
            Hold(side, Message(1, i, payloadBytes: 1_000));

        Hold(side, Message(2, 1, payloadBytes: 5_000));
        side.Exchange.OnFetch(Other, Fetch(Offer(1, 0, (1, 5))), Turn);
        Assert.Equal(2, _output.TakeSent<BroadcastFrame>().Count);
        side.Exchange.OnFetch(Others[1], Fetch(Offer(2, 0, (1, 1))), Turn);
        Assert.Single(_output.TakeSent<BroadcastFrame>());
    }

    [Fact]
    public void One_neighbour_should_ask_only_so_often_a_second()
    {
        var side = new Side(new RepairSettings { MaxFetches = 3 });
        Hold(side, Message(1, 1));
        for (var i = 0; i < 5; i++)
            side.Exchange.OnFetch(Other, Fetch(Offer(1, 0, (1, 1))), Turn);

        Assert.Equal(3, _output.TakeSent<BroadcastFrame>().Count);
        Assert.Equal(2, side.Counters.FetchesRefused);
    }

    [Fact]
    public void Many_returning_contacts_should_get_the_parts_of_a_full_digest_without_starting_over()
    {
        var side = new Side();
        for (var i = 1; i <= 3_000; i++)
            Hold(side, Message(1, i));

        Pass(TimeSpan.FromSeconds(2));
        var answered = 0;
        foreach (var contact in Ids.Peers(600))
            side.Exchange.OnDigest(contact, new DigestFrame([], WantsReply: true), Turn);

        while (_output.TakeSent<DigestFrame>() is { Count: > 0 } told)
        {
            answered += told.Count;
            foreach (var (to, frame) in told.Where(sent => sent.Frame.HasMore))
                side.Exchange.OnDigest(to, DigestFrame.Next, Turn);
        }

        // Each gets three parts, except those that were forgotten and got only the first.
        Assert.Equal((512 * 3) + 88, answered);
        Assert.Equal(88, side.Counters.DigestsRefused);
    }

    [Fact]
    public void A_contact_that_comes_back_again_and_again_should_be_compared_with_now_and_then()
    {
        var side = new Side();
        for (var i = 0; i < 100; i++)
        {
            side.Exchange.OnContactReconnected(Other, _now);
            Pass(TimeSpan.FromMilliseconds(500));
            side.Exchange.Advance(Turn);
        }

        Assert.InRange(_output.TakeSent<DigestFrame>().Count, 4, 6);
    }

    [Fact]
    public void Repeated_digest_requests_should_be_rate_limited()
    {
        var side = new Side();
        Hold(side, Message(1, 1));
        Pass(TimeSpan.FromSeconds(2));
        for (var i = 0; i < 100; i++)
            side.Exchange.OnDigest(Other, new DigestFrame([], WantsReply: true), Turn);

        Assert.Single(_output.TakeSent<DigestFrame>());
        Assert.Equal(99, side.Counters.DigestsRefused);
    }

    [Fact]
    public void Only_a_few_of_many_returning_contacts_should_be_synchronized_one_after_the_other()
    {
        var side = new Side();
        foreach (var other in Others)
            side.Exchange.OnContactReconnected(other, _now);

        var told = Told(side, seconds: 10);
        Assert.Equal(4, told.Count);
        Assert.All(told, digest => Assert.True(digest.Frame.WantsReply));
        Assert.All(told.Zip(told.Skip(1)), pair => Assert.True(pair.Second.At - pair.First.At > TimeSpan.FromMilliseconds(400)));
    }

    [Fact]
    public void Contacts_that_list_a_message_and_never_send_it_should_not_keep_out_the_digests_of_others()
    {
        var side = new Side();
        foreach (var liar in Others[..4])
            side.Exchange.OnDigest(liar, Digest(Offer(1, 10, (1, 1))), Turn);

        Pass(TimeSpan.FromSeconds(1));
        side.Exchange.Advance(Turn);
        _output.Sent.Clear();

        var honest = Others[4];
        side.Exchange.OnDigest(honest, Digest(Offer(1, 1000, (1, 1))), Turn);
        for (var i = 0; i < 60; i++)
        {
            Pass(TimeSpan.FromMilliseconds(100));
            side.Exchange.Advance(Turn);
        }

        Assert.Contains(_output.TakeSent<FetchFrame>(), sent => sent.To == honest);
    }

    [Fact]
    public void More_digests_than_can_be_kept_should_be_answered_once_and_counted()
    {
        var side = new Side();
        for (var i = 0; i < 6; i++)
            side.Exchange.OnDigest(Others[i], Digest(Offer(1 + i, 10, (1, 1))), Turn);

        Assert.Equal(6, _output.TakeSent<FetchFrame>().Count);
        Assert.Equal(2, side.Counters.DigestsDropped);
    }
}
