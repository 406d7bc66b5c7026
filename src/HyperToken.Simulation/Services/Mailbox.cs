using HyperToken.Messaging.Hosting;
using HyperToken.Overlay;

namespace HyperToken.Simulation.Services;

/// <summary>
/// Runs a node's log or topic component as its actor would. Inputs wait for a moment, so a crash can come between a broadcast and its
/// commit to the log.
/// </summary>
internal sealed class Mailbox<TComponent>(TComponent component, SimulatedProcess process) : IMailbox<TComponent>
    where TComponent : INodeComponent
{
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(2);

    private readonly Queue<Action<TComponent>> _calls = [];
    private Instant _readAt = Instant.Never;

    public TComponent Component => component;

    public Instant NextDeadline => IsBlocked ? Instant.Never : Instant.Min(_readAt, component.NextDeadline);

    /// <summary>Whether the component's thread waits for its disk.</summary>
    public bool IsBlocked { get; set; }

    public int TimerRuns { get; private set; }

    public void Post(params IReadOnlyList<Action<TComponent>> calls)
    {
        foreach (var call in calls)
            _calls.Enqueue(call);

        _readAt = Instant.Min(_readAt, process.LocalNow + Delay);
    }

    public void Advance()
    {
        if (IsBlocked)
            return;

        if (_readAt <= process.LocalNow)
            RunCalls();

        if (component.NextDeadline <= process.LocalNow)
        {
            component.Advance(process.LocalNow);
            TimerRuns++;
        }

        component.Flush();
    }

    /// <summary>Runs the calls so far. Those that are posted meanwhile wait for the next time.</summary>
    public void RunCalls()
    {
        _readAt = Instant.Never;
        for (var count = _calls.Count; count > 0; count--)
        {
            component.BeginInput(process.LocalNow);
            _calls.Dequeue()(component);
        }
    }
}
