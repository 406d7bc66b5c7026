using System.Buffers;
using System.IO.Pipelines;
using HyperToken.Links.Channels;

namespace HyperToken.Node.Soak;

/// <summary>Connects the peers of this process. One link in twenty is slow and breaks within a minute, losing all data in flight.</summary>
internal static class PoorLinks
{
    private const int OneIn = 20;
    private const int DelayMillis = 100;
    private const int LongestLifeMillis = 60_000;

    /// <inheritdoc cref="PipeChannel.Pair"/>
    public static (PipeChannel AtNear, PipeChannel AtFar) Pair(string near, string far, int bytes)
    {
        if (Random.Shared.Next(OneIn) > 0)
            return PipeChannel.Pair(near, far, bytes);

        var (atNear, nearHalf) = PipeChannel.Pair(near, far, bytes);
        var (farHalf, atFar) = PipeChannel.Pair(near, far, bytes);
        _ = LiveAsync(nearHalf, farHalf);
        return (atNear, atFar);
    }

    private static async Task LiveAsync(PipeChannel near, PipeChannel far)
    {
        using var life = new CancellationTokenSource(Random.Shared.Next(LongestLifeMillis));
        await Task.WhenAll(CarryAsync(near.Input, far.Output, life), CarryAsync(far.Input, near.Output, life));
    }

    private static async Task CarryAsync(PipeReader from, PipeWriter to, CancellationTokenSource life)
    {
        try
        {
            for (var isOpen = true; isOpen;)
            {
                var read = await from.ReadAsync(life.Token);
                await Task.Delay(DelayMillis, life.Token);
                foreach (var part in read.Buffer)
                    to.Write(part.Span);

                from.AdvanceTo(read.Buffer.End);
                var flushed = await to.FlushAsync(life.Token);
                isOpen = !read.IsCompleted && !flushed.IsCompleted;
            }
        }
        catch (OperationCanceledException)
        {
            // The link is broken.
        }

        await life.CancelAsync();
        await from.CompleteAsync();
        await to.CompleteAsync();
    }
}
