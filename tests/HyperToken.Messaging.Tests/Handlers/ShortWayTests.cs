using HyperToken.Messaging.Tests.Log;

namespace HyperToken.Messaging.Tests.Handlers;

/// <summary>What a group's message costs between its dispatcher and its member.</summary>
public sealed class ShortWayTests : OrdersTest
{
    [Fact]
    public void An_idle_member_on_the_node_of_the_dispatcher_should_get_the_message()
    {
        var nodes = Cluster(3);
        var members = Bill(nodes);
        Order(nodes[1], 20);

        AssertAllBilled(accepted: 20);
        Assert.Equal(20, members[Array.FindIndex(nodes, node => ReportOf(node).Subscriptions.Count > 0)].Confirmed.Count);
    }

    [Theory]
    [InlineData(false, 3, 2.3)]
    [InlineData(true, 3, 2.3)]
    [InlineData(true, 6, 3.9)]
    public void Only_a_member_that_lacks_a_long_message_should_get_it_from_the_dispatcher(bool isDurable, int count, double maxCopies)
    {
        const int Length = 20_000;
        DeclareOrdersIf(isDurable);
        var (nodes, bytes) = (Cluster(count), 0.0);
        var members = Bill(nodes);
        Array.ForEach(members, member => member.HandlingTime = TimeSpan.FromMilliseconds(200));
        Service.FrameSent = frame => bytes += frame.Length;
        Order(nodes[0], 100, Length, perSecond: 50);

        AssertAllBilled(accepted: 100);
        Assert.All(members, member => Assert.InRange(member.Confirmed.Count, 10, 40));
        Assert.DoesNotContain(members.SelectMany(member => member.Deliveries), each => each.IsMarked);
        Assert.InRange(bytes / 100 / Length, 2, maxCopies);
    }
}
