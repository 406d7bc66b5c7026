using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using ZiggyCreatures.Caching.Fusion;

namespace HyperToken.Caching.Tests;

public sealed class InvalidationTests
{
    [Fact]
    public async Task Every_kind_of_invalidation_should_reach_another_node_and_spare_its_other_entries()
    {
        await using var a = await new CacheHost(cache => cache.AsHybridCache()).JoinAsync();
        await using var b = await new CacheHost().JoinAsync(a);
        string[] keys = ["set", "removed", "expired", "hybrid", "tagged"];
        foreach (var key in keys.Append("other"))
            b.Keep(key, $"tag of {key}");

        await a.Cache.SetAsync("set", "new");
        a.Cache.Remove("removed");
        await a.Cache.ExpireAsync("expired");
        await a.Services.GetRequiredService<HybridCache>().RemoveAsync("hybrid");
        await a.Cache.RemoveByTagAsync("tag of tagged");

        await Task.WhenAll(keys.Select(b.UntilGoneAsync));
        Assert.True(b.Has("other"));
        await a.Cache.ClearAsync();
        await b.UntilGoneAsync("other");
        Assert.Empty(b.Warnings);
    }

    [Fact]
    public async Task A_new_value_should_come_from_the_second_level()
    {
        var shared = new SecondLevel();
        await using var a = await new CacheHost(secondLevel: shared).JoinAsync();
        await using var b = await new CacheHost(secondLevel: shared).JoinAsync(a);
        b.Keep("tea");

        await a.Cache.SetAsync("tea", "new");

        await Poll.UntilAsync(() => b.Cache.GetOrDefault<string>("tea") == "new", "the other node has the new value");
    }

    [Fact]
    public async Task More_named_caches_than_a_node_has_subscriptions_should_each_hear_only_their_own_name()
    {
        string[] names = ["a.*", ">", new('n', 1000), .. Enumerable.Range(0, 300).Select(each => $"cache {each}")];
        await using var a = await new CacheHost(AddNamed).JoinAsync();
        await using var b = await new CacheHost(AddNamed).JoinAsync(a);
        foreach (var name in names)
            Named(b, name).Set("tea", "old", entry => entry.SetDurationInfinite().SkipBackplaneNotifications = true);

        foreach (var name in names.Where((_, index) => index % 2 == 0))
            Named(a, name).Remove("tea", entry => entry.AllowBackgroundBackplaneOperations = false);

        await b.UntilCaughtUpWithAsync(a);
        Assert.All(names, (name, index) => Assert.Equal(index % 2 == 1, Named(b, name).TryGet<string>("tea").HasValue));

        void AddNamed(IFusionCacheBuilder cache) =>
            Array.ForEach(names, name => cache.Services.AddFusionCache(name).WithHyperTokenBackplane());

        static IFusionCache Named(CacheHost host, string name) => host.Services.GetRequiredService<IFusionCacheProvider>().GetCache(name);
    }

    [Fact]
    public async Task A_cache_should_work_before_its_host_starts_and_catch_up_in_both_directions_when_it_has_joined()
    {
        await using var a = await new CacheHost().JoinAsync();
        await using var b = new CacheHost();
        a.Keep("from b");
        b.Keep("from a");
        b.Keep("other");
        a.Cache.Remove("from a");
        b.Cache.Remove("from b");

        await b.JoinAsync(a);

        await Task.WhenAll(a.UntilGoneAsync("from b"), b.UntilGoneAsync("from a"));
        Assert.True(b.Has("other"));
    }

    [Fact]
    public void A_cache_without_a_node_should_say_what_is_missing()
    {
        using var services = new ServiceCollection().AddFusionCache().WithHyperTokenBackplane().Services.BuildServiceProvider();

        Assert.Contains("AddHyperToken", Assert.Throws<InvalidOperationException>(services.GetRequiredService<IFusionCache>).Message);
    }
}
