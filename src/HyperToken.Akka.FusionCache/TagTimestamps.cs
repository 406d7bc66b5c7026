using Microsoft.Extensions.Logging;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace HyperToken.Caching;

/// <summary>
/// Keeps <c>RemoveByTag</c> and <c>Clear</c> in force when invalidations are late or lost. FusionCache removes nothing at these calls:
/// it stores their time under a special key, and treats older entries as invalid when it reads them.
/// </summary>
internal sealed class TagTimestamps
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);
    private static readonly FusionCacheEntryOptions FromMemory = new() { SkipDistributedCacheRead = true, AllowStaleOnReadOnly = true };
    private static readonly FusionCacheEntryOptions FromAnyLevel = new() { SkipMemoryCacheWrite = true, AllowStaleOnReadOnly = true };

    private static readonly FusionCacheEntryOptions FromSecondLevel = new()
    {
        SkipMemoryCacheRead = true,
        SkipMemoryCacheWrite = true,
        AllowStaleOnReadOnly = true,
        ReThrowDistributedCacheExceptions = true,
    };

    private readonly Lock _lock = new();
    private readonly IFusionCache _cache;
    private readonly DroppableMemory _memory;
    private readonly Func<BackplaneMessage, ValueTask> _apply;
    private readonly TimeProvider _clock;
    private readonly ILogger _log;
    private readonly string _keyPrefix;
    private readonly string _tagPrefix;
    private readonly string _removeAllKey;
    private readonly string _expireAllKey;
    private volatile bool _hasStopped;
    private long _removedAllAt;
    private int _pendingReloads;

    public TagTimestamps(
        IFusionCache cache,
        FusionCacheOptions options,
        DroppableMemory memory,
        Func<BackplaneMessage, ValueTask> apply,
        TimeProvider clock,
        ILogger log)
    {
        var strings = options.InternalStrings;
        _cache = cache;
        _memory = memory;
        _apply = apply;
        _clock = clock;
        _log = log;
        _keyPrefix = options.CacheKeyPrefix ?? "";
        _tagPrefix = options.CacheKeyPrefix + strings.TagCacheKeyPrefix;
        _removeAllKey = _tagPrefix + strings.ClearRemoveTag;
        _expireAllKey = _tagPrefix + strings.ClearExpireTag;

        // While the circuit breaker is open, a read finds nothing and does not fail. So read again when it closes.
        cache.Events.Distributed.CircuitBreakerChange += (_, change) =>
        {
            if (change.IsClosed && memory.HasDropped)
                ReloadClearTimestamps();
        };
    }

    /// <summary>
    /// Records the timestamp if the message stems from <c>Clear(allowFailSafe: false)</c>, which removes entries instead of expiring them.
    /// Returns true if it is the newest such message so far.
    /// </summary>
    public bool RecordClear(BackplaneMessage message)
    {
        if (message.Action != BackplaneMessageAction.EntrySet || message.CacheKey != _removeAllKey)
            return false;

        lock (_lock)
        {
            var isNew = message.Timestamp > _removedAllAt;
            _removedAllAt = Math.Max(_removedAllAt, message.Timestamp);
            return isNew;
        }
    }

    /// <summary>Hands an invalidation to the cache, corrected where it would undo a later one.</summary>
    public async ValueTask ApplyAsync(BackplaneMessage message)
    {
        var source = message.SourceId;
        var key = message.CacheKey ?? "";
        var time = message.Timestamp;
        if (message.Action == BackplaneMessageAction.EntrySet && key.StartsWith(_tagPrefix, StringComparison.Ordinal))
        {
            // Expiring an entry renews its timestamp. An entry that was expired while the Clear was in flight thus looks newer than the
            // Clear, and FusionCache could still serve it as a fail-safe value. So drop all entries.
            var isNewestClear = RecordClear(message);
            if (isNewestClear)
                _memory.Drop();

            // FusionCache would overwrite a newer timestamp with an older one, which revives the entries created in between.
            // After a drop, only the second level may still have the newer timestamp.
            var known = await ReadTimestampAsync(key, _memory.HasDropped ? FromAnyLevel : FromMemory).ConfigureAwait(false);
            message = new BackplaneMessage(Math.Max(time, known)) { SourceId = source, CacheKey = key, Action = message.Action };
        }
        else if (time <= Volatile.Read(ref _removedAllAt))
        {
            // An invalidation from before a Clear must remove its entry, because expiring it would renew its timestamp.
            message = new BackplaneMessage(time) { SourceId = source, CacheKey = key, Action = BackplaneMessageAction.EntryRemove };
        }

        await _apply(message).ConfigureAwait(false);
    }

    /// <summary>
    /// Reads the timestamps of the last <c>Clear</c> from the second-level cache. FusionCache reads them only once, so after a missed
    /// <c>Clear</c> it would load the cleared entries into memory again.
    /// </summary>
    public void ReloadClearTimestamps()
    {
        if (_cache.HasDistributedCache && Interlocked.Increment(ref _pendingReloads) == 1)
            _ = Task.Run(ReloadWhilePendingAsync);
    }

    public void Stop() => _hasStopped = true;

    private ValueTask<long> ReadTimestampAsync(string key, FusionCacheEntryOptions from) =>
        _cache.GetOrDefaultAsync(key[_keyPrefix.Length..], 0L, from);

    private async Task ReloadWhilePendingAsync()
    {
        for (var pendingReloads = Volatile.Read(ref _pendingReloads); pendingReloads > 0 && !_hasStopped;)
        {
            try
            {
                foreach (var key in (string[])[_removeAllKey, _expireAllKey])
                {
                    if (await ReadTimestampAsync(key, FromSecondLevel).ConfigureAwait(false) is > 0 and var time)
                        await ApplyAsync(BackplaneMessage.CreateForEntrySet(nameof(HyperToken), key, time)).ConfigureAwait(false);
                }

                pendingReloads = Interlocked.Add(ref _pendingReloads, -pendingReloads);
            }
            catch (Exception failure) when (!_hasStopped)
            {
                _log.LogWarning(failure, "Cache {Cache} cannot read from its second level whether it was cleared", _cache.CacheName);
                await Task.Delay(RetryDelay, _clock).ConfigureAwait(false);
            }
        }
    }
}
