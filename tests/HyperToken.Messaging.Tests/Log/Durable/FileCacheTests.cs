namespace HyperToken.Messaging.Tests.Log;

public sealed class FileCacheTests : OrdersTest
{
    [Theory]
    [InlineData(5, true)]
    [InlineData(20, false)]
    public void A_backlog_beyond_a_sixteenth_of_the_buffer_should_be_read_from_the_file(int orders, bool isCached)
    {
        DeclareOrdersIf(true);
        AllowOneCopy();
        LimitMemory(1_600_000);
        var node = Cluster(1, files: 1)[0];
        Order(node, orders, bytes: 10_000);
        Run(1);

        node.Store!.IsUnreadable = true;
        Bill(node);
        Run(10);
        Assert.Equal(isCached ? 0 : orders, Unbilled.Count());

        node.Store.IsUnreadable = false;
        AssertAllBilled(orders);
    }
}
