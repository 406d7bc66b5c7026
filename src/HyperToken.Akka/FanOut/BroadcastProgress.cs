using System.Threading.Channels;
using Akka.Event;

namespace HyperToken.Peers;

/// <summary>How much of a broadcast other peers have received from its origin. They spread it to all others.</summary>
/// <param name="Bytes">How many bytes they have received.</param>
/// <param name="Length">How many bytes the message has.</param>
public sealed record BroadcastProgress(int Bytes, int Length);

/// <summary>
/// Reports a broadcast's progress to the application, outside the peer's actor. A slow application skips reports, but never the last.
/// </summary>
internal sealed class ProgressReporter(IProgress<BroadcastProgress> progress, ILoggingAdapter log)
{
    private readonly Channel<BroadcastProgress> _latest = Channel.CreateBounded<BroadcastProgress>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest, SingleReader = true });

    /// <summary>Replaces the pending report. Any thread may call it.</summary>
    public void Update(BroadcastProgress latest)
    {
        _latest.Writer.TryWrite(latest);
        if (latest.Bytes == latest.Length)
            _latest.Writer.TryComplete();
    }

    /// <summary>Ends the reports early. Any thread may call it.</summary>
    public void Fail(Exception reason) => _latest.Writer.TryComplete(reason);

    /// <summary>Reports until others have received everything.</summary>
    /// <exception cref="PeerUnavailableException">The peer has stopped or crashed during the transfer.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        await foreach (var latest in _latest.Reader.ReadAllAsync(stop).ConfigureAwait(false))
        {
            try
            {
                progress.Report(latest);
            }
            catch (Exception e)
            {
                log.Error(e, "The progress callback of a broadcast failed");
            }
        }
    }
}
