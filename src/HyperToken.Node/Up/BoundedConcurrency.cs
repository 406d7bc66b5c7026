namespace HyperToken.Node.Up;

/// <summary>Maps items asynchronously, with limited concurrency.</summary>
internal static class BoundedConcurrency
{
    /// <summary>The results, in the order of the items.</summary>
    public static async Task<TResult[]> SelectAsync<TItem, TResult>(
        this IReadOnlyList<TItem> items, int maxConcurrency, Func<TItem, Task<TResult>> select, CancellationToken stop)
    {
        var results = new TResult[items.Count];
        var options = new ParallelOptions { MaxDegreeOfParallelism = maxConcurrency, CancellationToken = stop };
        await Parallel.ForEachAsync(
            Enumerable.Range(0, items.Count), options, async (i, _) => results[i] = await select(items[i]));
        return results;
    }
}
