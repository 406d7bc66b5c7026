namespace HyperToken.Messaging.Hosting;

/// <summary>The time and the members that all classes of one component share.</summary>
internal abstract class ComponentContext(IComponentHost host)
{
    private Instant _deadline = Instant.Never;

    public Instant Now { get; set; }

    public MemberTable Members { get; set; } = MemberTable.Empty;

    /// <summary>Whether a time has been reached. If not, this schedules a wake-up for that time, so nothing has to poll.</summary>
    public bool IsDueElseSchedule(Instant time)
    {
        if (Now < time)
            WakeAt(time);

        return Now >= time;
    }

    public void WakeAt(Instant time) => _deadline = Instant.Min(_deadline, time);

    /// <summary>Returns the earliest wake-up that was scheduled since the last call, and clears it.</summary>
    public Instant TakeDeadline()
    {
        var deadline = _deadline;
        _deadline = Instant.Never;
        return deadline;
    }

    /// <inheritdoc cref="IComponentHost.Warn"/>
    public void Warn(string subject, string message) => host.Warn(subject, message);
}
