using HyperToken.Overlay;

namespace HyperToken.Simulation.Checking;

/// <summary>
/// Records what happened to the processes and messages of a service, and which promises were broken. It knows only what an observer outside
/// the nodes can see, so it judges simulated services and real processes alike.
/// </summary>
internal sealed class ServiceHistory
{
    private readonly List<SubscriptionChecker> _subscriptions = [];

    /// <summary>The time in which two running nodes find each other, and exchange what they know.</summary>
    public TimeSpan SettleTime { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long a node without a file keeps a message.</summary>
    public TimeSpan Retention { get; set; } = TimeSpan.FromMinutes(2);

    /// <summary>Whether the nodes form a cluster. Only then do they keep the cursors of each other's named subscriptions.</summary>
    public bool IsCluster { get; set; } = true;

    public List<ProcessHistory> Processes { get; } = [];

    public List<MessageHistory> Messages { get; } = [];

    public IReadOnlyList<SubscriptionChecker> Subscriptions => _subscriptions;

    /// <summary>The first violation of each promise.</summary>
    public Dictionary<string, string> Violations { get; } = [];

    /// <summary>How often each documented exception has explained what would be a violation otherwise.</summary>
    public Dictionary<Excuse, int> Excuses { get; } = [];

    /// <summary>Begins the history of a subscription. A plain one needs another for each process.</summary>
    public SubscriptionChecker Add(SubscriptionKind kind, string name, string topic)
    {
        _subscriptions.Add(new SubscriptionChecker(this, kind, name, topic));
        return _subscriptions[^1];
    }

    /// <summary>Checks that every subscription has got what it is owed. Call it when all nodes have run undisturbed for a while.</summary>
    public void Finish(Instant now) => _subscriptions.ForEach(subscription => subscription.Finish(now));

    public void Violate(string promise, Instant at, FormattableString figures) =>
        Violations.TryAdd(promise, FormattableString.Invariant($"{figures} at {at.Micros / 1e6:0.000} s"));

    public void Count(Excuse excuse) => Excuses[excuse] = Excuses.GetValueOrDefault(excuse) + 1;

    /// <summary>Whether a process had any trouble between two times, other than the usual moment in which it joins its cluster.</summary>
    public bool IsTroubledSinceStart(ProcessHistory process, Instant from, Instant to) => process.Troubles.Exists(trouble =>
        trouble.From <= to && from <= trouble.To
            && !(IsCluster && trouble.From == process.StartedAt && trouble.To - trouble.From < SettleTime / 4));

    /// <summary>Whether two processes have been calm for long enough to know each other's state at a time.</summary>
    public bool AreInTouch(ProcessHistory one, ProcessHistory other, Instant at) =>
        one.IsCalm(at + -SettleTime, at) && other.IsCalm(at + -SettleTime, at);

    /// <summary>Whether two processes were in touch for a whole settle time after a time.</summary>
    public bool GetInTouch(ProcessHistory one, ProcessHistory other, Instant after) =>
        one.Troubles.Concat(other.Troubles).Select(trouble => trouble.To + TimeSpan.FromMilliseconds(1))
            .Concat([after, one.StartedAt, other.StartedAt])
            .Any(from => from >= after && from != Instant.Never && AreInTouch(one, other, from + SettleTime));

    /// <summary>
    /// Whether nothing but a rolling restart happened between two times: no trouble, and each process that ended did so in order, while
    /// another one was there to take over. One node may do anything.
    /// </summary>
    public bool IsOnlyRolling(Instant from, Instant to, string exceptNode)
    {
        var others = Processes.FindAll(
            process => process.Node != exceptNode && process.StartedAt <= to && process.EndedAt >= from + -SettleTime);
        return others.Exists(process => process.IsCalm(from + -SettleTime, from)) && others.TrueForAll(process =>
            !IsTroubledSinceStart(process, from + -SettleTime, to)
            && (Instant.Min(process.StoppingAt, process.EndedAt) > to || (process.HasStoppedInOrder && HasSuccessor(process))));

        bool HasSuccessor(ProcessHistory leaving) =>
            others.Exists(other => other.IsCalm(leaving.StoppingAt + -(SettleTime / 2), leaving.EndedAt));
    }
}

/// <summary>The exceptions to the promises. The table in docs/named-subscriptions.md names the same ones, and no other.</summary>
internal enum Excuse
{
    /// <summary>No copy of a cursor was left, and the subscription began anew with a warning.</summary>
    CursorLost,

    /// <summary>No node with the last save of a cursor could be reached at a restart, so messages may repeat without a mark.</summary>
    LastSaveAway,

    /// <summary>Both sides of a long partition ran a group, so messages may repeat without a mark.</summary>
    TwoHalves,

    /// <summary>A publisher without a file crashed before its last messages had left it.</summary>
    InFlightAtCrash,

    /// <summary>All nodes that knew of a message are gone, and no survivor had followed its publisher for this subscription.</summary>
    UnknownPublisher,

    /// <summary>Only a file that was lost had the message.</summary>
    FileLost,
}
