using Microsoft.Extensions.Caching.Memory;

namespace HyperToken.Benchmarks.Backplanes;

/// <summary>A first-level cache that reports removals. FusionCache's own events would start a task for each removal.</summary>
internal sealed class WatchedMemory(Action<string> removed) : IMemoryCache
{
    private readonly MemoryCache _entries = new(new MemoryCacheOptions());

    public ICacheEntry CreateEntry(object key) => _entries.CreateEntry(key);

    public bool TryGetValue(object key, out object? value) => _entries.TryGetValue(key, out value);

    public void Remove(object key)
    {
        _entries.Remove(key);
        removed((string)key);
    }

    public void Dispose() => _entries.Dispose();
}
