using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Checking;

namespace HyperToken.Messaging.Tests.Log;

/// <summary>A peer outside the cluster publishes to a durable topic as safely as a member does.</summary>
public sealed class OutsidePublisherTests : OrdersTest
{
    public OutsidePublisherTests() => DeclareOrdersWithDefaults();

    [Fact]
    public void Its_orders_should_be_durable_and_reach_all_kinds_of_subscribers_in_order()
    {
        var nodes = Cluster(3, files: 3);
        var outsider = FreePeer();
        var plain = Array.ConvertAll([.. nodes, outsider], node => node.Subscribe(SubscriptionKind.Plain, Orders));
        Run(5);

        Order(outsider, 500, perSecond: 1000);
        Run(5);
        outsider.Remove();
        var billing = Bill(nodes[0])[0];

        AssertAllBilled(500);
        Assert.All(Published, order => Assert.True(order.Copies?.Made >= 2));
        Assert.All([billing, .. plain], subscriber => Assert.Equal(Enumerable.Range(1, 500), NumbersOf(subscriber)));
    }

    [Fact]
    public void The_refusal_of_a_member_should_reach_the_caller()
    {
        Cluster(3);
        var outsider = FreePeer();

        Order(outsider, 1);
        Run(12);

        AssertRefused("no member with a log file");
    }

    [Fact]
    public void It_should_refuse_while_it_reaches_no_member()
    {
        var nodes = Cluster(3, files: 3);
        var outsider = FreePeer();
        Array.ForEach(nodes, Stop);

        Order(outsider, 1);
        Run(12);

        AssertRefused("reaches no member");
    }

    [Fact]
    public void It_should_refuse_an_order_that_is_longer_than_a_frame()
    {
        Cluster(3, files: 3);

        Order(FreePeer(), 1, bytes: 2 << 20);

        AssertRefused("hypertoken.max-frame");
    }

    [Fact]
    public void It_should_turn_from_members_that_drain_to_one_that_stays()
    {
        var nodes = Cluster(4, files: 4);
        var outsider = FreePeer();
        foreach (var node in nodes)
        {
            node.Process.LifeCycle.SetDraining(true);
            Order(outsider, 20, perSecond: 5);
            node.Process.LifeCycle.SetDraining(false);
        }

        Bill(nodes);
        AssertAllBilled(80);
    }

    [Fact]
    public void It_should_tell_its_neighbours_of_the_topic_once_it_has_met_a_member()
    {
        var entry = new AnnouncedTopics(own: []);
        var member = new Neighbour(new Contact(PeerId.Derive(1, 0)), ClusterAddress: null, MessagingWire.DurableProxy, Link: null!)
        {
            DurableTopics = [Orders],
        };
        entry.OnLinkOpened(member);

        var behind = new AnnouncedTopics(own: []);
        behind.OnLinkOpened(member with { Abilities = LinkAbilities.All, DurableTopics = entry.ForHello() });

        Assert.Equal(Orders, Assert.Single(behind.All).Name);
        Assert.Empty(behind.ForHello());
    }

    private void AssertRefused(string reason)
    {
        var order = Assert.Single(Published);
        Assert.True(order.IsRefused);
        Assert.Contains(reason, order.Failure!.Message, StringComparison.Ordinal);
    }
}
