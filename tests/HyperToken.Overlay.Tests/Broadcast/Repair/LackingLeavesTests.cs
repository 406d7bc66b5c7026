using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Repair;

/// <summary>Leaves receive messages only from their supernodes, so many of them miss messages after a crash.</summary>
public sealed class LackingLeavesTests : RepairTestKit
{
    private static readonly DigestFrame Lacking = Digest(Offer(1, 4_000, (1, 1)));
    private static readonly Contact[] Leaves = [.. Others.Select(other => other.With(ContactMode.Leaf))];
    private readonly Side _supernode = new();

    public LackingLeavesTests()
    {
        Hold(_supernode, Message(1, 1));
        Pass(TimeSpan.FromSeconds(1));
        Hold(_supernode, Message(1, 2));
        Pass(TimeSpan.FromSeconds(3));
    }

    [Fact]
    public void All_leaves_that_lack_something_should_be_told_at_once()
    {
        foreach (var leaf in Leaves)
            _supernode.Exchange.OnDigest(leaf, Lacking, Turn);

        var told = _output.TakeSent<DigestFrame>();
        Assert.Equal(Leaves, told.Select(sent => sent.To));
        Assert.All(told, sent => Assert.Equal([new SequenceRange(2, 2)], Assert.Single(sent.Frame.Streams).Ranges));
    }

    [Fact]
    public void One_leaf_should_be_told_twice_a_second_at_most()
    {
        for (var i = 0; i < 100; i++)
        {
            _supernode.Exchange.OnDigest(Leaves[0], Lacking, Turn);
            Pass(TimeSpan.FromMilliseconds(10));
        }

        Assert.Equal(2, _output.TakeSent<DigestFrame>().Count);
    }

    [Fact]
    public void Servers_should_be_told_one_at_a_time_whatever_leaves_ask()
    {
        foreach (var contact in Leaves[..10].Concat(Others))
            _supernode.Exchange.OnDigest(contact, Lacking, Turn);

        Assert.Equal(11, _output.TakeSent<DigestFrame>().Count);
    }

    [Fact]
    public void Leaves_that_anybody_makes_up_should_not_be_answered_without_end()
    {
        for (var i = 0; i < 3_000; i++)
            _supernode.Exchange.OnDigest(new Contact(PeerId.Derive(7, (ulong)i)).With(ContactMode.Leaf), Lacking, Turn);

        Assert.Equal(1024, _output.TakeSent<DigestFrame>().Count);
    }

    [Fact]
    public void A_full_digest_should_reveal_an_old_message_that_a_leaf_missed()
    {
        Pass(TimeSpan.FromSeconds(20));
        _supernode.Exchange.OnDigest(Leaves[0], WholeDigest(Offer(1, 24_000, (1, 1))), Turn);

        var (to, digest) = Assert.Single(_output.TakeSent<DigestFrame>());
        Assert.Same(Leaves[0], to);
        Assert.Equal([new SequenceRange(2, 2)], Assert.Single(digest.Streams).Ranges);
    }

    [Fact]
    public void A_digest_should_reveal_a_missed_message_before_the_first_one_that_a_leaf_has()
    {
        _supernode.Exchange.OnDigest(Leaves[0], Digest(Offer(1, 3_000, (2, 2))), Turn);
        Assert.Equal([new SequenceRange(1, 1)], Assert.Single(Assert.Single(_output.TakeSent<DigestFrame>()).Frame.Streams).Ranges);
    }

    [Fact]
    public void A_digest_of_missing_messages_should_not_be_mistaken_for_a_full_digest()
    {
        _supernode.Exchange.OnDigest(Leaves[0], Lacking, Turn);
        var (_, told) = Assert.Single(_output.TakeSent<DigestFrame>());
        Side leaf = new();
        Hold(leaf, Message(1, 1));
        Pass(TimeSpan.FromSeconds(3));
        leaf.Exchange.OnDigest(Other, told, Turn);
        Assert.Empty(_output.TakeSent<DigestFrame>());
    }

    [Fact]
    public void A_full_digest_should_reveal_a_gap_in_a_burst_even_right_after_the_leaf_received_a_full_digest()
    {
        for (var i = 1; i <= 300; i++)
            Hold(_supernode, Message(2, i));

        _supernode.Exchange.OnDigest(Leaves[0], Digest() with { WantsReply = true }, Turn);
        _output.TakeSent<DigestFrame>();
        Pass(TimeSpan.FromSeconds(3));
        _supernode.Exchange.OnDigest(Leaves[0], WholeDigest(Offer(1, 7_000, (1, 2)), Offer(2, 3_000, (1, 107), (109, 300))), Turn);

        var (_, digest) = Assert.Single(_output.TakeSent<DigestFrame>());
        Assert.Equal([new SequenceRange(108, 108)], Assert.Single(digest.Streams).Ranges);
    }
}
