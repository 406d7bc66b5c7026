using System.Text;
using Akka.Actor;
using HyperToken.Node.Reporting;
using HyperToken.Node.Streams;
using HyperToken.Node.Up.Input;
using HyperToken.Storage;

namespace HyperToken.Node.Peer;

/// <summary>Broadcasts the lines of standard input.</summary>
internal sealed class LineSender(HyperTokenPeer peer, EventWriter output)
{
    public const string MessageType = "line";

    /// <summary>
    /// The maximum number of short lines broadcast concurrently. Concurrency lets lines that are read together share a pack.
    /// </summary>
    private const int MaxInFlight = 64;
    private const int MaxShortLineLength = 1 << 10;

    /// <summary>How long a stopping peer keeps broadcasting lines that were already written to the pipe.</summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(3);

    private readonly Queue<Task> _inFlight = [];

    /// <summary>Runs until the input ends or the program stops.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var drainDeadline = CancellationTokenSource.CreateLinkedTokenSource(peer.Stopped);
        var leaveWait = peer.Settings.Publish.LeaveWait;
        await using var stopping = stop.Register(() => drainDeadline.CancelAfter(leaveWait > DrainTimeout ? leaveWait : DrainTimeout));

        // The writer of a pipe considers its lines sent, so read to the end even after a stop: InputPipe then ends the input itself.
        var pipe = InputPipe.Open(stop);
        var lines = new LineReader(pipe ?? StandardStreams.OpenInput(), peer.Extension.Settings.Peer.Broadcast.MaxPayloadBytes);
        var unsent = 0;
        while (await lines.ReadAsync(ReportError, pipe is null ? stop : CancellationToken.None) is { } line)
        {
            if (drainDeadline.IsCancellationRequested)
                unsent++;
            else
                await BeginBroadcastAsync(line);
        }

        await Task.WhenAll(_inFlight);
        if (unsent > 0)
            ReportError($"{NumberFormatter.Count(unsent, "line")} at the end of the input could not be broadcast before the peer stopped.");
    }

    private async Task BeginBroadcastAsync(string line)
    {
        _inFlight.Enqueue(BroadcastAsync(line));
        var limit = line.Length > MaxShortLineLength ? 1 : Math.Clamp(peer.Settings.Publish.MaxWaiting, 1, MaxInFlight);
        while (_inFlight.Count >= limit)
            await _inFlight.Dequeue();
    }

    private async Task BroadcastAsync(string line)
    {
        try
        {
            await peer.BroadcastAsync(MessageType, Encoding.UTF8.GetBytes(line));
        }
        catch (Exception refused)
            when (refused is PeerBusyException or ArgumentException or PeerUnavailableException or AskTimeoutException or LogFileException)
        {
            ReportError(refused.Message);
        }
    }

    private void ReportError(string error) => output.Report(new ErrorEvent(error));
}
