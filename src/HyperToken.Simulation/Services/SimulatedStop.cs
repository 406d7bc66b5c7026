using HyperToken.Messaging;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;

namespace HyperToken.Simulation.Services;

/// <summary>Carries out the <see cref="GracefulStop"/> of one process. It waits for a step by checking it after each input.</summary>
internal sealed class SimulatedStop(SimulatedProcess process) : IStopHost<Func<bool>>, ITopicStopHost<Func<bool>>
{
    private static readonly Func<bool> Done = static () => true;

    private readonly StopWait _wait = new();
    private IEnumerator<Func<bool>>? _steps;
    private Func<bool>? _isDrained;

    public Instant NextDeadline => _wait.NextDeadline;

    /// <summary>Whether the application has stopped publishing.</summary>
    public bool RefusesMessages { get; private set; }

    public Instant Now => process.LocalNow;

    public TimeSpan? ConfiguredWait => Node.Setup.Publish.ConfiguredLeaveWait;

    public bool DoProtocolsStillPublish => Node.HasTopics;

    public TimeSpan DrainTime { get; private set; }

    private MessagingNode Node => process.Components.Node;

    /// <summary>Half of the processes stop as under Akka.NET's shutdown, and the others as the command does.</summary>
    public void Begin(TimeSpan drainLimit)
    {
        var wait = Node.Setup.Publish.LeaveWait;
        var steps = (process.Peer.Peer.Self.Id.Prefix % 2 == 0
            ? GracefulStop.Drain(this, drainLimit).ToArray().Concat(GracefulStop.Stop(this, wait, drainLimit: wait))
            : GracefulStop.Stop(this, wait, drainLimit)).GetEnumerator();
        steps.MoveNext();
        _steps = steps;
    }

    /// <summary>Takes the steps that have become possible, and ends the process after the last.</summary>
    public void Resume()
    {
        while (_steps?.Current() == true)
        {
            if (_steps.MoveNext())
                continue;

            _steps = null;
            process.LifeCycle.End(process.Components.CloseLog());
            process.End(isGraceful: true);
        }
    }

    public void OnLogHandedOver() => _wait.OnHandedOver();

    public Func<bool> Drain(TimeSpan limit)
    {
        if (_isDrained is not null)
            return _isDrained;

        var began = Now;
        var wait = new DrainWait(began, limit);
        process.LifeCycle.SetDraining(true);
        _isDrained = PollWhile(IsDraining, DrainWait.PollInterval);
        return _isDrained;

        bool IsDraining()
        {
            DrainTime = Now - began;
            return process.LifeCycle.Remaining(wait) is not null;
        }
    }

    public Func<bool> SendBacklog(TimeSpan limit)
    {
        var outbox = process.Peer.Peer.Outbox;
        var wait = new SendWait(outbox.MeasureUnsent(), Now, minPatience: TimeSpan.Zero, limit);
        return PollWhile(() => wait.HasBacklog(outbox.MeasureUnsent(), Now), SendWait.PollInterval);
    }

    public Func<bool> StopHandlers() => Await(Node.StopSubscriptions);

    public void RefuseMessages() => RefusesMessages = true;

    public IEnumerable<Func<bool>> FinishProtocols(TimeSpan limit) => TopicStopSteps.Steps(Node, this, limit);

    public Func<bool> TakeBufferedObjects(TimeSpan limit) => Done;

    public Func<bool> FinishDurableCalls(TimeSpan limit)
    {
        RefuseMessages();
        var isOverdue = Await(onDue => process.DoAfter(limit, onDue));
        return () => process.Application.OpenDurableCalls == 0 || isOverdue();
    }

    public Func<bool> StopTopics(Instant deadline) => Await(onLeft => Node.TellTopics(topics => topics.Stop(deadline, onLeft)));

    public Func<bool> AnnounceStop() => Done;

    public Func<bool> StopPeer(TimeSpan wait, TimeSpan sendLimit)
    {
        _wait.Begin(wait, sendLimit, process.Peer.Peer.Outbox.MeasureUnsent(), Now);
        return TryStop;
    }

    private static Func<bool> Await(Action<Action> begin)
    {
        var hasEnded = false;
        begin(() => hasEnded = true);
        return () => hasEnded;
    }

    private Func<bool> PollWhile(Func<bool> isWaiting, TimeSpan interval) => Await(onEnded =>
    {
        Poll();

        void Poll()
        {
            if (isWaiting())
                process.DoAfter(interval, Poll);
            else
                onEnded();
        }
    });

    private bool TryStop()
    {
        var outbox = process.Peer.Peer.Outbox;
        if (_wait.TryBeginHandOver(Node.HasLog, isAllSent: outbox.UnsentCount == 0, Now))
            Node.Peer.HandOverLog();

        return _wait.TryFinish(outbox.IsAllAcknowledged, outbox.MeasureUnsent(), Now);
    }
}
