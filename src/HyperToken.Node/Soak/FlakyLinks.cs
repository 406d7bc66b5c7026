using System.Buffers;
using System.IO.Pipelines;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Node.Soak;

/// <summary>Connects the peers of this process. One link in twenty is slow and breaks within a minute, losing all data in flight.</summary>
internal static class FlakyLinks
{
    private const int FlakyOneIn = 20;
    private const int DelayMillis = 100;
    private const int MaxLifetimeMillis = 60_000;

    /// <inheritdoc cref="PipeByteStream.CreatePair"/>
    public static (PipeByteStream AtNear, PipeByteStream AtFar) CreatePair(string near, string far, int bufferBytes)
    {
        if (Random.Shared.Next(FlakyOneIn) > 0)
            return PipeByteStream.CreatePair(near, far, bufferBytes);

        var (atNear, nearHalf) = PipeByteStream.CreatePair(near, far, bufferBytes);
        var (farHalf, atFar) = PipeByteStream.CreatePair(near, far, bufferBytes);
        _ = RunUntilBrokenAsync(nearHalf, farHalf);
        return (atNear, atFar);
    }

    private static async Task RunUntilBrokenAsync(PipeByteStream near, PipeByteStream far)
    {
        using var lifetime = new CancellationTokenSource(Random.Shared.Next(MaxLifetimeMillis));
        await Task.WhenAll(CopyWithDelayAsync(near.Input, far.Output, lifetime), CopyWithDelayAsync(far.Input, near.Output, lifetime));
    }

    private static async Task CopyWithDelayAsync(PipeReader from, PipeWriter to, CancellationTokenSource lifetime)
    {
        try
        {
            for (var isOpen = true; isOpen;)
            {
                var read = await from.ReadAsync(lifetime.Token);
                await Task.Delay(DelayMillis, lifetime.Token);
                foreach (var part in read.Buffer)
                    to.Write(part.Span);

                from.AdvanceTo(read.Buffer.End);
                var flushed = await to.FlushAsync(lifetime.Token);
                isOpen = !read.IsCompleted && !flushed.IsCompleted;
            }
        }
        catch (OperationCanceledException)
        {
            // The link is broken.
        }

        await lifetime.CancelAsync();
        await from.CompleteAsync();
        await to.CompleteAsync();
    }
}
