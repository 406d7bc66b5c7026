using HyperToken.Common;
using Microsoft.Extensions.Logging;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace HyperToken.Caching;

/// <summary>Publishes and applies the invalidations of one cache, through the shared <see cref="CacheNode"/>.</summary>
internal sealed class Backplane(CacheNode node, DroppableMemory memory, FusionCacheOptions options, ILogger log) : IFusionCacheBackplane
{
    /// <summary>One outage can cause several drops, each with a cause of its own.</summary>
    public const int WarningBurst = 10;

    /// <summary>The maximum number of invalidations that wait for the second-level cache concurrently.</summary>
    private const int MaxApplying = 256;

    private static readonly TimeSpan ApplyTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, Task> _applying = [];
    private readonly WarningLimit _warnings = new(node.Clock, WarningBurst);
    private long _drops;
    private volatile BackplaneSubscriptionOptions? _subscription;
    private volatile TagTimestamps? _tags;

    public string? Channel => _subscription?.ChannelName;

    public void Attach(IFusionCache cache) => _tags = new TagTimestamps(cache, options, memory, PassToCache, node.Clock, log);

    public void Subscribe(BackplaneSubscriptionOptions subscription)
    {
        ArgumentException.ThrowIfNullOrEmpty(subscription.ChannelName);
        _subscription = subscription;
        node.Add(this);
        subscription.ConnectHandler?.Invoke(new BackplaneConnectionInfo(isReconnection: false));
    }

    public void Unsubscribe()
    {
        node.Remove(this);
        _subscription = null;
        _tags?.Stop();
    }

    public void Publish(BackplaneMessage message, FusionCacheEntryOptions options, CancellationToken token = default)
    {
        _tags?.RecordClear(message);
        node.Outbox.Add(Batch.RecordOf(Channel ?? throw new InvalidOperationException("The cache has no backplane any more."), message));
    }

    public ValueTask SubscribeAsync(BackplaneSubscriptionOptions subscription)
    {
        Subscribe(subscription);
        return ValueTask.CompletedTask;
    }

    public ValueTask UnsubscribeAsync()
    {
        Unsubscribe();
        return ValueTask.CompletedTask;
    }

    public ValueTask PublishAsync(BackplaneMessage message, FusionCacheEntryOptions options, CancellationToken token = default)
    {
        Publish(message, options, token);
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// Starts applying an invalidation. Calls must not overlap. FusionCache may have to read the second-level cache, so different keys are
    /// applied concurrently.
    /// </summary>
    public async ValueTask ReceiveAsync(BackplaneMessage message)
    {
        if (message.SourceId == _subscription?.CacheInstanceId)
            return;

        var key = message.CacheKey ?? "";
        if (_applying.Remove(key, out var earlier))
            await earlier.ConfigureAwait(false);

        if (_applying.Count == MaxApplying)
        {
            await Task.WhenAll(_applying.Values).ConfigureAwait(false);
            _applying.Clear();
        }

        if (ApplyAsync(message) is { IsCompleted: false } applying)
            _applying[key] = applying;
    }

    /// <summary>Drops the entries in memory. The second-level cache and the other nodes are untouched.</summary>
    public void DropLocalEntries(string cause, Exception? failure)
    {
        memory.Drop();
        _tags?.ReloadClearTimestamps();
        CacheMetrics.Drops.Add(1, new KeyValuePair<string, object?>("cache", options.CacheName));
        var count = Interlocked.Increment(ref _drops);
        if (_warnings.TryAcquire(nameof(DropLocalEntries)))
        {
            log.LogWarning(
                failure, "Cache {Cache} has dropped its local entries, because {Cause} (drop {Count})", options.CacheName, cause, count);
        }
    }

    private async Task ApplyAsync(BackplaneMessage message)
    {
        try
        {
            await (_tags?.ApplyAsync(message) ?? PassToCache(message)).AsTask().WaitAsync(ApplyTimeout, node.Clock).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            // A cache that was disposed meanwhile throws, and has no entries.
            if (_subscription is not null)
                DropLocalEntries("it could not apply an invalidation", failure);
        }
    }

    private ValueTask PassToCache(BackplaneMessage message) => _subscription?.IncomingMessageHandlerAsync?.Invoke(message) ?? default;
}
