using HyperToken.Messaging.Log;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Log;

/// <summary>A durable topic without options accepts a message only once two nodes and a file have it.</summary>
public sealed class DefaultCopiesTests : OrdersTest
{
    public DefaultCopiesTests() => DeclareOrdersWithDefaults();

    [Fact]
    public void A_cluster_without_files_should_refuse_and_name_both_remedies()
    {
        var nodes = Cluster(3);

        var refusal = RefusalAt(nodes[0]);

        Assert.Contains("hypertoken.log.path", refusal, StringComparison.Ordinal);
        Assert.Contains("in-memory = on", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public void One_file_should_carry_the_orders_of_all_nodes_through_a_stop_of_all()
    {
        var nodes = Cluster(3, files: 1);
        Array.ForEach(nodes, node => Order(node, 10));

        Array.ForEach(nodes, Stop);
        Array.ForEach(nodes, node => node.Start());
        Bill(nodes);
        Run(40);

        AssertAllBilled(30);
    }

    [Fact]
    public void The_node_with_the_only_file_should_be_needed_and_the_others_should_refuse_without_it()
    {
        var nodes = Cluster(3, files: 1);
        Assert.Contains("no other node has one", nodes[0].Process.LifeCycle.Report.NeededBecause, StringComparison.Ordinal);
        Assert.Null(nodes[1].Process.LifeCycle.Report.NeededBecause);

        Stop(nodes[0]);

        Assert.Contains("no member with a log file", RefusalAt(nodes[1]), StringComparison.Ordinal);
    }

    [Fact]
    public void The_last_node_should_refuse_until_another_returns()
    {
        var nodes = Cluster(2, files: 2);
        Stop(nodes[0]);

        Assert.Contains("min-copies", RefusalAt(nodes[1]), StringComparison.Ordinal);

        Start(nodes[0]);
        Order(nodes[1], 1);
        Bill(nodes);
        AssertAllBilled(1);
    }

    [Fact]
    public void A_seed_node_that_forms_its_own_cluster_should_refuse()
    {
        var seed = Cluster(3, files: 3)[0];
        seed.Crash();
        seed.CutOff(TimeSpan.FromMinutes(1));
        seed.FormsOwnCluster = true;
        Start(seed);

        Assert.Contains("min-copies", RefusalAt(seed), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    [InlineData(3, 2)]
    public void Two_copies_should_be_needed_unless_one_is_asked_for(int copies, int needed) =>
        Assert.Equal(needed, new DurableDeclaration(Orders) { Copies = copies }.MinCopies);

    [Fact]
    public void A_single_process_should_take_one_copy_unless_two_are_asked_for()
    {
        Assert.Equal(1, new DurableDeclaration(Orders).ForSingleProcess().MinCopies);
        Assert.Equal(2, new DurableDeclaration(Orders) { MinCopies = 2 }.ForSingleProcess().MinCopies);
    }

    private string RefusalAt(ServiceNode node)
    {
        Order(node, 1);
        Run(12);
        Assert.True(Published.Last().IsRefused);
        return Published.Last().Failure!.Message;
    }
}
