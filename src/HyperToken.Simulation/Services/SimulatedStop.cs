using HyperToken.Messaging;
using HyperToken.Overlay;

namespace HyperToken.Simulation.Services;

/// <summary>Carries out the <see cref="GracefulStop"/> of one process. It waits for a step by checking it after each input.</summary>
internal sealed class SimulatedStop(SimulatedProcess process) : IStopHost<Func<bool>>
{
    private static readonly Func<bool> Done = static () => true;

    private readonly PeerDeparture _departure = new();
    private IEnumerator<Func<bool>>? _steps;

    public Instant NextDeadline => _departure.NextDeadline;

    /// <summary>Whether the application has stopped publishing.</summary>
    public bool RefusesMessages { get; private set; }

    public Instant Now => process.LocalNow;

    public bool HasRelay => false;

    public TimeSpan HandOverTime { get; private set; }

    private MessagingNode Node => process.Components.Node;

    public void Begin(TimeSpan handOverLimit)
    {
        var steps = Node.Stop(this, Node.Setup.Publish.LeaveWait, handOverLimit).GetEnumerator();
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

    public void OnLogHandedOver() => _departure.OnHandedOver();

    public Func<bool> HandOver(TimeSpan limit)
    {
        var began = Now;
        return Await(onEnded => process.LifeCycle.HandOver(limit, () =>
        {
            HandOverTime = Now - began;
            onEnded();
        }));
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

    public Func<bool> LeaveTopics(Instant deadline) => Await(onLeft => Node.TellTopics(topics => topics.Leave(deadline, onLeft)));

    public Func<bool> NotifyOperators() => Done;

    public Func<bool> LeaveNetwork(TimeSpan wait, TimeSpan sendLimit)
    {
        _departure.Begin(Now + wait);
        return TryLeave;
    }

    private static Func<bool> Await(Action<Action> begin)
    {
        var hasEnded = false;
        begin(() => hasEnded = true);
        return () => hasEnded;
    }

    private bool TryLeave()
    {
        var peer = process.Peer.Peer;
        if (_departure.TryBeginHandOver(Node.HasLog, isAllSent: peer.UnsentCount == 0, Now))
            Node.Peer.HandOverLog();

        return _departure.TryFinish(peer.IsAllAcknowledged, Now);
    }
}
