using HyperToken.Messaging.Log;

namespace HyperToken.Messaging.Tests.Log;

public sealed class LargeOrderTests : OrdersTest
{
    [Fact]
    public void Two_replicas_that_each_publish_more_than_the_budget_should_not_wait_for_each_other()
    {
        Declare(new DurableDeclaration(Orders) { KeepBytes = 32 << 10 });
        var nodes = Cluster(2);
        Bill(nodes);
        Array.ForEach(nodes, node => node.Process.Application.Publish(100_000));

        AssertAllBilled(accepted: 2);
    }
}
