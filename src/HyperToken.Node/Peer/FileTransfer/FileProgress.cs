using System.Diagnostics;
using HyperToken.Node.Reporting;
using HyperToken.Peers;

namespace HyperToken.Node.Peer.FileTransfer;

/// <summary>
/// Reports the progress of an outgoing file: about every 10 % as JSON, every five seconds as text, and always at the end.
/// </summary>
internal sealed class FileProgress(string name, EventWriter output) : IProgress<BroadcastProgress>
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    private long _reportedAt = Stopwatch.GetTimestamp();
    private int _reportedBytes;

    public void Report(BroadcastProgress value)
    {
        var isDue = output.IsJson ? value.Bytes - _reportedBytes >= value.Length / 10 : Stopwatch.GetElapsedTime(_reportedAt) >= Interval;
        if (!isDue && value.Bytes < value.Length)
            return;

        _reportedAt = Stopwatch.GetTimestamp();
        _reportedBytes = value.Bytes;
        output.Report(new FileProgressEvent(name, value.Bytes, value.Length));
    }
}
