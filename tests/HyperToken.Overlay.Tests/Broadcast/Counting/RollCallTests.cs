using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Broadcast.Tree;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Counting;

public sealed class RollCallTests
{
    private static readonly Contact Parent = Ids.Peer(77);
    private static readonly Contact Other = Ids.Peer(78);

    [Fact]
    public void A_peer_should_ask_three_neighbours_on_each_side_and_more_if_one_was_skipped()
    {
        Contact[] ring = [.. TreeTables.InBucket(250, 12).OrderBy(contact => contact.Id)];
        var rig = new TreeRig(ring);
        var id = ReceiveCounted(rig);
        Assert.Equal([.. ring[..3], .. ring[^3..]], rig.TakeOffers().Select(sent => sent.To));

        rig.Receive(ring[0], new HaveFrame(id, 0));
        Assert.Empty(rig.TakeOffers());

        rig.Receive(ring[1], new AckFrame(id, 0, 0, Reached: 1));
        Assert.Equal(ring[3..^3], rig.TakeOffers().Select(sent => sent.To));
    }

    [Fact]
    public void A_neighbour_that_lacks_the_message_should_get_it_only_after_the_tree_has_had_its_time()
    {
        var rig = new TreeRig([Other]);
        var start = rig.Now;
        var id = ReceiveCounted(rig);

        WantUntil<BroadcastFrame>(rig, id);
        rig.Acknowledge(Other, rig.TakePayload().Frame);

        Assert.InRange((rig.Now - start).TotalSeconds, 1, 2);
        Assert.Equal((2u, false), ResultOf(rig));
    }

    [Fact]
    public void A_neighbour_that_never_takes_the_message_should_make_the_count_partial()
    {
        var rig = new TreeRig([Other]);
        rig.Neighbours.ReadLinksFrom(new Links { Parent, Other });

        WantUntil<DoneFrame>(rig, ReceiveCounted(rig));

        Assert.Equal(2, rig.TakePayloads().Count);
        Assert.Equal((1u, true), ResultOf(rig));
    }

    [Fact]
    public void The_late_acknowledgement_of_an_uncounted_payload_should_be_no_count()
    {
        var rig = new TreeRig([Other]);
        var id = ReceiveCounted(rig);

        rig.Receive(Other, new AckFrame(id, 250, 0, Reached: 1));
        rig.Receive(Other, new HaveFrame(id, 250));

        Assert.Equal((1u, false), ResultOf(rig));
    }

    [Fact]
    public void A_dead_neighbour_should_count_for_nothing()
    {
        var rig = new TreeRig([Other]);
        ReceiveCounted(rig);

        while (rig.Router.NextDeadline != Instant.Never)
            rig.WaitUntilDue();

        Assert.Equal((1u, false), ResultOf(rig));
    }

    [Fact]
    public void A_repaired_peer_should_count_for_the_first_that_asks()
    {
        var rig = new TreeRig([]);
        var body = rig.Body(Ids.Of(50));
        rig.Receive(Other, body, height: 0, BroadcastPlan.Repair);

        rig.Receive(Parent, new OfferFrame(body.Id, 0));
        rig.Receive(Other, new OfferFrame(body.Id, 0));

        Assert.Equal((Parent, new AckFrame(body.Id, 0, 0, Reached: 1)), Assert.Single(rig.Output.TakeSent<AckFrame>()));
        Assert.Equal(Other, Assert.Single(rig.Output.TakeSent<HaveFrame>()).To);
    }

    private static MessageId ReceiveCounted(TreeRig rig)
    {
        var body = rig.Body(Ids.Of(50));
        rig.Receive(Parent, body, height: 1, wantsReach: true);
        return body.Id;
    }

    /// <summary>Answers every offer with a request for the message, until the peer sends a frame of this kind.</summary>
    private static void WantUntil<TFrame>(TreeRig rig, MessageId id)
    {
        while (!rig.Output.Sent.Any(sent => sent.Frame is TFrame))
        {
            rig.WaitUntilDue();
            rig.Receive(rig.TakeOffers()[^1].To, new WantFrame(id));
        }
    }

    private static (uint Count, bool IsPartial) ResultOf(TreeRig rig)
    {
        rig.AssertDone();
        var done = Assert.Single(rig.Output.TakeSent<DoneFrame>()).Frame;
        return (done.Count, done.IsPartial);
    }

    private sealed class Links : List<Contact>, ILinkedContacts
    {
        public Contact? Find(in PeerId id) => this.ToDictionary(contact => contact.Id).GetValueOrDefault(id);
    }
}
