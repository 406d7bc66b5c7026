using HyperToken.Messaging.Log;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Log;

/// <summary>Refunds reach a durable topic before any node has a handler for them.</summary>
public sealed class UnhandledTypeTests : OrdersTest
{
    private const string OrderType = "Shop.Order", RefundType = "Shop.Refund";

    private static readonly DurableDeclaration Brief = new(Orders) { KeepFor = TimeSpan.FromSeconds(1) };

    private bool _handlesRefunds;

    public UnhandledTypeTests() => Declare(Brief);

    private SimulatedHandler Billing => new() { Handles = message => _handlesRefunds || message.Type == OrderType };

    private IEnumerable<KeyValuePair<string, long>> Reported =>
        Service.Nodes.SelectMany(node => ReportOf(node).Subscriptions).SelectMany(subscription => subscription.Unhandled);

    [Theory]
    [InlineData(20, false)]
    [InlineData(20, true)]
    [InlineData(3000, false)]
    [InlineData(3000, true)]
    public void They_should_hold_up_no_order_and_be_handled_once_when_a_handler_exists(int refunds, bool restarts)
    {
        var nodes = Cluster(3, files: 3);
        Bill(Billing, nodes);
        PublishInTurns(nodes[0], refunds);
        Run(30);
        Assert.Equal(Published.Where(each => each.Type == RefundType), Unbilled);
        Assert.Equal([new(RefundType, refunds)], Reported);

        if (restarts)
            Array.ForEach(nodes, Restart);
        _handlesRefunds = true;
        Run(60);

        AssertAllBilled(2 * refunds);
        Assert.Equal(2 * refunds, Subscribers.Sum(subscriber => subscriber.Confirmed.Count));
        AssertNoneKept(nodes);
    }

    [Theory]
    [InlineData(0.1)]
    [InlineData(0.5)]
    [InlineData(2)]
    public void A_crash_of_all_nodes_while_they_are_offered_again_should_lose_none(double secondsUntilCrash)
    {
        var nodes = Cluster(3, files: 3);
        Array.ForEach(Bill(Billing, nodes), member => member.HandlingTime = TimeSpan.FromMilliseconds(20));
        PublishInTurns(nodes[0], 600);
        Run(30);
        _handlesRefunds = true;
        Publish(nodes[1], RefundType);
        Run(secondsUntilCrash);

        Array.ForEach(nodes, node => node.Crash());
        Array.ForEach(nodes, node => node.Start());
        Run(120);

        AssertAllBilled(1201);
    }

    [Fact]
    public void Another_subscription_that_begins_later_should_get_them_and_end_their_keeping()
    {
        var nodes = Cluster(3, files: 3);
        Bill(Billing, nodes);
        PublishInTurns(nodes[0], 20);
        Run(30);

        nodes[1].Subscribe(SubscriptionKind.Named, Orders, handler: new() { Handles = message => message.Type == RefundType });
        Run(30);

        AssertAllBilled(40);
        AssertNoneKept(nodes);
    }

    [Fact]
    public void Two_subscriptions_that_handle_one_type_each_should_keep_none_and_not_warn()
    {
        var nodes = Cluster(3, files: 3);
        nodes[1].Subscribe(SubscriptionKind.Named, Orders, handler: new() { Handles = message => message.Type == RefundType });
        Bill(Billing, nodes);

        PublishInTurns(nodes[0], 300);
        Run(30);

        AssertAllBilled(600);
        AssertNoneKept(nodes);
        Assert.DoesNotContain(nodes.SelectMany(node => node.Process.Application.Warnings), each => each.Contains("keeps each"));
    }

    [Fact]
    public void Two_subscriptions_that_lose_their_handlers_at_once_should_not_rely_on_each_other()
    {
        _handlesRefunds = true;
        var nodes = Cluster(3, files: 3);
        nodes[1].Subscribe(SubscriptionKind.Named, Orders, handler: Billing);
        Bill(Billing, nodes);
        PublishInTurns(nodes[0], 5);
        Run(5);

        _handlesRefunds = false;
        PublishInTurns(nodes[0], 20);
        Run(60);
        _handlesRefunds = true;
        Run(10);

        AssertAllBilled(50);
    }

    [Fact]
    public void A_subscription_far_from_the_replicas_should_learn_which_types_another_handles()
    {
        var nodes = Cluster(16);
        nodes[0].Subscribe(SubscriptionKind.Named, Orders, handler: new() { Handles = message => message.Type == RefundType });
        Array.ForEach(nodes[10..], node => node.Subscribe(SubscriptionKind.Named, Orders, handler: Billing));
        Run(10);

        PublishInTurns(nodes[0], 20);
        Run(30);

        Assert.Empty(Reported);
    }

    [Fact]
    public void A_rewind_should_drop_them_only_if_it_is_forced()
    {
        var nodes = Cluster(3, files: 3);
        Bill(Billing, nodes);
        PublishInTurns(nodes[0], 20);
        Run(30);
        object? answer = null;

        Steer(nodes[0], group => new RewindSubscription(group, TimeSpan.Zero) { Answer = each => answer = each });
        Assert.Contains("keeps for a handler", Assert.IsType<SteeringRefused>(answer).Reason, StringComparison.Ordinal);
        Assert.NotEmpty(Reported);

        Steer(nodes[0], group => new RewindSubscription(group, TimeSpan.Zero) { IsForced = true });
        Run(30);
        AssertNoneKept(nodes);
    }

    [Fact]
    public void A_purge_should_drop_them_without_a_gap()
    {
        var nodes = Cluster(3, files: 3);
        Bill(Billing, nodes);
        PublishInTurns(nodes[0], 20);
        Array.ForEach(nodes, Restart);
        Run(30);

        Steer(nodes[1], _ => new PurgeTopic(Orders));
        Run(30);

        AssertNoneKept(nodes);
        Assert.Empty(Gaps);
    }

    [Fact]
    public void Declaring_their_type_as_ignored_should_drop_them()
    {
        var nodes = Cluster(3, files: 3);
        Bill(Billing, nodes);
        PublishInTurns(nodes[0], 20);
        Run(30);

        Declare(Brief with { IgnoredTypes = [RefundType] });
        Array.ForEach(nodes, Restart);
        PublishInTurns(nodes[0], 5);
        Run(60);

        Assert.Equal(25, Unbilled.Count());
        AssertNoneKept(nodes);
    }

    [Fact]
    public void A_topic_that_they_fill_should_refuse_and_name_their_type()
    {
        Declare(Brief with { KeepBytes = 32 << 10 });
        var nodes = Cluster(3);
        Bill(Billing, nodes);

        for (var i = 0; i < 100; i++)
        {
            nodes[0].Process.Application.Publish(payloadLength: 1000, type: RefundType);
            Run(0.1);
        }

        Run(12);
        Assert.Contains($"keeps each {RefundType}", Published.Last().Failure?.Message, StringComparison.Ordinal);
    }

    private static void Publish(ServiceNode node, string type) => node.Process.Application.Publish(payloadLength: 100, type: type);

    /// <summary>Alternates the types, so that each refund needs a range of its own.</summary>
    private void PublishInTurns(ServiceNode node, int each)
    {
        for (var i = 0; i < each; i++)
        {
            Publish(node, OrderType);
            Publish(node, RefundType);
            Run(0.01);
        }
    }

    private void AssertNoneKept(ServiceNode[] nodes)
    {
        Assert.Empty(Reported);
        Assert.All(nodes, node => Assert.Equal(0, TopicOf(node).Unconfirmed));
    }
}
