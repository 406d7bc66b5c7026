using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;

namespace HyperToken.Caching.Tests;

public sealed class HybridCacheTests
{
    private int _loads;

    [Fact]
    public async Task Without_a_second_level_only_changes_should_invalidate_other_nodes()
    {
        await using var a = await new CacheHost(cache => cache.AsClusterHybridCache()).JoinAsync();
        await using var b = await new CacheHost(cache => cache.AsClusterHybridCache()).JoinAsync(a);
        for (var round = 0; round < 10; round++)
        {
            await ReadAsync(a);
            await b.UntilCaughtUpWithAsync(a);
            await ReadAsync(b, new() { Expiration = TimeSpan.FromHours(1) });
            await a.UntilCaughtUpWithAsync(b);
        }

        Assert.Equal(2, _loads);
        Func<ValueTask>[] changes =
        [
            () => Hybrid(a).RemoveAsync("tea"), () => Hybrid(a).SetAsync("tea", 0), () => a.Cache.RemoveAsync("tea"),
            () => Hybrid(a).RemoveByTagAsync("drinks"), () => Hybrid(a).RemoveByTagAsync("*"),
        ];
        foreach (var change in changes)
        {
            var before = await ReadAsync(b);
            await change();
            await Poll.UntilAsync(async () => await ReadAsync(b) > before, "the other node has loaded again");
        }
    }

    [Fact]
    public async Task A_read_should_follow_its_options()
    {
        await using var host = await new CacheHost(cache => cache.AsClusterHybridCache()).JoinAsync();

        Assert.Equal(0, await ReadAsync(host, new() { Flags = HybridCacheEntryFlags.DisableUnderlyingData }));
        Assert.Equal(1, await ReadAsync(host, new() { Flags = HybridCacheEntryFlags.DisableLocalCacheWrite }));
        Assert.Equal(2, await ReadAsync(host, new() { LocalCacheExpiration = TimeSpan.FromMilliseconds(1) }));
        await Poll.UntilAsync(async () => await ReadAsync(host) == 3, "the entry has expired");
        Assert.Equal(4, await ReadAsync(host, new() { Flags = HybridCacheEntryFlags.DisableLocalCacheRead }));
    }

    private static HybridCache Hybrid(CacheHost host) => host.Services.GetRequiredService<HybridCache>();

    private ValueTask<int> ReadAsync(CacheHost host, HybridCacheEntryOptions? options = null) =>
        Hybrid(host).GetOrCreateAsync("tea", _ => ValueTask.FromResult(++_loads), options, ["drinks"]);
}
