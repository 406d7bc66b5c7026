using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Log;

/// <summary>One of three replicas publishes. The near one responds first, so no caller waits for the far one.</summary>
public sealed class SpareReplicaTests : OrdersTest
{
    private const int Count = 100;
    private const int PerSecond = 50;

    private ServiceNode _publisher = null!;
    private ServiceNode _near = null!;
    private ServiceNode _far = null!;
    private int _nearPages;
    private int _farPages;

    [Fact]
    public void A_spare_replica_should_get_all_orders_in_few_pages()
    {
        StartCluster();
        Order(_publisher, Count, perSecond: PerSecond);
        Run(AppendExchange.SpareLinger.TotalSeconds);

        Assert.Equal(Count, _nearPages);
        Assert.InRange(_farPages, 1, Count / 2);
        Assert.All(Published, order => Assert.Equal(3, order.Copies!.Surviving));
    }

    [Fact]
    public void A_spare_replica_should_take_over_from_one_that_stalls()
    {
        StartCluster();
        Order(_publisher, 1, perSecond: PerSecond);
        _near.Pause(TimeSpan.FromSeconds(3));
        Order(_publisher, 1, perSecond: PerSecond);
        Run(AppendExchange.SpareLinger.TotalSeconds);
        Assert.True(Published.Last().IsAccepted);

        _farPages = 0;
        AssertThatTheFarReplicaGetsEachOrderAtOnce();
    }

    [Fact]
    public void Without_files_no_replica_should_be_spare()
    {
        StartCluster(files: 0);
        AssertThatTheFarReplicaGetsEachOrderAtOnce();
    }

    [Fact]
    public void A_replica_that_reads_should_not_be_spare()
    {
        StartCluster();
        _far.Subscribe(SubscriptionKind.Named, Orders);
        Run(5);
        AssertThatTheFarReplicaGetsEachOrderAtOnce();
    }

    [Fact]
    public void No_replica_should_be_spare_if_the_topic_needs_all_copies()
    {
        StartCluster(copies: 3);
        AssertThatTheFarReplicaGetsEachOrderAtOnce();
    }

    [Fact]
    public void A_payload_that_members_read_from_their_logs_should_not_linger()
    {
        StartCluster();
        AssertThatTheFarReplicaGetsEachOrderAtOnce(LongPayload.MinBytes);
    }

    [Fact]
    public void A_caller_that_asks_for_three_files_should_not_wait_for_the_linger()
    {
        StartCluster();
        Order(_publisher, 1, perSecond: PerSecond);
        _publisher.Process.Application.Publish(100, files: 3);
        Run(1.0 / PerSecond);

        Assert.True(Published.Last().IsAccepted);
    }

    private void StartCluster(int files = 3, int copies = 2)
    {
        Declare(new DurableDeclaration(Orders) { Copies = copies });
        var nodes = Cluster(3, files);
        _publisher = nodes[0];
        _near = nodes[1];
        _far = nodes[2];
        _publisher.Latency = TimeSpan.FromMilliseconds(1);
        _near.Latency = TimeSpan.FromMilliseconds(1);
        _far.Latency = TimeSpan.FromMilliseconds(4);
        _near.Tamper = response => _nearPages += response.Appended ? 1 : 0;
        _far.Tamper = response => _farPages += response.Appended ? 1 : 0;
    }

    private void AssertThatTheFarReplicaGetsEachOrderAtOnce(int bytes = 100)
    {
        Order(_publisher, Count, bytes, PerSecond);
        Assert.Equal(Count, _farPages);
    }
}
