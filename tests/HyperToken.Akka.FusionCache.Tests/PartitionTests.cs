using Akka.Remote.Transport;

namespace HyperToken.Caching.Tests;

[Trait("Category", "Slow")]
public sealed class PartitionTests
{
    private const string Detects = "akka.cluster.failure-detector.acceptable-heartbeat-pause = 3 s";

    [Fact]
    public async Task Both_sides_of_a_cut_should_get_what_they_missed_and_keep_their_other_entries()
    {
        await using var a = await new CacheHost(config: Detects).JoinAsync();
        await using var b = await new CacheHost(config: Detects).JoinAsync(a);
        await b.UntilCaughtUpWithAsync(a);
        a.Keep("from b");
        b.Keep("from a");
        b.Keep("other");

        await a.ThrottleAsync(b, Blackhole.Instance);
        await b.UntilWarnedAsync("may be stale");
        a.Cache.Remove("from a");
        b.Cache.Remove("from b");
        await a.UntilWarnedAsync("may be stale");
        Assert.True(b.Has("from a"));
        await a.ThrottleAsync(b, Unthrottled.Instance);

        await Task.WhenAll(a.UntilGoneAsync("from b"), b.UntilGoneAsync("from a"));
        Assert.True(b.Has("other"));
    }

    [Fact]
    public async Task An_unreachable_member_should_drop_the_entries_at_intervals_and_when_it_is_removed()
    {
        await using var a = await new CacheHost(config: Detects).JoinAsync();
        await using var b = await new CacheHost(config: Detects).JoinAsync(a);
        await a.ThrottleAsync(b, Blackhole.Instance);
        await a.UntilWarnedAsync("may be stale");

        a.Keep("tea");
        a.Clock.Advance(Isolation.DropInterval);
        Assert.False(a.Has("tea"));

        a.Keep("tea");
        a.Cluster.Down(b.Cluster.SelfAddress);
        await a.UntilWarnedAsync($"{b.Cluster.SelfAddress} has gone without leaving in order");
        Assert.False(a.Has("tea"));

        a.Keep("tea");
        a.Clock.Advance(Isolation.DropInterval);
        Assert.True(a.Has("tea"));
    }

    [Fact]
    public async Task A_node_that_stops_in_order_should_publish_its_last_invalidations_and_cause_no_drop()
    {
        await using var a = await new CacheHost().JoinAsync();
        await using var b = await new CacheHost().JoinAsync(a);
        a.Keep("last");
        a.Keep("other");

        for (var key = 0; key < 20_000; key++)
            b.Cache.Remove($"key {key}");

        b.Cache.Remove("last");
        await b.StopAsync();

        await a.UntilGoneAsync("last");
        await Poll.UntilAsync(() => a.Cluster.State.Members.Count == 1, "the member is removed");
        Assert.True(a.Has("other"));
        Assert.Empty(a.Warnings.Concat(b.Warnings));
    }
}
