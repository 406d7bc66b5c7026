using HyperToken.Overlay;

namespace HyperToken.Simulation.Checking;

/// <summary>
/// Decides when a subscription's delivery guarantees do not apply. Each rule looks only at the faults, never at the nodes' state.
/// </summary>
internal sealed class Exceptions(ServiceHistory history, SubscriptionKind kind)
{
    /// <summary>A publisher that is replaced within this time after its last response counts as crashed rather than partitioned.</summary>
    private static readonly TimeSpan CrashWindow = TimeSpan.FromSeconds(25);

    /// <summary>After an outage of this length, the cluster may have downed a node that is still running.</summary>
    private static readonly TimeSpan LongTrouble = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan CommitTime = TimeSpan.FromSeconds(1);

    /// <summary>In a larger cluster, not every member keeps a named subscription's cursor.</summary>
    private const int AllKeepCursors = 4;

    private readonly List<(ProcessHistory Process, Instant At)> _anew = [];

    /// <summary>Whether the subscription has begun without a cursor more than once.</summary>
    public bool HasBegunAnew => _anew.Count > 1;

    public Instant CreatedAt => _anew.Count > 0 ? _anew[0].At : Instant.Never;

    private bool SharesCursors => history.IsCluster || kind == SubscriptionKind.Group;

    /// <summary>Whether a running publisher or an intact file has a message at the end.</summary>
    public static bool IsKeptAtEnd(MessageHistory message) =>
        message.Publisher.IsLeftAtEnd || message.Holders.Exists(holder =>
            holder.Process.File is { IsIntact: true } && holder.At + CommitTime < holder.Process.EndedAt
            && !holder.Process.IsTroubled(holder.At, holder.At + CommitTime));

    /// <summary>Records a start without a cursor. Returns false for the first such start, which creates the subscription.</summary>
    public bool OnBegunAnew(ProcessHistory process, Instant at)
    {
        _anew.Add((process, at));
        return HasBegunAnew;
    }

    /// <summary>Whether a node that keeps the cursor has run undisturbed since before the last process of the subscription ended.</summary>
    public bool MustFindCursor(List<Run> runs, ProcessHistory next, Instant at)
    {
        if (kind == SubscriptionKind.Named)
            return runs is [.., var run] && run.At + history.SettleTime < run.Process.EndedAt && MustFindLastSave(run.Process, next, at);

        return _anew is [.., var (creator, createdAt)] && !history.IsTroubledSinceStart(next, Instant.Zero, at)
            && creator.IsCalm(createdAt, createdAt + history.SettleTime)
            && history.Processes.Exists(keeper => keeper.IsCalm(createdAt, at));
    }

    /// <summary>
    /// Whether the next process must find the last saved cursor, because it has the same file or can reach a node that was connected to the
    /// last process when that ended.
    /// </summary>
    public bool MustFindLastSave(ProcessHistory last, ProcessHistory next, Instant at)
    {
        if (last.File is not null && last.File == next.File)
            return true;

        var end = Instant.Min(Instant.Min(last.StoppingAt, last.EndedAt), at);
        if (!SharesCursors || last.IsTroubled(end + -history.SettleTime, Instant.Min(last.EndedAt, at)))
            return false;
        if (history.IsTroubledSinceStart(next, Instant.Zero, at))
            return false;

        var keepers = history.Processes.Count(keeper => keeper != last && keeper.IsCalm(end + -history.SettleTime, at));
        var nodes = history.Processes.DistinctBy(process => process.Node).Count();
        return keepers > Math.Max(0, nodes - AllKeepCursors) || history.IsOnlyRolling(end, at, exceptNode: last.Node);
    }

    /// <summary>Whether an intact file holds the cursor of one of these runs.</summary>
    public bool FileHasCursor(IEnumerable<Run> runs) => runs.Any(FileHasCursor);

    /// <summary>
    /// Returns the time from which messages must be delivered. A subscription that restarts without a cursor must receive earlier messages
    /// only if a file holds its earlier cursor.
    /// </summary>
    public Instant OwedSince(List<Run> runs)
    {
        var (since, lineageStart) = (Instant.Zero, 0);
        foreach (var (_, at) in _anew.Skip(1))
        {
            var next = runs.FindIndex(run => run.At >= at) is >= 0 and var index ? index : runs.Count;
            var lineage = runs[lineageStart..next];
            if (lineage.Find(FileHasCursor) is { } kept)
                since = Instant.Max(since, LastAnewBetween(lineage[0].At, kept.At));
            else
                (since, lineageStart) = (Instant.Max(since, at), next);
        }

        return since;
    }

    public Excuse? OfRepetition(List<Run> runs, ProcessHistory earlier, Instant earlierAt, Instant at)
    {
        if (kind == SubscriptionKind.Named)
        {
            var between = runs.SkipWhile(run => run.Process != earlier).ToArray();
            var mustFindAll = between.Zip(between.Skip(1), (last, next) => MustFindLastSave(last.Process, next.Process, next.At));
            return mustFindAll.All(mustFind => mustFind) ? null : Excuse.LastSaveAway;
        }

        if (kind == SubscriptionKind.Plain)
            return null;
        if (history.Processes.Exists(each => each.Troubles.Exists(trouble => MayHaveSplit(each, trouble, earlierAt, at))))
            return Excuse.TwoHalves;

        var isKept = history.Processes.Exists(keeper => keeper.IsCalm(earlierAt + -history.SettleTime, at))
            || history.IsOnlyRolling(earlierAt, at, exceptNode: "");
        return isKept ? null : Excuse.LastSaveAway;
    }

    /// <param name="message">A message that was lost without a gap.</param>
    /// <param name="runs">The runs of the subscription.</param>
    /// <param name="followedSince">The time at which the subscription first received a message from the same publisher process.</param>
    public Excuse? OfLoss(MessageHistory message, List<Run> runs, Instant followedSince)
    {
        var publisher = message.Publisher;
        var lastRuns = runs.FindAll(run => run.Process.EndedAt == Instant.Never);
        if (IsKeptAtEnd(message) || message.Holders.Exists(holder => lastRuns.Exists(run => run.Process == holder.Process)))
            return null;
        if (publisher.File is not null)
            return Excuse.FileLost;

        // A witness has followed the publisher for this subscription, and can still report its end.
        var hasWitness = runs.Exists(run => run.Process != publisher && run.Process.IsLeftAtEnd
            && history.GetInTouch(run.Process, publisher, Instant.Max(followedSince, run.At)));
        if (!hasWitness || _anew.Skip(1).Any(anew => anew.At > followedSince))
            return Excuse.UnknownPublisher;

        // If all other nodes are cut off, so is the publisher.
        var hasCrashed = !publisher.HasStoppedInOrder || publisher.IsTroubled(message.At, publisher.EndedAt)
            || !history.Processes.Exists(other => other != publisher && other.IsCalm(publisher.EndedAt, publisher.EndedAt));
        var isInFlight = publisher.EndedAt - message.At < CrashWindow;
        return hasCrashed && isInFlight && history.Processes.Exists(other => SeesEndOf(other, publisher)) ? Excuse.InFlightAtCrash : null;
    }

    /// <summary>
    /// Whether a plain subscriber must receive a message. It must miss nothing while it and the publisher run, unless an outage lasts
    /// longer than half the retention.
    /// </summary>
    public bool IsOwedToPlain(MessageHistory message, ProcessHistory subscriber)
    {
        var (from, publisher) = (message.At + -history.SettleTime, message.Publisher);
        if (subscriber.IsCalm(from, message.At + (3 * history.SettleTime)) && publisher.IsCalm(from, message.At + history.SettleTime))
            return true;

        var troubles = subscriber.Troubles.Concat(publisher.Troubles).Where(trouble => trouble.To >= from).ToArray();
        return subscriber.EndedAt == Instant.Never && publisher.EndedAt == Instant.Never
            && history.AreInTouch(subscriber, publisher, message.At)
            && troubles.All(trouble => trouble.To < message.At + (history.Retention / 2));
    }

    /// <summary>Whether a subscriber could have fetched a message at a time.</summary>
    public bool IsInReach(MessageHistory message, ProcessHistory subscriber, Instant at)
    {
        var isRecent = at - message.At < history.Retention - history.SettleTime;
        var holders = message.Holders.Append((Process: message.Publisher, message.At)).ToArray();
        var isHandedOver = isRecent && history.IsCluster && message.Publisher.Node != subscriber.Node
            && history.IsOnlyRolling(message.At, at, subscriber.Node) && !history.IsTroubledSinceStart(subscriber, Instant.Zero, at);
        return isHandedOver || history.Processes.Exists(process =>
            (process == subscriber || history.AreInTouch(process, subscriber, at)) && (IsInMemoryOf(process) || IsInFileOf(process)));

        bool IsInMemoryOf(ProcessHistory process) =>
            isRecent && holders.Any(holder => holder.Process == process && holder.At + history.SettleTime < at);

        bool IsInFileOf(ProcessHistory process) => process.File is not null
            && holders.Any(holder => holder.Process.File == process.File && holder.Process.IsCalm(holder.At, holder.At + CommitTime));
    }

    private bool FileHasCursor(Run run) => history.Processes.Exists(keeper => keeper.File is { IsIntact: true }
        && ((keeper == run.Process && kind == SubscriptionKind.Named)
            || (SharesCursors && history.GetInTouch(run.Process, keeper, run.At))));

    private bool SeesEndOf(ProcessHistory witness, ProcessHistory ended) =>
        witness != ended && witness.StartedAt < ended.EndedAt
        && witness.EndedAt > ended.EndedAt + (witness.File is null ? history.SettleTime / 10 : TimeSpan.Zero);

    private Instant LastAnewBetween(Instant after, Instant until) =>
        _anew.Select(anew => anew.At).LastOrDefault(at => at > after && at <= until, Instant.Zero);

    /// <summary>
    /// Whether an outage may have split a group in two. Another node takes over the group after a long outage, or immediately if that node
    /// starts during a partition.
    /// </summary>
    private bool MayHaveSplit(ProcessHistory process, (Instant From, Instant To) trouble, Instant from, Instant to) =>
        trouble.From <= to && Instant.Min(trouble.To, process.EndedAt) + (2 * LongTrouble) >= from
        && (Instant.Min(trouble.To, process.EndedAt) - trouble.From > LongTrouble
            || (trouble.To - trouble.From > history.SettleTime / 4
                && history.Processes.Exists(each => each.StartedAt > trouble.From + -history.SettleTime && each.StartedAt < trouble.To)));
}
