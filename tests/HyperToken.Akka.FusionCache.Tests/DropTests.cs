using HyperToken.Topics;
using Microsoft.Extensions.Caching.Memory;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Serialization.SystemTextJson;

namespace HyperToken.Caching.Tests;

public sealed class DropTests
{
    private static readonly SubscriptionGap Gap = new(Batch.Topic, Name: "", Publisher: null, Count: 3);

    [Fact]
    public async Task A_gap_should_drop_only_the_local_entries_of_the_cache()
    {
        var shared = new SecondLevel();
        using var memory = new MemoryCache(new MemoryCacheOptions());
        await using var a = await new CacheHost(cache => FaultyTopics.Register(cache.WithMemoryCache(memory)), shared).JoinAsync();
        memory.Set("of the application", 1);
        await a.Cache.SetAsync("tea", "green");
        Assert.True(memory.TryGetValue("tea", out _));

        ((FaultyTopics)a.Topics).OnGap!(Gap);

        Assert.False(a.Has("tea"));
        Assert.Equal("green", await a.Cache.GetOrDefaultAsync<string>("tea"));
        Assert.True(a.Has("tea"));
        Assert.Equal(1, memory.Get("of the application"));
        Assert.Contains("Count = 3", Assert.Single(a.Warnings));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_missed_clear_should_apply_once_the_second_level_responds(bool allowFailSafe)
    {
        var shared = new SecondLevel();
        await using var a = await new CacheHost(FaultyTopics.Register, shared).JoinAsync();
        using var unheard = new FusionCache(new FusionCacheOptions());
        unheard.SetupDistributedCache(shared, new FusionCacheSystemTextJsonSerializer());
        await a.Cache.SetAsync("tea", "old");
        Assert.True(a.Has("tea"));
        await unheard.ClearAsync(allowFailSafe);
        shared.BeforeRead = _ => throw new IOException("The second level is away.");

        ((FaultyTopics)a.Topics).OnGap!(Gap);
        await a.UntilWarnedAsync("whether it was cleared");
        shared.BeforeRead = _ => Task.CompletedTask;

        await UntilAsync(a, () => !a.Cache.TryGet<string>("tea").HasValue);
    }

    [Fact]
    public async Task Unreadable_messages_should_drop_the_entries_and_not_fill_the_log()
    {
        await using var a = await new CacheHost().JoinAsync();
        object[] messages = ["text", Array.Empty<byte>(), new byte[] { 9 }, new byte[] { 1, 255, 255, 255, 127 }, new byte[] { 1, 0 }];

        foreach (var message in Enumerable.Repeat(messages, 3).SelectMany(each => each))
        {
            a.Keep("tea");
            await a.Topics.PublishAsync(Batch.Topic, message);
            await a.UntilGoneAsync("tea");
        }

        Assert.Equal(Backplane.WarningBurst, a.Warnings.Count(each => each.Contains("is unreadable", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_second_level_that_hangs_should_hold_up_no_other_key_and_then_drop_the_entries()
    {
        var shared = new SecondLevel();
        await using var a = await new CacheHost(secondLevel: shared).JoinAsync();
        await using var b = await new CacheHost(secondLevel: shared).JoinAsync(a);
        b.Keep("tea");
        shared.BeforeRead = key => key.EndsWith("tea", StringComparison.Ordinal) ? new TaskCompletionSource().Task : Task.CompletedTask;

        await a.Cache.SetAsync("tea", "new");

        await b.UntilCaughtUpWithAsync(a);
        await UntilAsync(b, () => !b.Has("tea"));
        await b.UntilWarnedAsync("could not apply");
    }

    [Fact]
    public async Task An_invalidation_that_cannot_be_published_should_drop_the_entries_of_other_nodes()
    {
        await using var a = await new CacheHost(FaultyTopics.Register).JoinAsync();
        await using var b = await new CacheHost().JoinAsync(a);
        b.Keep("tea");
        ((FaultyTopics)a.Topics).Fails = nameof(ITopics.PublishAsync);

        a.Cache.Remove("tea");
        await a.UntilWarnedAsync("The test refuses.");
        ((FaultyTopics)a.Topics).Fails = null;

        await UntilAsync(a, () => !b.Has("tea"));
        await b.UntilWarnedAsync("could not publish");
    }

    [Fact]
    public async Task An_outbox_that_overflows_should_drop_the_entries_instead()
    {
        await using var a = await new CacheHost().JoinAsync();
        a.Keep("tea");

        a.Cache.Remove(new string('k', Outbox.MaxBytes));

        await a.UntilGoneAsync("tea");
        await a.UntilWarnedAsync("too many");
    }

    [Fact]
    public async Task A_node_outside_its_cluster_should_drop_its_entries_at_intervals_and_once_more_when_it_joins()
    {
        await using var a = new CacheHost();
        for (var round = 0; round < 2; round++)
        {
            a.Keep("tea");
            a.Clock.Advance(Isolation.DropInterval / 2);
            Assert.True(a.Has("tea"));
            a.Clock.Advance(Isolation.DropInterval / 2);
            Assert.False(a.Has("tea"));
        }

        a.Keep("tea");
        await a.JoinAsync();
        await a.UntilGoneAsync("tea");

        a.Keep("tea");
        a.Clock.Advance(Isolation.DropInterval * 2);
        Assert.True(a.Has("tea"));
        await a.UntilWarnedAsync("in no cluster");
    }

    [Fact]
    public async Task A_refused_subscription_should_be_tried_again()
    {
        await using var a = new CacheHost(FaultyTopics.Register);
        ((FaultyTopics)a.Topics).Fails = nameof(ITopics.HandleAsync);
        var joined = a.JoinAsync();
        await a.UntilWarnedAsync("cannot subscribe");

        ((FaultyTopics)a.Topics).Fails = null;

        await UntilAsync(a, () => joined.IsCompleted);
        await joined;
    }

    [Fact]
    public async Task A_cache_that_outlives_its_peer_should_drop_its_entries_and_fail_to_invalidate()
    {
        await using var a = await new CacheHost().JoinAsync();
        a.Keep("tea");

        await Clustering.ClusterPeer.Of(a.System).DisposeAsync();

        await UntilAsync(a, () => !a.Has("tea"));
        await a.UntilWarnedAsync("this node has stopped");
        Assert.Throws<FusionCacheBackplaneException>(() => a.Cache.Remove("tea", entry => entry.ReThrowBackplaneExceptions = true));
    }

    /// <summary>Advances a host's clock until a condition holds.</summary>
    private static Task UntilAsync(CacheHost host, Func<bool> holds) => Poll.UntilAsync(
        () =>
        {
            host.Clock.Advance(TimeSpan.FromSeconds(5));
            return holds();
        },
        "the backplane has reacted");
}
