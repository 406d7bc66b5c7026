using HyperToken.Messaging.Log;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Log;

public sealed class PurgeTests : OrdersTest
{
    public PurgeTests() => Declare(new DurableDeclaration(Orders) { KeepBytes = 32 << 10 });

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void A_full_topic_should_stay_full_when_its_only_group_is_deleted_and_be_empty_when_it_is_purged(int asked)
    {
        var nodes = Cluster(5, files: 3);
        Bill(nodes[4]);
        Stop(nodes[4]);
        Order(nodes[0], 60, bytes: 1000);
        Run(15);
        Steer(nodes[0], name => new DeleteSubscription(name));
        Assert.NotEmpty(TopicOf(nodes[0]).FullBecause);

        AssertPurges(Published.LongCount(each => each.IsAccepted), nodes[asked]);
        Assert.All(nodes[..4], node => Assert.Equal(0, TopicOf(node).Bytes));

        nodes[1].Subscribe(SubscriptionKind.Named, Orders);
        AssertOnlyNextOrderIsBilled(nodes[0]);
    }

    [Fact]
    public void A_purge_should_take_parked_messages_and_reach_a_replica_that_was_away()
    {
        var nodes = Cluster(3, files: 3);
        var worker = Bill(ParksAll, nodes[0])[0];
        Order(nodes[1], 5);
        Stop(nodes[2]);
        AssertPurges(5, nodes[1]);
        Assert.Equal(0, ReportOf(nodes[0]).Subscriptions[0].Parked);

        Start(nodes[2]);
        Run(5);
        Assert.Equal(0, TopicOf(nodes[2]).Bytes);

        worker.Handler = new SimulatedHandler();
        AssertOnlyNextOrderIsBilled(nodes[1]);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_purge_should_empty_the_file_of_a_drained_node(int asked)
    {
        var nodes = Cluster(3, files: 3);
        Bill(ParksAll, nodes[0]);
        Order(nodes[0], 5);
        nodes[2].Process.LifeCycle.SetDraining(true);
        Run(10);
        Assert.NotEqual(0, TopicOf(nodes[2]).Bytes);

        AssertPurges(5, nodes[asked]);
        Assert.All(nodes, node => Assert.Equal(0, TopicOf(node).Bytes));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_purge_should_name_a_silent_member(bool isLinked)
    {
        var nodes = Cluster(3, files: 3);
        Bill(ParksAll, nodes[0]);
        Order(nodes[0], 5);
        Silence(nodes[2], isLinked, seconds: 20);
        Run(8);

        var result = Assert.IsType<PurgeResult>(Purge(nodes[0], Orders));
        Assert.Equal(5, result.Count);
        Assert.Equal([nodes[2].Address], result.SilentNodes);
        Assert.Contains(nodes[0].Process.Application.Warnings, each => each.Contains("at least 5") && each.Contains(nodes[2].Address));
    }

    [Fact]
    public void A_topic_that_is_not_durable_should_be_refused_with_the_names_of_those_that_are() =>
        Assert.Contains($"'{Orders}'", Assert.IsType<SteeringRefused>(Purge(Member(), "billing")).Reason);

    private object? Purge(ServiceNode node, string topic)
    {
        object? answer = null;
        Steer(node, _ => new PurgeTopic(topic) { Answer = result => answer = result });
        return answer;
    }

    private void AssertPurges(long count, ServiceNode node)
    {
        var result = Assert.IsType<PurgeResult>(Purge(node, Orders));
        Assert.Equal(count, result.Count);
        Assert.Empty(result.SilentNodes);
    }

    private void AssertOnlyNextOrderIsBilled(ServiceNode publisher)
    {
        Order(publisher, 1);
        Run(60);
        Assert.Equal([Published.Last()], Subscribers.SelectMany(subscriber => subscriber.Confirmed));
        Assert.Empty(Gaps);
    }
}
