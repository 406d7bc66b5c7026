using HyperToken.Messaging.Log;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Log;

/// <summary>What a subscription waits for stays while there is room, whether or not its topic is durable.</summary>
public sealed class BacklogRetentionTests : OrdersTest
{
    public BacklogRetentionTests() => LimitMemory(1 << 20);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Orders_should_wait_for_a_worker_that_is_away_beyond_the_retention_time(bool isDurable)
    {
        var nodes = ClusterWithAbsentWorker(isDurable);
        Order(nodes[0], 180, perSecond: 1);
        Run(120);
        Start(nodes[2]);
        AssertAllBilled(180);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_noisy_topic_should_neither_evict_waiting_orders_nor_cause_a_gap_even_after_restarts(bool isDurable)
    {
        var nodes = ClusterWithAbsentWorker(isDurable);
        OrderAmidNoise(nodes[0], 300, bytes: 100);
        Restart(nodes[0]);
        Restart(nodes[1]);
        Start(nodes[2]);
        AssertAllBilled(300);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Parked_orders_should_outlast_a_noisy_topic_until_the_fix_is_deployed(bool isDurable)
    {
        DeclareOrdersIf(isDurable);
        var nodes = Cluster(3);
        var worker = Bill(ParksAll, nodes[2])[0];
        Order(nodes[0], 5);
        Order(nodes[0], 100, bytes: 20_000, topic: "telemetry");
        Run(200);

        worker.Handler = new SimulatedHandler();
        Array.ForEach(nodes, Restart);
        Steer(nodes[0], group => new RetryOrSkipMessages(group, Id: null, IsRetry: true));
        AssertAllBilled(5);
    }

    [Fact]
    public void A_gap_should_count_only_the_messages_of_its_own_topic()
    {
        var nodes = ClusterWithAbsentWorker(isDurable: false);
        OrderAmidNoise(nodes[0], 150, bytes: 10_000);
        Run(130);
        Start(nodes[2]);
        Run(40);

        Assert.InRange(Unbilled.Count(), 40, 70);
        Assert.Equal(Unbilled.Count(), Gaps.Sum(gap => gap.Count));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Broadcasts_that_nobody_has_seen_should_be_no_gap_of_a_durable_topic(bool isDurable)
    {
        var nodes = ClusterWithAbsentWorker(isDurable);
        Order(nodes[0], 5, perSecond: 1, topic: "telemetry");
        nodes[0].Tamper = message =>
            message.Heads?.Heads.Add(new HyperToken.Messaging.Wire.Head { Stream = nodes[0].Process.Stream.ToBytes(), Last = 10 });
        Start(nodes[2]);
        Run(45);

        Assert.Equal(isDurable ? 0 : 5, Gaps.Sum(gap => gap.Count));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void Thousands_of_short_lived_publishers_should_cause_no_gap()
    {
        var nodes = ClusterWithAbsentWorker(isDurable: false);
        Order(nodes[0], 10);
        var process = nodes[0].Process;
        var passing = Enumerable.Range(1, 4500)
            .Select(index => Envelope.Seal(new EnvelopeBody(PeerId.Derive(7, (ulong)index), 1, Sequence: 1, 0, "event", new byte[10])))
            .Select(each => (new LogEntry(each.Stream, 1, 1, process.Components.LogTime, each.Bytes, IsChunked: false), MessageForm.Whole));
        process.Do(() => process.Components.Node.TellLog(log => log.OnBroadcasts(new LogUpdate([.. passing], []), waits: [])));
        Run(10);
        Start(nodes[2]);
        AssertAllBilled(10);
    }

    private ServiceNode[] ClusterWithAbsentWorker(bool isDurable)
    {
        DeclareOrdersIf(isDurable);
        var nodes = Cluster(3);
        Bill(nodes[2]);
        Stop(nodes[2]);
        return nodes;
    }

    private void OrderAmidNoise(ServiceNode node, int count, int bytes)
    {
        for (var i = 0; i < count; i++)
        {
            Order(node, 1, bytes);
            Order(node, 1, bytes: 10_000, topic: "telemetry");
        }
    }
}
