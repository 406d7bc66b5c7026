using Microsoft.Extensions.Caching.Hybrid;

namespace Auction;

/// <summary>Keeps the list of lots in this node's cache.</summary>
internal sealed class Catalog(HybridCache cache, Database database)
{
    private const string Key = "lots";

    private static readonly HybridCacheEntryOptions ForAnHour = new() { Expiration = TimeSpan.FromHours(1) };

    public ValueTask<Listing> ReadAsync() => cache.GetOrCreateAsync(Key, _ => ValueTask.FromResult(database.List()), ForAnHour);

    /// <summary>Removes the list from the caches of all nodes.</summary>
    public ValueTask InvalidateAsync() => cache.RemoveAsync(Key);
}
