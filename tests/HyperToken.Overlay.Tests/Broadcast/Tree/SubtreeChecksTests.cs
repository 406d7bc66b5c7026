using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Tree;

/// <summary>A delegate that acknowledges a subtree and does not serve it.</summary>
public sealed class SubtreeChecksTests
{
    private static readonly TreeSettings EverySubtree = new() { FanOut = 1, PeersPerCheck = 0.001 };

    // All live on the far side of the id space, so they are one subtree.
    private static readonly Contact[] Subtree =
        [.. Enumerable.Range(1, 200).Select(Ids.Peer).Where(contact => TreeTables.Self.DistanceTo(contact.Id).LeadingZeros == 0).Take(10)];

    private readonly TreeRig _rig = new(Subtree, EverySubtree);

    [Fact]
    public void Another_contact_of_the_subtree_should_be_asked_after_some_time()
    {
        var served = Acknowledged();

        var (to, offer) = Check();
        Assert.NotEqual(served.To.Id, to.Id);
        Assert.Equal((served.Frame.Header.Id, served.Frame.Header.Height), (offer.Id, offer.Height));

        _rig.Receive(to, new HaveFrame(offer.Id, offer.Height));
        _rig.AssertDone();
        Assert.Equal(0, _rig.Counters.RegionsNotServed);
    }

    [Fact]
    public void A_contact_that_needs_the_message_should_get_the_subtree()
    {
        var served = Acknowledged();
        var (to, offer) = Check();
        _rig.Receive(to, new WantFrame(offer.Id));

        var again = _rig.TakePayload();
        Assert.Equal((to.Id, served.Frame.Header.Height), (again.To.Id, again.Frame.Header.Height));
        Assert.Equal(1, _rig.Counters.RegionsNotServed);
        Assert.InRange(_rig.Router.Scores.Of(served.To.Id, _rig.Now), 0.6, 0.7);
    }

    [Fact]
    public void A_contact_that_does_not_answer_should_have_no_consequences()
    {
        Acknowledged();
        Check();
        _rig.WaitUntilDue();

        _rig.AssertDone();
        Assert.Empty(_rig.TakePayloads());
        Assert.Equal(0, _rig.Router.Scores.Count);
    }

    [Fact]
    public void Delegates_that_fail_again_and_again_should_not_be_chosen_any_more()
    {
        var cheat = Acknowledged().To;
        for (var i = 0; i < 3; i++)
            _rig.Router.Scores.RecordFault(cheat.Id, _rig.Now);

        for (var i = 0; i < 50; i++)
        {
            _rig.Publish();
            Assert.NotEqual(cheat.Id, _rig.TakePayload().To.Id);
        }
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void Only_the_word_of_another_contact_should_excuse_a_delegate(bool hasAnotherDeclined, int expectedFaults)
    {
        var id = _rig.Publish();
        var served = _rig.TakePayload();
        if (hasAnotherDeclined)
        {
            _rig.Receive(served.To, new DeclineFrame(id, IsJunk: true));
            _rig.Receive(_rig.TakeOffers()[0].To, new WantFrame(id));
            served = _rig.TakePayload();
        }

        _rig.Receive(served.To, new HaveFrame(id, Served: 0));
        _rig.Acknowledge(served.To, served.Frame);
        _rig.Receive(Check().To, new WantFrame(id));

        Assert.Single(_rig.TakePayloads());
        Assert.Equal(expectedFaults, _rig.Counters.RegionsNotServed);
    }

    [Fact]
    public void The_last_message_of_a_pack_should_not_be_checked_if_the_rest_was_stopped()
    {
        var proof = new MessageProof(new byte[64], new byte[64], Index: 1, Count: 2, Path: new byte[16]);
        var last = _rig.Body(Ids.Of(999)) with { Sequence = 2, Proof = proof };
        var header = new HopHeader(last.Id, BroadcastPlan.Tree, TimeToLive: 60, Hops: 1, Height: PeerId.Bits);
        _rig.Router.Receive(Ids.Peer(998), new BroadcastFrame(header, Envelope.Seal(last)), _rig.Neighbours, _rig.Now, _rig.Output);
        var served = _rig.TakePayload();
        _rig.Acknowledge(served.To, served.Frame);

        _rig.Now += TimeSpan.FromSeconds(10);
        _rig.Router.Advance(_rig.Neighbours, _rig.Now, _rig.Output);

        Assert.Empty(_rig.TakeOffers());
    }

    private (Contact To, BroadcastFrame Frame) Acknowledged()
    {
        _rig.Publish();
        var served = _rig.TakePayload();
        _rig.Now += TimeSpan.FromMilliseconds(20);
        _rig.Acknowledge(served.To, served.Frame);
        return served;
    }

    private (Contact To, OfferFrame Offer) Check()
    {
        _rig.WaitUntilDue();
        return Assert.Single(_rig.TakeOffers());
    }
}
