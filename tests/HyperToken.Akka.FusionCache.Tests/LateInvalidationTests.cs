using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace HyperToken.Caching.Tests;

public sealed class LateInvalidationTests
{
    [Fact]
    public async Task A_late_removal_by_tag_should_not_undo_a_later_one()
    {
        await using var a = await new CacheHost(cache => cache.WithCacheKeyPrefix("shop:")).JoinAsync();
        a.Keep("tea", "drinks");
        a.Keep("marker");
        await a.Cache.RemoveByTagAsync("drinks");

        await PublishAsync(a, BackplaneMessage.CreateForEntrySet("late", "shop:__fc:t:drinks", timestamp: 1));
        await PublishAsync(a, BackplaneMessage.CreateForEntryRemove("late", "shop:marker", timestamp: 1));

        await a.UntilGoneAsync("marker");
        Assert.False(a.Has("tea"));
    }

    [Fact]
    public async Task A_late_removal_by_tag_should_not_undo_a_later_one_that_only_the_second_level_remembers()
    {
        await using var a = await new CacheHost(FaultyTopics.Register, new SecondLevel()).JoinAsync();
        await a.Cache.SetAsync("tea", "old", tags: ["drinks"]);
        await a.Cache.RemoveByTagAsync("drinks");
        ((FaultyTopics)a.Topics).OnGap!(new SubscriptionGap(Batch.Topic, Name: "", Publisher: null, Count: null));

        await PublishAsync(a, BackplaneMessage.CreateForEntrySet("late", "__fc:t:drinks", timestamp: 1));

        await Poll.UntilAsync(
            () => a.Cache.TryGet<long>("__fc:t:drinks", entry => entry.SkipDistributedCacheRead = true).HasValue, "it has arrived");
        Assert.False(a.Cache.TryGet<string>("tea").HasValue);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_entry_that_expires_while_a_clear_is_on_its_way_should_not_stay_for_fail_safe(bool clearArrivesFirst)
    {
        await using var a = await new CacheHost().JoinAsync();
        a.Keep("tea");
        var now = DateTimeOffset.UtcNow.UtcTicks + 1;
        var (expire, clear) = (
            BackplaneMessage.CreateForEntryExpire("late", "tea", now), BackplaneMessage.CreateForEntrySet("late", "__fc:t:!", now));
        var received = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        a.Cache.Events.Backplane.MessageReceived += (_, arrived) =>
        {
            if (arrived.Message.CacheKey == "marker")
                received.SetResult();
        };

        await PublishAsync(a, clearArrivesFirst ? clear : expire);
        await PublishAsync(a, clearArrivesFirst ? expire : clear);
        await PublishAsync(a, BackplaneMessage.CreateForEntryRemove("late", "marker", now));

        await received.Task.WaitAsync(Poll.Timeout);
        Assert.False(a.Cache.TryGet<string>("tea", entry => entry.AllowStaleOnReadOnly = true).HasValue);
    }

    private static Task PublishAsync(CacheHost host, BackplaneMessage message) =>
        host.Topics.PublishAsync(Batch.Topic, (byte[])[Batch.InvalidationsKind, .. Batch.RecordOf("FusionCache.Backplane:v2", message)]);
}
