using System.Diagnostics.CodeAnalysis;
using HyperToken.Common;
using HyperToken.FanOut;
using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.LifeCycle;

namespace HyperToken.TopicHosts;

/// <summary>
/// Follows the publish calls for durable topics from their queue to their outcome. Any thread may use <see cref="Queue"/> and
/// <see cref="FinishAsync"/>; the rest is for the log's actor.
/// </summary>
internal sealed class DurableCalls(PublishSettings settings)
{
    private readonly Lock _openLock = new();
    private readonly HashSet<IDurableCall> _open = [];
    private readonly Queue<(IDurableCall Call, DurableOutcome Outcome, string Reason)> _ended = [];
    private EndMarker? _end;
    private Timer? _hangCheck;

    /// <summary>Holds calls only until the log's next turn. They then wait in the log by topic, so a full topic blocks no other.</summary>
    public PublishQueue Queue { get; } = new(settings);

    /// <summary>Ends calls from another thread while the disk hangs, because the log cannot run their time-outs then.</summary>
    public void Watch(DiskWatch disk, PeerClock clock)
    {
        Queue.DescribeObstacle = () => HangAt(clock.Now);
        _hangCheck = new Timer(_ => Check(), state: null, DiskWatch.HangTime, DiskWatch.HangTime);

        string? HangAt(Instant time) => disk.StateAt(time) is { Hangs: true } state ? state.Fault : null;

        void Check()
        {
            if (HangAt(clock.Now - settings.MaxWait) is { } hang)
                EndOpenCalls(DurableOutcome.TimedOut, $"{hang} The message may still be delivered.");
        }
    }

    /// <summary>Refuses further calls. The task ends when the earlier ones have.</summary>
    public Task FinishAsync()
    {
        var end = new EndMarker { WaitsIndefinitely = true };
        Queue.SetStopping(true);
        Queue.Add(end, isAlreadyAccepted: true);
        return end.Task;
    }

    public bool TryTake([NotNullWhen(true)] out IDurableCall? call)
    {
        Queue.TryTake(out var next);
        _end = next as EndMarker ?? _end;
        call = next as DurablePublication;
        lock (_openLock)
            return call is not null && _open.Add(call);
    }

    public void OnEnded(IDurableCall call, DurableOutcome outcome, string reason) => _ended.Enqueue((call, outcome, reason));

    /// <summary>Tells the callers the outcomes since the last time.</summary>
    public void Complete()
    {
        while (_ended.TryDequeue(out var ended))
        {
            lock (_openLock)
                _open.Remove(ended.Call);

            ended.Call.End(ended.Outcome, ended.Reason);
        }

        if (_open.Count == 0)
            _end?.Succeed();
    }

    /// <summary>Ends all calls, including any that a crash has made the log forget.</summary>
    public void Close()
    {
        _hangCheck?.Dispose();
        Queue.Close("The peer has stopped. The message was not published.");
        Complete();
        EndOpenCalls(DurableOutcome.Stopped, "The peer has stopped. The message may or may not arrive.");
        _end?.Succeed();
    }

    private void EndOpenCalls(DurableOutcome outcome, string reason)
    {
        lock (_openLock)
        {
            foreach (var call in _open)
                call.End(outcome, reason);
        }
    }

    private sealed class EndMarker() : Publication<Akka.Done>(type: "", payload: default)
    {
        public override void Succeed(EnvelopeBody message, int sentTo) => Succeed();

        public void Succeed() => Result.TrySetResult(Akka.Done.Instance);
    }
}
