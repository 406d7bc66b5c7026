namespace HyperToken.Messaging.Wiring;

/// <summary>A part of a node that runs beside its peer: the log or the topics. All times are by the peer's clock.</summary>
internal interface INodeComponent
{
    /// <summary>The time at which <see cref="Advance"/> has to be called next. After an input, that is usually at once.</summary>
    Instant NextDeadline { get; }

    /// <summary>Processes an input. The resulting work may be deferred to <see cref="Advance"/>, so that inputs are batched.</summary>
    void Handle(NodeSignal signal, Instant now);

    /// <summary>Does the deferred work, and everything that is due.</summary>
    void Advance(Instant now);
}

/// <summary>
/// Carries signals to the parts that <see cref="Parts.NodeWiring"/> names. An implementation must not re-enter the sender.
/// </summary>
internal interface INodeOutput
{
    void Signal(NodeSignal signal);
}

/// <summary>A message between the parts of a node. It is data, and its sender does not change it afterwards.</summary>
internal abstract record NodeSignal;

/// <summary>A request. Its caller, if there is one, receives an <see cref="Answer"/>.</summary>
internal abstract record NodeRequest : NodeSignal
{
    public HostHandle Caller { get; init; }
}

/// <summary>An opaque handle to an object of the host, such as an actor or a caller. Components only compare it and hand it back.</summary>
internal readonly record struct HostHandle(object? Target)
{
    public static HostHandle None => default;
}

/// <summary>The time and the output that all classes of one component share.</summary>
internal abstract record ComponentContext(INodeOutput Output)
{
    private Instant _deadline = Instant.Never;

    public Instant Now { get; set; }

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
        (var deadline, _deadline) = (_deadline, Instant.Never);
        return deadline;
    }

    public void Signal(NodeSignal signal) => Output.Signal(signal);

    public void Warn(string subject, string message) => Signal(new Warning(subject, message));

    /// <summary>Responds to a request, if it has a caller.</summary>
    public void Answer(HostHandle caller, object? result = null)
    {
        if (caller != HostHandle.None)
            Signal(new Answer(caller, result));
    }
}
