using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Options;

namespace HyperToken.Caching.Tests;

/// <summary>A distributed cache in memory, whose asynchronous reads a test can delay or fail.</summary>
internal sealed class SecondLevel() : MemoryDistributedCache(Options.Create(new MemoryDistributedCacheOptions())), IDistributedCache
{
    public Func<string, Task> BeforeRead { get; set; } = _ => Task.CompletedTask;

    async Task<byte[]?> IDistributedCache.GetAsync(string key, CancellationToken token)
    {
        await BeforeRead(key);
        return await GetAsync(key, token);
    }
}
