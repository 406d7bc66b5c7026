using Akka.Actor;
using HyperToken.Overlay;

namespace HyperToken.Peers;

/// <summary>
/// Sends a <see cref="Tick"/> to an actor at its component's next deadline. A later deadline does not reschedule the timer: one spurious
/// tick is cheaper than a new timer at every change.
/// </summary>
internal sealed class DeadlineTimer
{
    private const string Key = "deadline";
    private readonly ITimerScheduler _timers;
    private readonly PeerClock _clock;
    private Instant _armed = Instant.Never;

    public DeadlineTimer(ITimerScheduler timers, PeerClock clock)
    {
        _timers = timers;
        _clock = clock;
    }

    public void OnFired() => _armed = Instant.Never;

    public void Arm(Instant deadline)
    {
        if (deadline >= _armed)
            return;

        _armed = deadline;
        var delay = deadline - _clock.Now;
        _timers.StartSingleTimer(Key, Tick.Instance, delay > TimeSpan.Zero ? delay : TimeSpan.Zero);
    }
}

/// <summary>A deadline of a component may have come.</summary>
internal sealed class Tick : IInternalMessage
{
    public static readonly Tick Instance = new();

    private Tick()
    {
    }
}
