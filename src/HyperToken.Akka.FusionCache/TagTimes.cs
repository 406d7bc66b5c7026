using Microsoft.Extensions.Logging;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace HyperToken.Caching;

/// <summary>
/// Keeps the times of <c>RemoveByTag</c> and <c>Clear</c> right when invalidations are late or lost. FusionCache removes nothing at these
/// calls: it stores their time under a special key, and takes older entries for invalid when it reads them.
/// </summary>
internal sealed class TagTimes
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(5);
    private static readonly FusionCacheEntryOptions FromMemory = new() { SkipDistributedCacheRead = true, AllowStaleOnReadOnly = true };

    private static readonly FusionCacheEntryOptions FromSecondLevel = new()
    {
        SkipMemoryCacheRead = true,
        SkipMemoryCacheWrite = true,
        AllowStaleOnReadOnly = true,
        ReThrowDistributedCacheExceptions = true,
    };

    private readonly IFusionCache _cache;
    private readonly Func<BackplaneMessage, ValueTask> _apply;
    private readonly TimeProvider _clock;
    private readonly ILogger _log;
    private readonly string _keyPrefix;
    private readonly string _tagPrefix;
    private readonly string[] _clearKeys;
    private volatile bool _hasStopped;
    private int _wanted;

    public TagTimes(IFusionCache cache, FusionCacheOptions options, Func<BackplaneMessage, ValueTask> apply, TimeProvider clock, ILogger log)
    {
        var strings = options.InternalStrings;
        (_cache, _apply, _clock, _log) = (cache, apply, clock, log);
        (_keyPrefix, _tagPrefix) = (options.CacheKeyPrefix ?? "", options.CacheKeyPrefix + strings.TagCacheKeyPrefix);
        _clearKeys = options.DisableTagging
            ? []
            : [strings.TagCacheKeyPrefix + strings.ClearRemoveTag, strings.TagCacheKeyPrefix + strings.ClearExpireTag];

        // While the circuit breaker is open, a read finds nothing and does not fail.
        cache.Events.Distributed.CircuitBreakerChange += (_, change) =>
        {
            if (change.IsClosed)
                ReadClears();
        };
    }

    /// <summary>
    /// Whether the cache knows a later time for the message's tag. FusionCache would go back to the earlier one, and so revive the entries
    /// from between the two.
    /// </summary>
    public bool IsOutdated(BackplaneMessage message) =>
        message is { Action: BackplaneMessageAction.EntrySet, CacheKey: { } key }
        && key.StartsWith(_tagPrefix, StringComparison.Ordinal)
        && _cache.GetOrDefault(key[_keyPrefix.Length..], 0L, FromMemory) > message.Timestamp;

    /// <summary>
    /// Reads the times of the last <c>Clear</c> from the second level. FusionCache does that only once, so after a lost one it would
    /// fill its memory with the cleared entries again.
    /// </summary>
    public void ReadClears()
    {
        if (_cache.HasDistributedCache && Interlocked.Increment(ref _wanted) == 1)
            _ = Task.Run(ReadWhileWantedAsync);
    }

    public void Stop() => _hasStopped = true;

    private async Task ReadWhileWantedAsync()
    {
        for (var wanted = Volatile.Read(ref _wanted); wanted > 0 && !_hasStopped;)
        {
            try
            {
                foreach (var key in _clearKeys)
                {
                    var time = await _cache.GetOrDefaultAsync(key, 0L, FromSecondLevel).ConfigureAwait(false);
                    var clear = BackplaneMessage.CreateForEntrySet(nameof(HyperToken), _keyPrefix + key, time);
                    if (time > 0 && !IsOutdated(clear))
                        await _apply(clear).ConfigureAwait(false);
                }

                wanted = Interlocked.Add(ref _wanted, -wanted);
            }
            catch (Exception failure) when (!_hasStopped)
            {
                _log.LogWarning(failure, "Cache {Cache} cannot read from its second level whether it was cleared", _cache.CacheName);
                await Task.Delay(RetryAfter, _clock).ConfigureAwait(false);
            }
        }
    }
}
