using Akka.Actor;
using HyperToken.Overlay;

namespace HyperToken.Common;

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
    private TimeSpan _sleptWhenArmed;

    public DeadlineTimer(ITimerScheduler timers, PeerClock clock)
    {
        _timers = timers;
        _clock = clock;
    }

    /// <summary>The deadline of the running timer, or <see cref="Instant.Never"/>.</summary>
    public Instant DueAt => _armed;

    public void OnFired() => _armed = Instant.Never;

    public void Arm(Instant deadline)
    {
        // Akka's timers stand still while the machine sleeps, so one that was started before would fire late.
        if (deadline == Instant.Never || (deadline >= _armed && _clock.Slept == _sleptWhenArmed))
            return;

        _armed = deadline;
        var delay = deadline - _clock.Read(out _sleptWhenArmed);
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
