using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Broadcast.Tree;

public sealed class TreeMessageTests
{
    private static readonly Envelope Envelope = Envelope.Seal(new EnvelopeBody(Ids.Of(1), 1, 1, 0, "line", new byte[1]));
    private static readonly Contact Far = TreeTables.InBucket(255, 1)[0];
    private static readonly Contact Near = TreeTables.InBucket(254, 1)[0];
    private readonly TreeMessage _message = new(new HeldMessage(Envelope, Instant.Zero, TimeSpan.Zero), default);

    [Fact]
    public void The_subtree_of_a_contact_should_be_found_by_its_height()
    {
        var (wide, narrow) = (Subtree(Far, 1), Subtree(Far, 9));
        Assert.Same(wide, _message.OpenSubtreeOf(Far, wide.Height, isServe: false));
        Assert.Same(narrow, _message.OpenSubtreeOf(Far, narrow.Height, isServe: false));
        Assert.Null(_message.OpenSubtreeOf(Far, 200, isServe: false));
        Assert.Null(_message.OpenSubtreeOf(Near, wide.Height, isServe: false));
    }

    [Fact]
    public void A_served_subtree_should_not_be_found()
    {
        var subtree = Subtree(Far, 1);
        subtree.Phase = SubtreePhase.Served;
        Assert.Null(_message.OpenSubtreeOf(Far, subtree.Height, isServe: false));
    }

    [Fact]
    public void A_subtree_delegated_to_an_outside_contact_should_match_only_the_response_to_the_serve_request()
    {
        var (own, asked) = (Subtree(Near, 2), Subtree(Far, 2));
        (asked.Phase, asked.Delegate) = (SubtreePhase.AskedToServe, Near);
        Assert.Same(asked, _message.OpenSubtreeOf(Near, own.Height, isServe: true));
        Assert.Same(own, _message.OpenSubtreeOf(Near, own.Height, isServe: false));
    }

    [Fact]
    public void The_subtree_that_a_contact_was_offered_in_the_round_in_progress_should_be_preferred()
    {
        var (earlier, current, other) = (Subtree(Far, 1), Subtree(Far, 9), Subtree(Far, 20));
        (earlier.Offers, current.Offers, other.Offers) = (new OfferRound(), new OfferRound(), new OfferRound());
        earlier.Offers.RecordOffer(Far);
        earlier.Offers.Begin(new Instant(5));
        Assert.Same(earlier, _message.OfferedSubtreeOf(Far));

        current.Offers.RecordOffer(Far);
        Assert.Same(current, _message.OfferedSubtreeOf(Far));
        Assert.Null(_message.OfferedSubtreeOf(Near));
    }

    private SubtreeTask Subtree(Contact anchor, int length)
    {
        var subtree = new SubtreeTask(_message, anchor, length, areAllPeersKnown: true);
        _message.Subtrees.Add(subtree);
        return subtree;
    }
}
