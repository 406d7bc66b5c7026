using System.Diagnostics;
using System.Text;
using Akka.Actor;
using HyperToken.Node.Reporting;
using HyperToken.Node.Up.Events;
using HyperToken.Operations;
using HyperToken.Peers;

namespace HyperToken.Node.Up.Broadcasts;

/// <summary>Broadcasts lines, at most 16 at a time, and reports each when it has reached all peers or timed out. Not thread-safe.</summary>
internal sealed class BroadcastWindow : IDisposable
{
    /// <summary>The maximum number of broadcasts in flight.</summary>
    public const int Size = 16;

    /// <summary>After this time a broadcast is reported even if it has not reached all peers.</summary>
    public static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(10);

    public const string MessageType = "line";
    private static readonly TimeSpan QuietPeriod = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan BusyRetryInterval = TimeSpan.FromMilliseconds(50);
    private readonly SemaphoreSlim _slots = new(Size);
    private readonly HashSet<Task> _inFlight = [];
    private readonly BroadcastTracker _tracker;
    private readonly BroadcastTotals _totals;
    private readonly Action<ProgramEvent> _report;

    public BroadcastWindow(BroadcastTracker tracker, BroadcastTotals totals, Action<ProgramEvent> report)
    {
        _tracker = tracker;
        _totals = totals;
        _report = report;
    }

    public OverlayPicture? Picture { get; init; }

    /// <summary>Waits for a free slot, then broadcasts a line.</summary>
    /// <param name="audience">Its publisher and its receivers.</param>
    /// <param name="line">The text to broadcast.</param>
    /// <param name="stop">Cancels the wait for a slot.</param>
    public async Task PublishAsync(Audience audience, string line, CancellationToken stop)
    {
        await _slots.WaitAsync(stop);
        _inFlight.RemoveWhere(done => done.IsCompletedSuccessfully);
        _totals.OnStarted();
        _tracker.OnPublishStarted(audience.From.Index);
        _inFlight.Add(PublishAndReportAsync(audience, line));
    }

    /// <summary>Waits until all broadcasts have been reported.</summary>
    public async Task DrainAsync()
    {
        await Task.WhenAll(_inFlight);
        _inFlight.Clear();
    }

    public void Dispose() => _slots.Dispose();

    private async Task PublishAndReportAsync(Audience audience, string line)
    {
        try
        {
            _report(await PublishAndWaitAsync(audience, line, _tracker.KilledCount));
        }
        finally
        {
            _tracker.OnPublishEnded(audience.From.Index);
            _slots.Release();
        }
    }

    private async Task<ProgramEvent> PublishAndWaitAsync(Audience audience, string line, int killedBefore)
    {
        var (from, live, channel) = audience;

        // Peers record only the network's lines for the picture.
        var picture = channel is null ? Picture : null;
        TrackedBroadcast? broadcast = null;
        try
        {
            var payload = Encoding.UTF8.GetBytes(line);
            var startedAt = Stopwatch.GetTimestamp();
            var calledAt = HopRecorder.WallClockMicros;
            if (picture is not null)
                HopRecorder.Of(from.Peer).ExpectOwn();

            var receipt = await PublishWithRetryAsync(audience, payload);
            picture?.Show(new PublishedLine(receipt.Id, line, from, live, calledAt));
            broadcast = _tracker.OnPublished(receipt.Id, startedAt, from.Index, live, killedBefore);
            await WaitForCompletionAsync(broadcast, startedAt);
            _tracker.OnReported(broadcast);
            return BroadcastEvent.Of(receipt.Id, from, line, payload.Length, broadcast) with { Channel = channel?.Name };
        }
        catch (Exception refused) when (refused is ArgumentException or AskTimeoutException or PeerUnavailableException)
        {
            return new ErrorEvent($"a line of {line.Length} characters was not broadcast: {refused.Message}");
        }
        finally
        {
            _totals.OnEnded(broadcast);
        }
    }

    /// <summary>Retries while the peer is busy, so that back-pressure never drops a line.</summary>
    private static async Task<BroadcastReceipt> PublishWithRetryAsync(Audience audience, byte[] payload)
    {
        while (true)
        {
            try
            {
                return await audience.BroadcastAsync(MessageType, payload);
            }
            catch (PeerBusyException)
            {
                await Task.Delay(BusyRetryInterval);
            }
        }
    }

    /// <summary>
    /// Waits until every peer has the broadcast and all its frames have arrived. Frames to a killed peer never arrive, so the wait also
    /// ends when none has arrived for a while.
    /// </summary>
    private static async Task WaitForCompletionAsync(TrackedBroadcast broadcast, long startedAt)
    {
        await CompletesWithinAsync(broadcast.AllDelivered, DeliveryTimeout - Stopwatch.GetElapsedTime(startedAt));
        var before = long.MinValue;
        while (broadcast.AllDelivered.IsCompleted
            && before != broadcast.PayloadsReceived
            && Stopwatch.GetElapsedTime(startedAt) < DeliveryTimeout)
        {
            before = broadcast.PayloadsReceived;
            if (await CompletesWithinAsync(broadcast.Quiet, QuietPeriod))
                return;
        }
    }

    private static async Task<bool> CompletesWithinAsync(Task task, TimeSpan timeout)
    {
        if (task.IsCompleted || timeout <= TimeSpan.Zero)
            return task.IsCompleted;

        using var cancelDelay = new CancellationTokenSource();
        await Task.WhenAny(task, Task.Delay(timeout, cancelDelay.Token));
        await cancelDelay.CancelAsync();
        return task.IsCompleted;
    }
}
