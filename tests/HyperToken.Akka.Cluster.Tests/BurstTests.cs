using HyperToken.Operations;

namespace HyperToken.Clustering.Tests;

/// <summary>A caller that awaits each of many long objects.</summary>
[Trait("Category", "Slow")]
public sealed class BurstTests
{
    private const int ObjectBytes = 16 << 10;

    /// <summary>Akka.Remote discards a message that is longer than a frame, on either side, and the link would break.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_link_should_keep_to_the_smaller_frame_size_of_Akka_Remote(bool isSeedSmaller)
    {
        const string smaller = "akka.remote.dot-netty.tcp.maximum-frame-size = 32000b";
        await using var first = await ClusterNode.StartAsync(config: isSeedSmaller ? smaller : "");
        await using var second = await ClusterNode.StartAsync(first, config: isSeedSmaller ? "" : smaller);

        await BurstAsync(count: 300, first, second);
        await BurstAsync(count: 300, second, first);

        await first.PublishAsync(new byte[300_000]);
        await Poll.UntilAsync(() => second.Received.Any(each => each is byte[] { Length: 300_000 }), "the long object has arrived");
    }

    [Fact]
    public async Task No_link_should_drop_anything_of_a_burst()
    {
        var nodes = await ClusterNode.StartAsync(count: 3);
        try
        {
            await BurstAsync(count: 3_000, nodes);
        }
        finally
        {
            await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
        }
    }

    /// <summary>The first node publishes. Repair would hide a loss from the subscribers, so this reads the links' counters too.</summary>
    private static async Task BurstAsync(int count, params ClusterNode[] nodes)
    {
        await ClusterNode.UntilLinkedAsync(nodes);
        Array.ForEach(nodes, node => node.Received.Clear());
        for (var number = 0; number < count; number++)
        {
            var bytes = new byte[ObjectBytes];
            BitConverter.TryWriteBytes(bytes, number);
            await nodes[0].PublishAsync(bytes);
        }

        foreach (var node in nodes)
        {
            await Poll.UntilAsync(() => node.Received.Count >= count, "all objects have arrived");
            Assert.Equal(Enumerable.Range(0, count), node.Received.Select(bytes => BitConverter.ToInt32((byte[])bytes)));
        }

        foreach (var node in nodes)
            Assert.All((await new PeerInspector(node.Peer.Peer).LinksAsync()).Links, link => Assert.Equal(0, link.Dropped));

        // A link that had broken would have begun to count anew.
        var links = (await new PeerInspector(nodes[0].Peer.Peer).LinksAsync()).Links;
        Assert.InRange(links.Sum(link => link.BytesOut), (long)count * ObjectBytes, long.MaxValue);
    }
}
