using HyperToken.Messaging.Wiring;
using HyperToken.Overlay;

namespace HyperToken.Simulation.Services;

/// <summary>
/// Runs a node's log or topic component as its actor would. Inputs wait for a moment, so a crash can come between a broadcast and its
/// commit to the log.
/// </summary>
internal sealed class Mailbox(INodeComponent component)
{
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(2);

    private readonly Queue<NodeSignal> _signals = [];
    private Instant _readAt = Instant.Never;

    public Instant NextDeadline => Instant.Min(_readAt, component.NextDeadline);

    public int TimerRuns { get; private set; }

    public void Post(NodeSignal signal, Instant now)
    {
        _signals.Enqueue(signal);
        _readAt = Instant.Min(_readAt, now + Delay);
    }

    public void Advance(Instant now)
    {
        if (_readAt <= now)
        {
            _readAt = Instant.Never;

            // Signals that are posted during this loop wait for the next call.
            for (var count = _signals.Count; count > 0; count--)
                component.Handle(_signals.Dequeue(), now);
        }

        if (component.NextDeadline > now)
            return;

        component.Advance(now);
        TimerRuns++;
    }
}
