using HyperToken.Overlay;

namespace HyperToken.Simulation.Checking;

/// <summary>
/// Records what happened to the processes and messages of a service, and which guarantees were violated. It uses only externally observable
/// events, so it can check both simulated services and real processes.
/// </summary>
internal sealed class ServiceHistory
{
    private readonly List<SubscriptionChecker> _subscriptions = [];

    /// <summary>The time that two running nodes need to connect and exchange their state.</summary>
    public TimeSpan SettleTime { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long a node without a file keeps a message.</summary>
    public TimeSpan Retention { get; set; } = TimeSpan.FromMinutes(2);

    /// <summary>Whether the nodes form a cluster. Only then do they keep the cursors of each other's named subscriptions.</summary>
    public bool IsCluster { get; set; } = true;

    public List<ProcessHistory> Processes { get; } = [];

    public DurableChecker Durable => field ??= new DurableChecker(this);

    public List<MessageHistory> Messages { get; } = [];

    public IReadOnlyList<SubscriptionChecker> Subscriptions => _subscriptions;

    /// <summary>The first violation of each guarantee.</summary>
    public Dictionary<string, string> Violations { get; } = [];

    /// <summary>How often each documented exemption has applied.</summary>
    public Dictionary<Exemption, int> Exemptions { get; } = [];

    /// <summary>Adds the checker of a subscription. A plain subscription needs a new checker for each process.</summary>
    public SubscriptionChecker AddSubscription(SubscriptionKind kind, string name, string topic)
    {
        _subscriptions.Add(new SubscriptionChecker(this, kind, name, topic));
        return _subscriptions[^1];
    }

    /// <summary>
    /// Checks that every subscription has received all expected messages. Call this after all nodes have run without faults for a while.
    /// </summary>
    public void Finish(Instant now) => _subscriptions.ForEach(subscription => subscription.Finish(now));

    public void RecordViolation(string guarantee, Instant at, FormattableString figures) =>
        Violations.TryAdd(guarantee, FormattableString.Invariant($"{figures} at {at.Micros / 1e6:0.000} s"));

    public void Count(Exemption exemption) => Exemptions[exemption] = Exemptions.GetValueOrDefault(exemption) + 1;

    /// <summary>
    /// Whether a process had an outage during a period, not counting the short time that it normally needs to join its cluster.
    /// </summary>
    public bool HasOutageBesidesJoining(ProcessHistory process, Instant from, Instant to) => process.Outages.Exists(outage =>
        outage.From <= to && from <= outage.To
            && !(IsCluster && outage.From == process.StartedAt && outage.To - outage.From < SettleTime / 4));

    /// <summary>Whether two processes have been healthy for long enough to know each other's state at the given time.</summary>
    public bool AreInSync(ProcessHistory one, ProcessHistory other, Instant at) =>
        one.IsHealthy(at - SettleTime, at) && other.IsHealthy(at - SettleTime, at);

    /// <summary>Whether two processes were both healthy for a whole <see cref="SettleTime"/> at some point after the given time.</summary>
    public bool HaveSyncedAfter(ProcessHistory one, ProcessHistory other, Instant after) =>
        one.Outages.Concat(other.Outages).Select(outage => outage.To + TimeSpan.FromMilliseconds(1))
            .Concat([after, one.StartedAt, other.StartedAt])
            .Any(from => from >= after && from != Instant.Never && AreInSync(one, other, from + SettleTime));

    /// <summary>
    /// Whether a period saw at most a rolling restart: there was no outage, and each process that ended shut down gracefully while another
    /// process was available to take over. The node <paramref name="exceptNode"/> is ignored.
    /// </summary>
    public bool IsOnlyRollingRestart(Instant from, Instant to, string exceptNode)
    {
        var others = Processes.FindAll(
            process => process.Node != exceptNode && process.StartedAt <= to && process.EndedAt >= from - SettleTime);
        return others.Exists(process => process.IsHealthy(from - SettleTime, from)) && others.TrueForAll(process =>
            !HasOutageBesidesJoining(process, from - SettleTime, to)
            && (Instant.Min(process.StoppingAt, process.EndedAt) > to || (process.HasStoppedGracefully && HasSuccessor(process))));

        bool HasSuccessor(ProcessHistory leaving) =>
            others.Exists(other => other.IsHealthy(leaving.StoppingAt - (SettleTime / 2), leaving.EndedAt));
    }
}

/// <summary>The exemptions from the delivery guarantees. The table in docs/reference/guarantees.md lists exactly the same cases.</summary>
internal enum Exemption
{
    /// <summary>No copy of a cursor was left, and the subscription restarted without one and logged a warning.</summary>
    CursorLost,

    /// <summary>No node with the last saved cursor was reachable at a restart, so redeliveries may be unmarked.</summary>
    LastSaveAway,

    /// <summary>Both sides of a long partition ran a group, so redeliveries may be unmarked.</summary>
    TwoHalves,

    /// <summary>A publisher without a file crashed before its last messages had left it.</summary>
    InFlightAtCrash,

    /// <summary>All nodes that knew of a message are gone, and no survivor had been tracking its publisher for this subscription.</summary>
    UnknownPublisher,

    /// <summary>Only a file that was lost had the message.</summary>
    FileLost,

    /// <summary>Faults have destroyed all copies of a message of a durable topic. No other exemption covers the loss of one.</summary>
    AllCopiesLost,
}
