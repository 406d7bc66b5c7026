using HyperToken.Overlay;

namespace HyperToken.Simulation.Checking;

/// <summary>
/// Decides when a subscription's delivery guarantees do not apply. Each rule looks only at the faults, never at the nodes' state.
/// </summary>
internal sealed class GuaranteeExemptions(ServiceHistory history, SubscriptionKind kind)
{
    /// <summary>
    /// A message counts as in flight at a crash if its publisher ended within this time after publishing it. That includes a partition just
    /// before the end, because other nodes cannot tell so short a silence from the crash.
    /// </summary>
    private static readonly TimeSpan CrashWindow = TimeSpan.FromSeconds(25);

    /// <summary>After an outage of this length, the cluster may have downed a node that is still running.</summary>
    private static readonly TimeSpan LongOutage = TimeSpan.FromSeconds(20);

    /// <summary>The time within which a received message is assumed to be in the log file.</summary>
    private static readonly TimeSpan CommitTime = TimeSpan.FromSeconds(1);

    /// <summary>In a larger cluster, not every member keeps a named subscription's cursor.</summary>
    private const int MaxNodesThatAllKeepCursors = 4;

    private readonly List<(ProcessHistory Process, Instant At)> _freshStarts = [];

    /// <summary>Whether the subscription has begun without a cursor more than once.</summary>
    public bool HasRestartedWithoutCursor => _freshStarts.Count > 1;

    /// <summary>The processes that have found or created the cursor, and when.</summary>
    public List<(ProcessHistory Process, Instant At)> CursorUses { get; } = [];

    public Instant CreatedAt => _freshStarts.Count > 0 ? _freshStarts[0].At : Instant.Never;

    private bool SharesCursors => history.IsCluster || kind == SubscriptionKind.Group;

    /// <summary>Whether a running publisher or an intact file has a message at the end.</summary>
    public static bool IsKeptAtEnd(MessageHistory message) =>
        message.Publisher.IsRunningOrHasFile || message.Holders.Exists(holder =>
            holder.Process.File is { IsIntact: true } && holder.At + CommitTime < holder.Process.EndedAt
            && !holder.Process.HasOutage(holder.At, holder.At + CommitTime));

    /// <summary>Records a start without a cursor. Returns false for the first such start, which creates the subscription.</summary>
    public bool OnStartedWithoutCursor(ProcessHistory process, Instant at)
    {
        _freshStarts.Add((process, at));
        return HasRestartedWithoutCursor;
    }

    /// <summary>
    /// Whether the next process must find a cursor, because the cursor was saved and is within reach. For a group, some node must have run
    /// undisturbed since the cursor was created. Both sides of a partition that has just healed may create it at once. Outside a
    /// cluster, a process without any link cannot know that there are others.
    /// </summary>
    public bool MustFindCursor(List<SubscriptionRun> runs, ProcessHistory next, Instant at)
    {
        if (kind == SubscriptionKind.Named)
            return runs is [.., var run]
                && run.StartedAt + history.SettleTime < run.Process.EndedAt
                && MustFindLastSave(run.Process, next, at);

        return _freshStarts is [.., var (creator, createdAt)] && !history.HasOutageBesidesJoining(next, Instant.Zero, at)
            && (history.IsCluster || next.HasHadLink)
            && creator.IsHealthy(createdAt, createdAt + history.SettleTime)
            && !history.HasOutageBesidesJoining(creator, at - history.SettleTime, at)
            && history.Processes.Exists(keeper => keeper.IsHealthy(createdAt, at));
    }

    /// <summary>
    /// Whether the next process must find the last saved cursor, because it has the same file or can reach a node that was connected to the
    /// last process when that ended.
    /// </summary>
    public bool MustFindLastSave(ProcessHistory last, ProcessHistory next, Instant at)
    {
        if (last.File is not null && last.File == next.File && last.File.UnwritableUntil <= last.EndedAt)
            return true;

        var end = Instant.Min(Instant.Min(last.StoppingAt, last.EndedAt), at);
        if (!SharesCursors || last.HasOutage(end - history.SettleTime, Instant.Min(last.EndedAt, at)))
            return false;
        if (history.HasOutageBesidesJoining(next, Instant.Zero, at))
            return false;

        var healthyOthers = history.Processes.Count(keeper => keeper != last && keeper.IsHealthy(end - history.SettleTime, at));
        var nodes = history.Processes.DistinctBy(process => process.Node).Count();
        var nodesWithoutCursor = Math.Max(0, nodes - MaxNodesThatAllKeepCursors);
        return healthyOthers > nodesWithoutCursor || history.IsOnlyRollingRestart(end, at, exceptNode: last.Node);
    }

    /// <summary>Whether an intact file holds the cursor of one of these runs.</summary>
    public bool FileHasCursor(IEnumerable<SubscriptionRun> runs) => runs.Any(FileHasCursor);

    /// <summary>
    /// Returns the time from which messages must be delivered. A subscription that restarts without a cursor must receive earlier messages
    /// only if a file holds its earlier cursor.
    /// </summary>
    public Instant ExpectedSince(List<SubscriptionRun> runs)
    {
        // A lineage is a series of consecutive runs. A start without a cursor ends it, unless a file holds a cursor of one of its runs.
        var since = Instant.Zero;
        var lineageStart = 0;
        foreach (var (_, at) in _freshStarts.Skip(1))
        {
            var next = runs.FindIndex(run => run.StartedAt >= at) is >= 0 and var index ? index : runs.Count;
            var lineage = runs[lineageStart..next];
            if (lineage.Find(FileHasCursor) is { } kept)
                since = Instant.Max(since, LastFreshStartBetween(lineage[0].StartedAt, kept.StartedAt));
            else
            {
                since = Instant.Max(since, at);
                lineageStart = next;
            }
        }

        return since;
    }

    public Exemption? ForRedelivery(List<SubscriptionRun> runs, ProcessHistory earlier, Instant earlierAt, Instant at)
    {
        if (kind == SubscriptionKind.Named)
        {
            var between = runs.SkipWhile(run => run.Process != earlier).ToArray();
            var mustFindAll = between.Zip(between.Skip(1), (last, next) => MustFindLastSave(last.Process, next.Process, next.StartedAt));
            return mustFindAll.All(mustFind => mustFind) ? null : Exemption.LastSaveAway;
        }

        if (kind == SubscriptionKind.Plain)
            return null;
        if (history.Processes.Exists(each => each.Outages.Exists(outage => MayHaveSplit(each, outage, earlierAt, at))))
            return Exemption.TwoHalves;

        // No node has an empty name, so the check for a rolling restart covers all nodes.
        var isCursorKept = history.Processes.Exists(keeper => keeper.IsHealthy(earlierAt - history.SettleTime, at))
            || history.IsOnlyRollingRestart(earlierAt, at, exceptNode: "");
        return isCursorKept ? null : Exemption.LastSaveAway;
    }

    /// <param name="message">A message that was lost without a gap.</param>
    /// <param name="runs">The runs of the subscription.</param>
    /// <param name="followedSince">The time at which the subscription first received a message from the same publisher process.</param>
    public Exemption? ForLoss(MessageHistory message, List<SubscriptionRun> runs, Instant followedSince)
    {
        var publisher = message.Publisher;
        var lastRuns = runs.FindAll(run => run.Process.EndedAt == Instant.Never);
        if (IsKeptAtEnd(message) || message.Holders.Exists(holder => lastRuns.Exists(run => run.Process == holder.Process)))
            return null;
        if (publisher.File is not null)
            return Exemption.FileLost;

        // A witness is a process that has run this subscription in sync with the publisher, and can still report the publisher's end.
        var hasWitness = runs.Exists(run => run.Process != publisher && run.Process.IsRunningOrHasFile
            && history.HaveSyncedAfter(run.Process, publisher, Instant.Max(followedSince, run.StartedAt)));
        if (!hasWitness || _freshStarts.Skip(1).Any(freshStart => freshStart.At > followedSince))
            return Exemption.UnknownPublisher;

        // A graceful shutdown counts as a crash if the publisher was cut off, or if all other nodes were.
        var hasCrashed = !publisher.HasStoppedGracefully || publisher.HasOutage(message.At, publisher.EndedAt)
            || !history.Processes.Exists(other => other != publisher && other.IsHealthy(publisher.EndedAt, publisher.EndedAt));
        var isInFlight = publisher.EndedAt - message.At < CrashWindow;
        return hasCrashed && isInFlight && history.Processes.Exists(other => SeesEndOf(other, publisher))
            ? Exemption.InFlightAtCrash
            : null;
    }

    /// <summary>
    /// Whether a plain subscriber must receive a message. It must miss nothing while it and the publisher run, unless an outage lasts
    /// longer than half the retention.
    /// </summary>
    public bool MustReachPlainSubscriber(MessageHistory message, ProcessHistory subscriber)
    {
        var from = message.At - history.SettleTime;
        var publisher = message.Publisher;
        if (subscriber.IsHealthy(from, message.At + (3 * history.SettleTime)) && publisher.IsHealthy(from, message.At + history.SettleTime))
            return true;

        var outages = subscriber.Outages.Concat(publisher.Outages).Where(outage => outage.To >= from).ToArray();
        return subscriber.EndedAt == Instant.Never && publisher.EndedAt == Instant.Never
            && history.AreInSync(subscriber, publisher, message.At)
            && outages.All(outage => outage.To < message.At + (history.Retention / 2));
    }

    /// <summary>
    /// Whether a replica has to know a subscription at some time, because it is in touch with a node that has seen the subscription run.
    /// A subscription of which the cluster knows nothing is a new one, and begins with the messages that are still there.
    /// </summary>
    public bool IsRegistered(ProcessHistory replica, Instant at) =>
        history.Processes.Exists(witness => (witness == replica || history.AreInSync(witness, replica, at)) && CursorUses.Exists(
            use => use.At + history.SettleTime <= at && history.AreInSync(use.Process, witness, use.At + history.SettleTime)));

    /// <summary>Whether a subscriber could have fetched a message at a time.</summary>
    public bool IsFetchable(MessageHistory message, ProcessHistory subscriber, Instant at)
    {
        if (message.Copies is { } copies)
            return history.Processes.Exists(process => copies.IsHeldBy(process) && history.AreInSync(process, subscriber, at));

        var isRecent = at - message.At < history.Retention - history.SettleTime;
        var holders = message.Holders.Append((Process: message.Publisher, message.At)).ToArray();
        var isHandedOver = isRecent && history.IsCluster && message.Publisher.Node != subscriber.Node
            && history.IsOnlyRollingRestart(message.At, at, subscriber.Node)
            && !history.HasOutageBesidesJoining(subscriber, Instant.Zero, at);
        return isHandedOver || history.Processes.Exists(process =>
            (process == subscriber || history.AreInSync(process, subscriber, at)) && (IsInMemoryOf(process) || IsInFileOf(process)));

        bool IsInMemoryOf(ProcessHistory process) =>
            isRecent && holders.Any(holder => holder.Process == process && holder.At + history.SettleTime < at);

        bool IsInFileOf(ProcessHistory process) => process.File is not null
            && holders.Any(holder => holder.Process.File == process.File && holder.Process.IsHealthy(holder.At, holder.At + CommitTime));
    }

    private bool FileHasCursor(SubscriptionRun run) => history.Processes.Exists(keeper => keeper.File is { IsIntact: true }
        && ((keeper == run.Process && kind == SubscriptionKind.Named)
            || (SharesCursors && history.HaveSyncedAfter(run.Process, keeper, run.StartedAt))));

    /// <summary>Whether a witness outlived another process. A witness without a file must outlive it by a short margin.</summary>
    private bool SeesEndOf(ProcessHistory witness, ProcessHistory ended) =>
        witness != ended && witness.StartedAt < ended.EndedAt
        && witness.EndedAt > ended.EndedAt + (witness.File is null ? history.SettleTime / 10 : TimeSpan.Zero);

    private Instant LastFreshStartBetween(Instant after, Instant until) =>
        _freshStarts.Select(freshStart => freshStart.At).LastOrDefault(at => at > after && at <= until, Instant.Zero);

    /// <summary>
    /// Whether an outage may have split a group in two. Another node takes over the group after a long outage, or immediately if that node
    /// starts during a partition.
    /// </summary>
    private bool MayHaveSplit(ProcessHistory process, (Instant From, Instant To) outage, Instant from, Instant to) =>
        outage.From <= to && Instant.Min(outage.To, process.EndedAt) + (2 * LongOutage) >= from
        && (Instant.Min(outage.To, process.EndedAt) - outage.From > LongOutage
            || (outage.To - outage.From > history.SettleTime / 4
                && history.Processes.Exists(each => each.StartedAt > outage.From - history.SettleTime && each.StartedAt < outage.To)));
}
