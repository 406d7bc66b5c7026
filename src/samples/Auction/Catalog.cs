using ZiggyCreatures.Caching.Fusion;

namespace Auction;

/// <summary>Keeps the list of lots in this node's cache.</summary>
internal sealed class Catalog(IFusionCache cache, Database database)
{
    private const string Key = "lots";

    /// <summary>Caches the list without notifying other nodes: loading this node's copy must not invalidate theirs.</summary>
    private static readonly FusionCacheEntryOptions OwnCopy = new(TimeSpan.FromHours(1)) { SkipBackplaneNotifications = true };

    public ValueTask<Listing> ReadAsync() => cache.GetOrSetAsync(Key, _ => Task.FromResult(database.List()), OwnCopy);

    /// <summary>Removes the list from the caches of all nodes.</summary>
    public ValueTask InvalidateAsync() => cache.RemoveAsync(Key);
}
