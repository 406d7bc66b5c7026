using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Log;

/// <summary>A file from the past repeats nothing that the others know to be confirmed, and loses nothing else.</summary>
public sealed class OldFileTests : OrdersTest
{
    private const int Count = 20;

    private readonly ServiceNode[] _nodes;

    public OldFileTests()
    {
        DeclareOrdersIf(true);
        _nodes = Cluster(3, files: 3);
        Order(_nodes[1], Count);
    }

    private int Deliveries => Subscribers.Sum(subscriber => subscriber.Deliveries.Count);

    [Fact]
    public void A_node_that_returns_after_days_should_delete_what_was_confirmed_meanwhile()
    {
        BillWithoutFirstAndForget();
        Start(_nodes[0]);
        Run(60);

        Assert.Equal(Count, Deliveries);
        Assert.Equal(0, TopicOf(_nodes[0]).Bytes);
        Assert.Contains(_nodes[0].Process.Application.Warnings, warning => warning.Contains($"deletes {Count} messages"));
    }

    [Fact]
    public void An_old_file_that_starts_first_should_wait_for_the_current_ones_even_if_it_restarts()
    {
        BillWithoutFirstAndForget();
        Array.ForEach(_nodes[1..], Stop);
        Bill(Start(_nodes[0]));
        Restart(_nodes[0]);
        Run(10);
        Start(_nodes[1]);
        Run(60);

        Assert.Equal(Count, Deliveries);
        Assert.Empty(Gaps);
    }

    [Fact]
    public void The_memory_of_retired_streams_should_outlast_the_replacement_of_all_disks()
    {
        BillWithoutFirstAndForget();
        var successors = Cluster(2, files: 2);
        Array.ForEach(_nodes[1..], Stop);
        Array.ForEach(successors, Stop);
        Bill(Array.ConvertAll(successors, Start));
        Start(_nodes[0]);
        Run(60);

        Assert.Equal(Count, Deliveries);
    }

    [Fact]
    public void A_group_that_has_begun_on_an_empty_file_should_take_the_confirmations_of_later_ones()
    {
        Bill(_nodes[0]);
        Array.ForEach(_nodes, Stop);
        Bill(Member(hasFile: true));
        Start(_nodes[1]);
        Order(Start(_nodes[2]), 1);

        AssertAllBilled(Count + 1);
        Assert.Equal(Count + 1, Deliveries);
    }

    [Fact]
    public void A_cluster_that_stood_still_for_a_month_should_bill_its_whole_backlog()
    {
        Array.ForEach(_nodes, Stop);
        Service.SkipTime(TimeSpan.FromDays(30));
        Bill(Array.ConvertAll(_nodes, Start));
        Run(30);

        AssertAllBilled(Count);
    }

    [Fact]
    public void Orders_that_only_an_old_file_has_should_be_billed_when_it_returns()
    {
        Array.ForEach(_nodes, node => node.Crash());
        var successors = Cluster(2, files: 2);
        Bill(successors);
        Order(successors[0], 1);
        LetStreamsExpire();
        Start(_nodes[0]);
        Run(30);

        AssertAllBilled(Count + 1);
    }

    [Fact]
    public void A_former_replica_should_not_retire_orders_that_a_new_subscription_has_parked()
    {
        Bill(_nodes[0]);
        Cluster(4, files: 4);
        Run(10);
        Assert.Contains(_nodes[1..], node => !TopicOf(node).IsReplica);
        var auditor = Service.Nodes[^1];
        auditor.Subscribe(SubscriptionKind.Named, Orders, handler: ParksAll);
        Run(10);
        LetStreamsExpire();

        Assert.Equal(Count, ReportOf(auditor).Subscriptions[0].Parked);
    }

    [Fact]
    public void Only_the_latest_retired_streams_should_be_remembered()
    {
        var retired = new RetiredStreams();
        for (var at = 0; at <= RetiredStreams.Capacity; at++)
            retired.Merge(RecordAt(at));

        Assert.Empty(retired.Merge(RecordAt(0)));
        Assert.Equal(Enumerable.Range(1, RetiredStreams.Capacity), retired.ChangedAfter(0).Select(each => (int)each.Record.At));

        static RetiredStream RecordAt(int at) => new() { Stream = new StreamId(1, (ulong)at).ToBytes(), Obsolete = { 1, 9 }, At = at };
    }

    private void BillWithoutFirstAndForget()
    {
        Stop(_nodes[0]);
        Bill(_nodes[1..]);
        LetStreamsExpire();
    }

    /// <summary>Confirmed messages expire after the first jump, and their streams after the second.</summary>
    private void LetStreamsExpire()
    {
        for (var jumps = 0; jumps < 2; jumps++)
        {
            Service.SkipTime(TimeSpan.FromDays(3));
            Run(10);
        }
    }
}
