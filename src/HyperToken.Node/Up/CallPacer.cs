using System.Diagnostics;

namespace HyperToken.Node.Up;

/// <summary>Spaces calls evenly at a fixed rate. A call that is behind schedule does not wait.</summary>
internal sealed class CallPacer(double perSecond)
{
    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(1);
    private readonly long _start = Stopwatch.GetTimestamp();
    private long _calls;

    /// <summary>Waits until the next call is due.</summary>
    public async ValueTask NextAsync(CancellationToken stop)
    {
        var wait = TimeSpan.FromSeconds(_calls++ / perSecond) - Stopwatch.GetElapsedTime(_start);
        if (wait >= MinDelay)
            await Task.Delay(wait, stop);
        else
            stop.ThrowIfCancellationRequested();
    }
}
