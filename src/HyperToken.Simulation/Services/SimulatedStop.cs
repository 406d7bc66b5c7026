using HyperToken.Messaging;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Simulation.Services;

/// <summary>Carries out the <see cref="GracefulStop"/> of one process. It waits for a step by checking it after each input.</summary>
internal sealed class SimulatedStop(SimulatedProcess process) : IStopHost<Func<bool>>
{
    private static readonly Func<bool> Done = static () => true;

    private readonly StopWait _wait = new();
    private IEnumerator<Func<bool>>? _steps;
    private Func<bool>? _isDrained;

    public Instant NextDeadline => _wait.NextDeadline;

    /// <summary>Whether the application has stopped publishing.</summary>
    public bool RefusesMessages { get; private set; }

    public Instant Now => process.LocalNow;

    public bool HasRelay => false;

    public TimeSpan DrainTime { get; private set; }

    private MessagingNode Node => process.Components.Node;

    /// <summary>Half of the processes stop as under Akka.NET's shutdown, and the others as the command does.</summary>
    public void Begin(TimeSpan drainLimit)
    {
        var wait = Node.Setup.Publish.LeaveWait;
        var steps = (process.Peer.Peer.Self.Id.Prefix % 2 == 0
            ? GracefulStop.Drain(Node, this, drainLimit).ToArray().Concat(GracefulStop.Stop(Node, this, wait, drainLimit: wait))
            : GracefulStop.Stop(Node, this, wait, drainLimit)).GetEnumerator();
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
        var peer = process.Peer.Peer;
        var wait = new SendWait(peer.MeasureUnsent(), Now, minPatience: TimeSpan.Zero, limit);
        return PollWhile(() => wait.HasBacklog(peer.MeasureUnsent(), Now), SendWait.PollInterval);
    }

    public Func<bool> StopSubscriptions() => Await(Node.StopSubscriptions);

    public void RefuseMessages() => RefusesMessages = true;

    public Func<bool> TakeBufferedObjects(TimeSpan limit) => Done;

    public Func<bool> FinishDurableCalls(TimeSpan limit)
    {
        RefuseMessages();
        var isOverdue = Await(onDue => process.DoAfter(limit, onDue));
        return () => process.Application.OpenDurableCalls == 0 || isOverdue();
    }

    public Func<bool> StopTopics(Instant deadline) => Await(onLeft => Node.TellTopics(topics => topics.Stop(deadline, onLeft)));

    public Func<bool> NotifyOperators() => Done;

    public Func<bool> StopPeer(TimeSpan wait, TimeSpan sendLimit)
    {
        _wait.Begin(wait, sendLimit, process.Peer.Peer.MeasureUnsent(), Now);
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
        var peer = process.Peer.Peer;
        if (_wait.TryBeginHandOver(Node.HasLog, isAllSent: peer.UnsentCount == 0, Now))
            Node.Peer.HandOverLog();

        return _wait.TryFinish(peer.IsAllAcknowledged, peer.MeasureUnsent(), Now);
    }
}
