using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Broadcast.Tree;

public sealed class SubtreeTimersTests
{
    private static readonly Envelope Envelope = Envelope.Seal(new EnvelopeBody(Ids.Of(1), 1, 1, 0, "line", new byte[1]));
    private readonly TreeMessage _message = new(new HeldMessage(Envelope, Instant.Zero, TimeSpan.Zero), default);
    private readonly SubtreeTimers _timers = new();

    [Fact]
    public void Nothing_should_be_due_without_subtrees()
    {
        Assert.Equal(Instant.Never, _timers.NextDeadline);
        Assert.False(_timers.TryTake(Instant.Never, out _));
    }

    [Fact]
    public void Subtrees_should_come_up_in_the_order_of_their_times()
    {
        var subtrees = new[] { 30, 10, 20 }.Select(Subtree).ToArray();
        Assert.Equal(new Instant(10), _timers.NextDeadline);
        Assert.Equal([subtrees[1], subtrees[2]], Take(now: 20));
        Assert.Equal(new Instant(30), _timers.NextDeadline);
        Assert.Equal([subtrees[0]], Take(now: 30));
        Assert.Equal(Instant.Never, _timers.NextDeadline);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(50)]
    public void Only_the_last_time_set_should_count(int deadline)
    {
        var subtree = Subtree(20);
        _timers.Set(subtree, new Instant(deadline));
        Assert.Equal(new Instant(deadline), _timers.NextDeadline);
        Assert.Empty(Take(deadline - 1));
        Assert.Equal([subtree], Take(deadline));
        Assert.Empty(Take(1_000));
    }

    [Fact]
    public void A_subtree_that_is_served_should_not_come_up()
    {
        var (served, open) = (Subtree(10), Subtree(20));
        served.Phase = SubtreePhase.Served;
        Assert.Equal(new Instant(20), _timers.NextDeadline);
        Assert.Equal([open], Take(1_000));
    }

    private SubtreeTask Subtree(int deadline)
    {
        var subtree = new SubtreeTask(_message, Ids.Peer(deadline), PeerId.Bits, areAllPeersKnown: true);
        _timers.Set(subtree, new Instant(deadline));
        return subtree;
    }

    private List<SubtreeTask> Take(int now)
    {
        var taken = new List<SubtreeTask>();
        while (_timers.TryTake(new Instant(now), out var subtree))
        {
            taken.Add(subtree);
            if (taken.Count > 10)
                break;
        }

        return taken;
    }
}
