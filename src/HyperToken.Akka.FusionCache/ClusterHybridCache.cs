using Microsoft.Extensions.Caching.Hybrid;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.MicrosoftHybridCache;

namespace HyperToken.Caching;

/// <summary>
/// A <see cref="HybridCache"/> that tells other nodes of changes, but not of loads. FusionCache's own adapter has one setting for both.
/// </summary>
internal sealed class ClusterHybridCache(IFusionCache cache) : HybridCache
{
    private readonly FusionHybridCache _adapter = new(cache);

    public override ValueTask<T> GetOrCreateAsync<TState, T>(
        string key,
        TState state,
        Func<TState, CancellationToken, ValueTask<T>> factory,
        HybridCacheEntryOptions? options = null,
        IEnumerable<string>? tags = null,
        CancellationToken cancellationToken = default)
    {
        // With a second level, a notification makes other nodes read the value from there, and causes no load.
        if (cache.HasDistributedCache || options?.Flags?.HasFlag(HybridCacheEntryFlags.DisableUnderlyingData) == true)
            return _adapter.GetOrCreateAsync(key, state, factory, options, tags, cancellationToken);

        return cache.GetOrSetAsync<T>(
            key, (_, stop) => factory(state, stop).AsTask(), entry => SetUpLoad(entry, options), tags, cancellationToken);
    }

    public override ValueTask SetAsync<T>(
        string key,
        T value,
        HybridCacheEntryOptions? options = null,
        IEnumerable<string>? tags = null,
        CancellationToken cancellationToken = default) => _adapter.SetAsync(key, value, options, tags, cancellationToken);

    public override ValueTask RemoveAsync(string key, CancellationToken cancellationToken = default) =>
        _adapter.RemoveAsync(key, cancellationToken);

    public override ValueTask RemoveByTagAsync(string tag, CancellationToken cancellationToken = default) =>
        _adapter.RemoveByTagAsync(tag, cancellationToken);

    private static void SetUpLoad(FusionCacheEntryOptions entry, HybridCacheEntryOptions? options)
    {
        entry.SkipBackplaneNotifications = true;
        if ((options?.LocalCacheExpiration ?? options?.Expiration) is { } lifetime)
        {
            entry.Duration = lifetime;
            entry.MemoryCacheDuration = lifetime;
        }

        var flags = options?.Flags ?? HybridCacheEntryFlags.None;
        entry.SkipMemoryCacheRead |= flags.HasFlag(HybridCacheEntryFlags.DisableLocalCacheRead);
        entry.SkipMemoryCacheWrite |= flags.HasFlag(HybridCacheEntryFlags.DisableLocalCacheWrite);
    }
}
