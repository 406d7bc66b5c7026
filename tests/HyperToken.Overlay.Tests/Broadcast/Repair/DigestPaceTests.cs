using HyperToken.Overlay.Broadcast.Repair;

namespace HyperToken.Overlay.Tests.Broadcast.Repair;

/// <summary>At the full pace, a peer sends about three digests a second.</summary>
public sealed class DigestPaceTests : RepairTestKit
{
    private int _sequence;

    [Fact]
    public void A_trickle_of_messages_should_need_a_quarter_of_the_digests()
    {
        var side = new Side();
        CountDigests(side, seconds: 10);

        Assert.InRange(CountDigests(side, seconds: 20), 10, 20);
    }

    [Fact]
    public void An_interval_that_was_set_should_hold() =>
        Assert.InRange(CountDigests(new Side(new RepairSettings { DigestInterval = TimeSpan.FromMilliseconds(500) }), seconds: 20), 45, 70);

    [Fact]
    public void A_neighbour_that_lacks_messages_should_keep_up_the_pace()
    {
        var side = new Side();

        Assert.InRange(CountDigests(side, seconds: 20, eachSecond: () => side.Exchange.OnFetch(Other, Fetch(), Turn)), 45, 70);
    }

    private int CountDigests(Side side, int seconds, Action? eachSecond = null) => Enumerable.Range(0, seconds).Sum(_ =>
    {
        Hold(side, Message(origin: 99, ++_sequence));
        eachSecond?.Invoke();
        return Told(side, seconds: 1).Count;
    });
}
