namespace HyperToken.Overlay.LifeCycle;

/// <summary>Decides how long a node or its relay waits for its drain before it stops.</summary>
/// <param name="began">The time of the start.</param>
/// <param name="limit">The longest wait.</param>
internal sealed class DrainWait(Instant began, TimeSpan limit)
{
    /// <summary>Copies are made elsewhere, and do not wake the one who waits.</summary>
    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    public Instant EndsAt { get; } = began + limit;

    /// <summary>The kinds of state to wait for, or none for all.</summary>
    public KeptKind[] Kinds { get; init; } = [];

    /// <summary>The members of a cluster have replaced the copies of a node that they have expelled, so it need not wait long.</summary>
    public TimeSpan LimitIfExpelled { get; init; } = limit;

    /// <summary>Returns a clause that says what is left to wait for, or null if the wait has ended.</summary>
    public string? Remaining(NodeLifeCycle node, Instant now)
    {
        var isExpelled = node.Find(ConditionSource.Expulsion) is not null;
        if (now >= EndsAt || (isExpelled && now >= began + LimitIfExpelled))
            return null;

        return node.DrainStateOf(now, Kinds) is { Outcome: DrainOutcome.Running } state ? state.Detail : null;
    }
}
