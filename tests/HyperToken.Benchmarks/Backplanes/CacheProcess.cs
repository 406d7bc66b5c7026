using System.Collections.Concurrent;
using HyperToken.Benchmarks.Publishing;
using HyperToken.Caching;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ZiggyCreatures.Caching.Fusion;

namespace HyperToken.Benchmarks.Backplanes;

/// <summary>A host with one cache and no second-level cache. Its messages are cache invalidations.</summary>
internal sealed class CacheProcess(string[] args) : BackplaneProcess(args)
{
    private static readonly FusionCacheEntryOptions OwnCopy = new(TimeSpan.FromHours(1)) { SkipBackplaneNotifications = true };

    private readonly ConcurrentDictionary<string, bool> _removedInCut = new();
    private IFusionCache _cache = null!;
    private long _sent;

    private IEnumerable<string> RemovedByOthers => Others.SelectMany(other => KeysOf(other));

    protected override async Task<IHost> StartAsync(string? redis, Action<IServiceCollection> addNode)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        var cache = builder.Services.AddFusionCache().WithMemoryCache(new WatchedMemory(OnRemoved));
        if (redis is null)
            addNode(cache.WithHyperTokenBackplane().Services);
        else
            cache.WithStackExchangeRedisBackplane(options => options.ConfigurationOptions = RedisServer.ClientOptions(redis));

        var host = builder.Build();
        await host.StartAsync();
        _cache = host.Services.GetRequiredService<IFusionCache>();
        return host;
    }

    /// <summary>The key carries the publisher, and the stamp that an <see cref="Inbox"/> expects.</summary>
    protected override ValueTask SendAsync(object message) => _cache.RemoveAsync(
        FormattableString.Invariant($"{Node}:{Interlocked.Increment(ref _sent)}:{BitConverter.ToInt64((byte[])message)}"));

    protected override async Task BeforeCutAsync()
    {
        foreach (var key in RemovedByOthers.Concat(KeysOf("none")))
            await _cache.SetAsync(key, 1, OwnCopy);
    }

    protected override Task SendInCutAsync(int number) => _cache.RemoveAsync(KeyOf(Node, number)).AsTask();

    protected override int[] CountAfterCut() =>
    [
        RemovedByOthers.Count(key => !_removedInCut.ContainsKey(key)),
        RemovedByOthers.Count(key => _cache.TryGet<int>(key).HasValue),
        KeysOf("none").Count(key => !_cache.TryGet<int>(key).HasValue),
    ];

    private static string KeyOf(object remover, int number) => $"cut:{remover}:{number}";

    private static IEnumerable<string> KeysOf(object remover) => Enumerable.Range(0, CutMessages).Select(number => KeyOf(remover, number));

    private void OnRemoved(string key)
    {
        if (key.StartsWith("cut:", StringComparison.Ordinal))
            _removedInCut[key] = true;
        else if (key[0] - '0' is var publisher && publisher != Node)
            Inboxes[publisher].OnReceived(Inbox.Stamped(sizeof(long), Number(key.AsSpan(key.LastIndexOf(':') + 1))));
    }
}
