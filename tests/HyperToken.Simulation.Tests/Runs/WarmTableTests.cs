using HyperToken.Simulation.Warm;

namespace HyperToken.Simulation.Tests.Runs;

public sealed class WarmTableTests
{
    [Fact]
    public void A_table_holds_the_indexes_of_the_largest_network()
    {
        List<int[]> buckets = [[0, 65_535, 65_536], [], [9_999_999]];

        var table = new WarmTable(network: null!, owner: 1, buckets);

        var read = Enumerable.Range(0, table.DepthCount).Select(depth =>
            Enumerable.Range(0, table.SizeAt(depth)).Select(at => table.PeerAt(depth, at)).ToArray());
        Assert.Equal(buckets, read);
        Assert.Equal(0, table.SizeAt(table.DepthCount));
    }
}
