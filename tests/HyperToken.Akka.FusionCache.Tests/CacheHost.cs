using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using Akka.Remote.Transport;
using HyperToken.Clustering;
using HyperToken.Topics;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using ZiggyCreatures.Caching.Fusion;

namespace HyperToken.Caching.Tests;

/// <summary>A host with a node and a cache. The backplane's clock stands still until a test advances it.</summary>
internal sealed class CacheHost : IAsyncDisposable, ILoggerProvider, ILogger
{
    private static readonly FusionCacheEntryOptions MemoryOnly =
        new(TimeSpan.FromHours(1)) { SkipBackplaneNotifications = true, SkipDistributedCacheRead = true, SkipDistributedCacheWrite = true };

    private readonly IHost _host;

    public CacheHost(Action<IFusionCacheBuilder>? configure = null, IDistributedCache? secondLevel = null, string config = "")
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Logging.AddProvider(this);
        builder.Services.AddSingleton<TimeProvider>(Clock);
        builder.Services.AddAkka("shop", akka => akka.AddHocon($"{TestNode.Config}\n{config}", HoconAddMode.Prepend)).AddHyperToken();
        var cache = builder.Services.AddFusionCache().WithHyperTokenBackplane()
            .WithDefaultEntryOptions(entry => (entry.Duration, entry.AllowBackgroundBackplaneOperations) = (TimeSpan.FromHours(1), false));
        if (secondLevel is not null)
            cache.WithSystemTextJsonSerializer().WithDistributedCache(secondLevel);

        configure?.Invoke(cache);
        _host = builder.Build();
    }

    public FakeTimeProvider Clock { get; } = new();

    /// <summary>The backplane's warnings and errors.</summary>
    public ConcurrentQueue<string> Warnings { get; } = new();

    public IServiceProvider Services => _host.Services;

    public IFusionCache Cache => Services.GetRequiredService<IFusionCache>();

    public ITopics Topics => Services.GetRequiredService<ITopics>();

    public ActorSystem System => Services.GetRequiredService<ActorSystem>();

    public Cluster Cluster => Cluster.Get(System);

    public Task StartAsync() => Task.Run(() => _host.StartAsync()).WaitAsync(Poll.Timeout);

    /// <summary>Starts the host and waits for the subscription. Its node forms a cluster or joins the cluster of another host.</summary>
    public async Task<CacheHost> JoinAsync(CacheHost? seed = null)
    {
        _ = Cache;
        await StartAsync();
        await Cluster.JoinAsync((seed ?? this).Cluster.SelfAddress).WaitAsync(Poll.Timeout);
        await Services.GetRequiredService<CacheNode>().Subscribed.WaitAsync(Poll.Timeout);
        return this;
    }

    /// <summary>Stores an entry of which no other cache and no second level learns.</summary>
    public void Keep(string key, params string[] tags) => Cache.Set(key, "old", MemoryOnly, tags);

    public bool Has(string key) => Cache.TryGet<string>(key, MemoryOnly).HasValue;

    public Task UntilGoneAsync(string key) => Poll.UntilAsync(() => !Has(key), $"'{key}' is gone");

    public Task UntilWarnedAsync(string text) =>
        Poll.UntilAsync(() => Warnings.Any(each => each.Contains(text, StringComparison.Ordinal)), $"the log says '{text}'");

    /// <summary>Waits until this node has applied all that another has published so far.</summary>
    public Task UntilCaughtUpWithAsync(CacheHost other)
    {
        Keep("marker");
        other.Cache.Remove("marker");
        return UntilGoneAsync("marker");
    }

    public Task ThrottleAsync(CacheHost other, ThrottleMode mode) => TestNode.ThrottleAsync(System, other.System, mode);

    public Task StopAsync() => _host.StopAsync();

    public async ValueTask DisposeAsync()
    {
        await TestNode.KillAsync(System);
        _host.Dispose();
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) =>
        categoryName == typeof(Backplane).FullName ? this : Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance;

    void ILogger.Log<T>(LogLevel logLevel, EventId eventId, T state, Exception? exception, Func<T, Exception?, string> formatter) =>
        Warnings.Enqueue($"{formatter(state, exception)} {exception?.Message}");

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    IDisposable? ILogger.BeginScope<T>(T state) => null;

    void IDisposable.Dispose()
    {
    }
}
