using System.Collections.Concurrent;
using HyperToken.Inspection;
using HyperToken.Operations;
using HyperToken.Peers;

namespace HyperToken.Tests.Inspection;

public sealed class BroadcastTracerTests : LiveTestKit
{
    [Fact]
    public async Task A_trace_should_join_all_peers_into_one_tree_and_reach_no_application()
    {
        var peers = await StartNetworkAsync(30);
        var events = new ConcurrentQueue<IPeerEvent>();
        await using var subscription = await peers[1].SubscribeAsync(events.Enqueue);

        var trace = await TraceAsync(peers);

        Assert.Equal(peers.Select(peer => $"{peer.Id}"[..16]).Order(), trace.Hops.Select(hop => hop.Id).Order());
        Assert.Equal("node-0", Assert.Single(trace.Hops, hop => hop.Parent is null).Name);
        Assert.Equal(trace.Hops.Max(hop => hop.Ms), trace.Hops.Single(hop => hop.Id == trace.SlowestPath[^1]).Ms);
        Assert.StartsWith("29 of 29 other peers reported the broadcast from node-0", TraceText.Of(trace).First());

        await peers[0].BroadcastAsync("last", new byte[1]);
        await AwaitAssertAsync(() => Assert.Equal("last", Assert.Single(events.OfType<MessageReceived>()).Body.Type), WaitTimeout);
    }

    [Fact]
    public async Task Peers_that_the_plan_misses_should_be_named_as_repaired()
    {
        var peers = await StartNetworkAsync(4, "hypertoken.broadcast { plan = epidemic, fan-out = 1, time-to-live = 1 }");

        var trace = await TraceAsync(peers);

        Assert.Contains(TraceText.Of(trace), line => line.StartsWith("only by repair: node-", StringComparison.Ordinal));
    }

    private static async Task<TraceView> TraceAsync(HyperTokenPeer[] peers)
    {
        var statuses = await Task.WhenAll(peers.Select((peer, i) => NetworkStatus.StartAsync(peer, $"node-{i}")));
        statuses[0].CountTimeout = statuses[0].Tracer.ResponseTimeout = WaitTimeout;
        return await statuses[0].Tracer.TraceAsync(CancellationToken.None);
    }
}
