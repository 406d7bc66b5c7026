using System.Diagnostics;
using System.Text;
using Akka.Actor;
using HyperToken.Node.Reporting;
using HyperToken.Node.Up.Events;
using HyperToken.Peers;

namespace HyperToken.Node.Up.Broadcasts;

/// <summary>Broadcasts lines, at most 16 at a time, and reports each when it has reached all peers or timed out. Not thread-safe.</summary>
internal sealed class BroadcastWindow : IDisposable
{
    /// <summary>The maximum number of broadcasts in flight.</summary>
    public const int Size = 16;

    /// <summary>After this time a broadcast is reported even if it has not reached all peers.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(10);

    private const string MessageType = "line";
    private static readonly TimeSpan StillFor = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(50);
    private readonly SemaphoreSlim _places = new(Size);
    private readonly HashSet<Task> _underWay = [];
    private readonly BroadcastTracker _tracker;
    private readonly BroadcastTotals _totals;
    private readonly Action<ProgramEvent> _report;

    public BroadcastWindow(BroadcastTracker tracker, BroadcastTotals totals, Action<ProgramEvent> report)
    {
        _tracker = tracker;
        _totals = totals;
        _report = report;
    }

    /// <summary>Waits for a free slot, then broadcasts a line.</summary>
    /// <param name="from">The peer that publishes it.</param>
    /// <param name="line">The text to broadcast.</param>
    /// <param name="live">The peers that should receive it, and the publisher, by index.</param>
    /// <param name="stop">Cancels the wait for a slot.</param>
    public async Task PublishAsync(UpPeer from, string line, IReadOnlyList<UpPeer> live, CancellationToken stop)
    {
        await _places.WaitAsync(stop);
        _underWay.RemoveWhere(done => done.IsCompletedSuccessfully);
        _totals.Started();
        _tracker.Begins(from.Index);
        _underWay.Add(FollowAsync(from, line, live));
    }

    /// <summary>Waits until all broadcasts have been reported.</summary>
    public async Task DrainAsync()
    {
        await Task.WhenAll(_underWay);
        _underWay.Clear();
    }

    public void Dispose() => _places.Dispose();

    private async Task FollowAsync(UpPeer from, string line, IReadOnlyList<UpPeer> live)
    {
        try
        {
            _report(await PublishAndWaitAsync(from, line, live, _tracker.KilledCount));
        }
        finally
        {
            _tracker.Ends(from.Index);
            _places.Release();
        }
    }

    private async Task<ProgramEvent> PublishAndWaitAsync(UpPeer from, string line, IReadOnlyList<UpPeer> live, int killedBefore)
    {
        TrackedBroadcast? broadcast = null;
        try
        {
            var payload = Encoding.UTF8.GetBytes(line);
            var since = Stopwatch.GetTimestamp();
            var receipt = await PublishWhenItMayAsync(from, payload);
            broadcast = _tracker.Published(receipt.Id, since, from.Index, live, killedBefore);
            await CompletionOf(broadcast, since);
            _tracker.Reported(broadcast);
            return BroadcastEvent.Of(receipt.Id, from, line, payload.Length, broadcast);
        }
        catch (Exception refused) when (refused is ArgumentException or AskTimeoutException or PeerUnavailableException)
        {
            return new ErrorEvent($"a line of {line.Length} characters was not broadcast: {refused.Message}");
        }
        finally
        {
            _totals.Ended(broadcast);
        }
    }

    /// <summary>Retries while the peer is busy, so that back-pressure never drops a line.</summary>
    private static async Task<BroadcastReceipt> PublishWhenItMayAsync(UpPeer from, byte[] payload)
    {
        while (true)
        {
            try
            {
                return await from.Peer.BroadcastAsync(MessageType, payload);
            }
            catch (PeerBusyException)
            {
                await Task.Delay(BusyPause);
            }
        }
    }

    /// <summary>
    /// Waits until every peer has the broadcast and all its frames have arrived. Frames to a killed peer never arrive, so the wait also
    /// ends when none has arrived for a while.
    /// </summary>
    private static async Task CompletionOf(TrackedBroadcast broadcast, long since)
    {
        await HappensWithin(broadcast.Everywhere, LongestWait - Stopwatch.GetElapsedTime(since));
        var before = long.MinValue;
        while (broadcast.Everywhere.IsCompleted && before != broadcast.PayloadsReceived && Stopwatch.GetElapsedTime(since) < LongestWait)
        {
            before = broadcast.PayloadsReceived;
            if (await HappensWithin(broadcast.Quiet, StillFor))
                return;
        }
    }

    private static async Task<bool> HappensWithin(Task happening, TimeSpan span)
    {
        if (happening.IsCompleted || span <= TimeSpan.Zero)
            return happening.IsCompleted;

        using var giveUp = new CancellationTokenSource();
        await Task.WhenAny(happening, Task.Delay(span, giveUp.Token));
        await giveUp.CancelAsync();
        return happening.IsCompleted;
    }
}
