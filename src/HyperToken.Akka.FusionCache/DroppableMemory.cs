using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Primitives;

namespace HyperToken.Caching;

/// <summary>
/// The first-level (memory) cache of one FusionCache. All its entries can be dropped in one step, even if the memory cache is shared.
/// </summary>
/// <remarks>
/// FusionCache's own <c>Clear</c> cannot do that, whatever its options: it notes a time, and each later read of an older entry removes
/// that entry from the second level and from all other nodes too.
/// </remarks>
internal sealed class DroppableMemory(IMemoryCache memory) : IMemoryCache
{
    private Generation _generation = new();
    private volatile bool _hasDropped;

    public bool HasDropped => _hasDropped;

    public void Drop()
    {
        _hasDropped = true;
        Interlocked.Exchange(ref _generation, new Generation()).End();
    }

    public ICacheEntry CreateEntry(object key) => memory.CreateEntry(key).AddExpirationToken(Volatile.Read(ref _generation));

    public bool TryGetValue(object key, out object? value) => memory.TryGetValue(key, out value);

    public void Remove(object key) => memory.Remove(key);

    /// <summary>Does nothing: the memory cache either belongs to the application or holds only managed objects.</summary>
    public void Dispose()
    {
    }

    /// <summary>
    /// The expiration token of all entries created between two drops. The memory cache polls it at each read, so a drop takes no time and
    /// no entry registers a callback.
    /// </summary>
    private sealed class Generation : IChangeToken
    {
        private volatile bool _hasEnded;

        public bool HasChanged => _hasEnded;

        public bool ActiveChangeCallbacks => false;

        public void End() => _hasEnded = true;

        public IDisposable RegisterChangeCallback(Action<object?> callback, object? state) => default(CancellationTokenRegistration);
    }
}
