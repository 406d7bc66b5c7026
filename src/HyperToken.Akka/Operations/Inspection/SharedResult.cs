using System.Diagnostics;

namespace HyperToken.Operations;

/// <summary>Runs a request to the whole network for one caller at a time, and gives its result to all who ask within a second.</summary>
internal sealed class SharedResult<T>(Func<Task<T>> request)
{
    private readonly TimeSpan _lifetime = TimeSpan.FromSeconds(1);
    private readonly SemaphoreSlim _lock = new(1);
    private (T Result, long At)? _latest;

    public async Task<T> GetAsync(CancellationToken stop)
    {
        await _lock.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            if (_latest is not { } latest || Stopwatch.GetElapsedTime(latest.At) > _lifetime)
                _latest = latest = (await request().ConfigureAwait(false), Stopwatch.GetTimestamp());

            return latest.Result;
        }
        finally
        {
            _lock.Release();
        }
    }
}
