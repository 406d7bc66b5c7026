using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using ZiggyCreatures.Caching.Fusion;

namespace HyperToken.Caching;

/// <summary>Connects the caches of an Akka cluster.</summary>
public static class HyperTokenCaching
{
    /// <summary>
    /// Sends the cache's invalidations to the caches of the same name on all nodes. A node that reconnects receives the invalidations that
    /// it missed. If any may be lost, the node logs the cause and drops its local entries.
    /// </summary>
    /// <param name="builder">The cache. Its services also need <c>AddAkka</c> and <c>AddHyperToken</c>, before or after this call.</param>
    public static IFusionCacheBuilder WithHyperTokenBackplane(this IFusionCacheBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddLogging().TryAddSingleton<CacheNode>();
        var setup = new Setup(builder);
        return builder
            .WithOptions(setup.WrapMemory)
            .WithBackplane(setup.CreateBackplane)
            .WithPostSetup((_, cache) => setup.Backplane?.Attach(cache));
    }

    /// <summary>
    /// Registers the cache as .NET's <see cref="HybridCache"/>, like <c>AsHybridCache</c>. Without a second-level cache, only changes
    /// invalidate the copies of other nodes, and loads do not.
    /// </summary>
    /// <param name="builder">A cache with <see cref="WithHyperTokenBackplane"/>. Leave its <c>SkipBackplaneNotifications</c> off.</param>
    public static IFusionCacheBuilder AsClusterHybridCache(this IFusionCacheBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddSingleton<HybridCache>(
            services => new ClusterHybridCache(services.GetRequiredService<IFusionCacheProvider>().GetCache(builder.CacheName)));

        // The advisor would recommend SkipBackplaneNotifications, with which changes leave other nodes stale.
        return builder.WithOptions(options => options.EnableBestPracticesAdvisor &= HasSecondLevel(builder));
    }

    private static bool HasSecondLevel(IFusionCacheBuilder builder) =>
        builder is not { UseRegisteredDistributedCache: false, DistributedCache: null, DistributedCacheFactory: null };

    /// <summary>The steps that run while FusionCache builds a cache, in their order.</summary>
    private sealed class Setup(IFusionCacheBuilder builder)
    {
        private FusionCacheOptions? _options;
        private DroppableMemory? _memory;

        public Backplane? Backplane { get; private set; }

        /// <summary>
        /// Makes the builder wrap the memory cache in a <see cref="DroppableMemory"/>. This runs only when the cache is built, because the
        /// application may choose its memory cache after adding the backplane.
        /// </summary>
        public void WrapMemory(FusionCacheOptions options)
        {
            var isWrapped = _options is not null;
            var resolveMemory = ChosenMemoryFactory();
            _options = options;
            if (isWrapped)
                return;

            builder.UseRegisteredMemoryCache = false;
            builder.MemoryCacheFactory = services =>
            {
                var shared = resolveMemory(services);

                // FusionCache throws its own exception when the factory returns null.
                if (shared is null && builder.ThrowIfMissingMemoryCache)
                    return null!;

                // The cache must not store entries before it can receive invalidations. The wait costs nothing, because
                // Backplane.Subscribe never blocks.
                _options.WaitForInitialBackplaneSubscribe = true;

                // FusionCache assumes that any supplied memory cache is shared, and would warn of colliding keys.
                if (shared is null && !HasSecondLevel(builder))
                    _options.MissingCacheKeyPrefixWarningLogLevel = LogLevel.None;

                return _memory = new DroppableMemory(shared ?? new MemoryCache(new MemoryCacheOptions()));
            };
        }

        public Backplane CreateBackplane(IServiceProvider services) => Backplane = new Backplane(
            services.GetRequiredService<CacheNode>(), _memory!, _options!, services.GetRequiredService<ILogger<Backplane>>());

        private Func<IServiceProvider, IMemoryCache?> ChosenMemoryFactory() => builder switch
        {
            { UseRegisteredMemoryCache: true, MemoryCacheServiceKey: { } key } => services => services.GetKeyedService<IMemoryCache>(key),
            { UseRegisteredMemoryCache: true } => services => services.GetService<IMemoryCache>(),
            { MemoryCacheFactory: { } create } => services => create(services),
            _ => _ => builder.MemoryCache,
        };
    }
}
