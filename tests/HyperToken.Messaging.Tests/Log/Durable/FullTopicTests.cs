using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Log;

public sealed class FullTopicTests : OrdersTest
{
    private static readonly DurableDeclaration Small = new(Orders) { KeepBytes = 100_000 };

    public FullTopicTests() => Declare(Small, new("invoices"));

    private string LastFailure => ((Publication)Service.History.Messages[^1]).Failure?.Message ?? "none";

    [Fact]
    public void A_full_topic_should_refuse_and_name_the_subscription_and_leave_other_topics_alone()
    {
        var nodes = Cluster(5);
        Bill(nodes[4]);
        Stop(nodes[4]);
        Overfill(nodes[0]);
        Assert.Contains("it is full, because the group 'checked' of topic 'orders'", LastFailure, StringComparison.Ordinal);

        Order(nodes[0], 1, perSecond: 1, topic: "invoices");
        Assert.True(Service.History.Messages[^1].IsAccepted);

        var accepted = Published.Count(each => each.IsAccepted);
        Start(nodes[4]);
        Overfill(nodes[0]);
        AssertAllBilled(accepted + 200);
    }

    [Fact]
    public void A_full_topic_should_still_refuse_while_its_only_node_stops()
    {
        var node = Cluster(1, files: 1)[0];
        Overfill(node);
        var accepted = Published.Count(each => each.IsAccepted);
        Order(node, 100, bytes: 1000, perSecond: 1000);
        Stop(node);
        Assert.Equal(accepted, Published.Count(each => each.IsAccepted));

        Start(node);
        var successor = Member(hasFile: true);
        Stop(node);
        Bill(successor);
        AssertAllBilled(accepted);
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(3, 3)]
    [InlineData(5, 1)]
    public void A_backlog_far_beyond_the_budget_should_survive_the_replacement_of_all_nodes(int nodes, int newNodes)
    {
        var old = Cluster(nodes, files: nodes);
        Order(old[0], 10, bytes: 1000);
        Run(5);
        foreach (var node in old)
            node.Process.Application.Publish(90_000, Orders);
        Run(12);
        var accepted = Published.Count(each => each.IsAccepted);
        Assert.InRange(accepted, 12, 10 + nodes);

        var successors = Enumerable.Range(0, newNodes).Select(_ => Member(hasFile: true)).ToArray();
        Array.ForEach(old, Stop);
        Bill(successors);
        AssertAllBilled(accepted);
    }

    [Fact]
    public void Deleting_the_subscription_in_the_way_should_make_room()
    {
        var nodes = Cluster(4);
        nodes[0].Subscribe(SubscriptionKind.Named, Orders);
        Bill(nodes[3]);
        Stop(nodes[3]);
        Overfill(nodes[0]);
        Assert.NotEqual("none", LastFailure);

        Steer(nodes[0], group => new DeleteSubscription(group));
        Overfill(nodes[0]);
        Assert.Equal("none", LastFailure);
    }

    [Fact]
    public void Confirmed_messages_should_make_room_around_parked_ones()
    {
        var nodes = Cluster(3);
        var parksSome = new SimulatedHandler { React = (order, _) => order.Number % 50 == 1 ? new(AttemptOutcome.Parks) : default };
        var worker = Bill(parksSome, nodes[2]);
        Overfill(nodes[0]);
        Overfill(nodes[0]);

        worker[0].Handler = new SimulatedHandler();
        Array.ForEach(nodes, Restart);
        Steer(nodes[0], group => new RetryOrSkipMessages(group, Id: null, IsRetry: true));
        AssertAllBilled(400);
    }

    [Fact]
    public void A_cursor_that_is_named_by_a_departed_address_should_not_block()
    {
        var nodes = Cluster(3);
        var passing = Service.AddNode(isMember: true, hasFile: false);
        passing.Name = passing.Address = "akka.tcp://shop@10.0.0.9:4053";
        Start(passing).Subscribe(SubscriptionKind.Named, Orders);
        Bill(nodes);
        Stop(passing);
        Overfill(nodes[0]);
        AssertAllBilled(200);
    }

    [Fact]
    public void A_topic_of_a_pattern_should_wait_for_a_subscription_of_its_own()
    {
        Declare(Small with { Name = "*" });
        var nodes = Cluster(3);
        nodes[1].Subscribe(SubscriptionKind.Group, "refunds");
        Order(nodes[0], 10);
        Order(nodes[0], 300, bytes: 1000, topic: "refunds");
        Bill(nodes[2]);
        AssertAllBilled(10);
    }

    [Fact]
    public void A_replica_without_a_file_should_not_limit_a_topic_that_two_files_keep()
    {
        LimitMemory(100_000);
        Declare(Small with { KeepBytes = 10L << 30 });
        var nodes = Cluster(3, files: 2);
        Array.ForEach(nodes, Overfill);
        Assert.InRange(nodes[2].Process.Components.DurableStore.Bytes, 1, 200_000);
        Bill(nodes[2]);
        AssertAllBilled(600);
    }

    [Fact]
    public void Confirmed_messages_should_make_room_on_a_disk_that_is_smaller_than_the_budget()
    {
        DeclareOrdersIf(true);
        AllowOneCopy();
        var node = Member(hasFile: true);
        node.Store!.DurableCapacity = 100_000;
        Bill(node);
        Order(node, 400, bytes: 1000, perSecond: 5);

        AssertAllBilled(400);
    }

    [Fact]
    public void A_backlog_should_stay_when_too_many_cursors_push_out_its_own()
    {
        AllowOneCopy();
        var nodes = Cluster(2);
        nodes[0].Subscribe(SubscriptionKind.Named, Orders);
        Bill(nodes[1]);
        Stop(nodes[1]);
        var (sender, filler) = (Member(), new CursorFailure { Cause = new string('x', 900_000) });
        for (var i = 0; i < 20; i++)
        {
            var stream = new CursorStream { Stream = new StreamId(1, 1).ToBytes(), Failures = { filler } };
            var cursor = new Cursor { Name = new() { Name = $"{i}" }, Version = 1, Streams = { stream } };
            Send(sender, nodes[0], new LogMessage { KeepCursor = cursor });
        }

        sender.Remove();
        Run(30);
        Overfill(nodes[0]);
        Assert.Contains("the group 'checked'", LastFailure, StringComparison.Ordinal);
    }

    private void Overfill(ServiceNode publisher)
    {
        Order(publisher, 200, bytes: 1000);
        Run(12);
    }
}
