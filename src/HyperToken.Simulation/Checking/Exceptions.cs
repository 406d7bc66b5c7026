using HyperToken.Overlay;

namespace HyperToken.Simulation.Checking;

/// <summary>Says where the promises to one subscription end. Each rule looks only at the faults, never at what the nodes made of them.</summary>
internal sealed class Exceptions(ServiceHistory history, SubscriptionKind kind)
{
    /// <summary>A publisher that is replaced this soon after its last answer counts as crashed, and not as cut off.</summary>
    private static readonly TimeSpan CrashWindow = TimeSpan.FromSeconds(25);

    /// <summary>After so long, the cluster may have downed a node that still runs.</summary>
    private static readonly TimeSpan LongTrouble = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan CommitTime = TimeSpan.FromSeconds(1);

    /// <summary>In a larger cluster, not every member keeps a named subscription's cursor.</summary>
    private const int AllKeepCursors = 4;

    private readonly List<(ProcessHistory Process, Instant At)> _anew = [];

    /// <summary>Whether the subscription has begun without a cursor more than once.</summary>
    public bool HasBegunAnew => _anew.Count > 1;

    public Instant CreatedAt => _anew.Count > 0 ? _anew[0].At : Instant.Never;

    private bool SharesCursors => history.IsCluster || kind == SubscriptionKind.Group;

    /// <summary>Whether a process that runs to the end or an intact file has a message, so that nobody needs to guess at its loss.</summary>
    public static bool IsKeptAtEnd(MessageHistory message) =>
        message.Publisher is { EndedAt.Micros: long.MaxValue } or { File.LostAt.Micros: long.MaxValue }
        || message.Holders.Exists(holder => holder.Process.File is { LostAt.Micros: long.MaxValue } && holder.At + CommitTime < holder.Process.EndedAt
            && !holder.Process.IsTroubled(holder.At, holder.At + CommitTime));

    /// <summary>Returns false the first time, which is the creation of the subscription.</summary>
    public bool OnBegunAnew(ProcessHistory process, Instant at)
    {
        _anew.Add((process, at));
        return HasBegunAnew;
    }

    /// <summary>Whether a node that keeps the cursor has run undisturbed since before the last process of the subscription ended.</summary>
    public bool MustFindCursor(List<Run> runs, ProcessHistory next, Instant at)
    {
        if (kind == SubscriptionKind.Named)
            return runs.Count > 0 && runs[^1].At + history.SettleTime < runs[^1].Process.EndedAt && MustFindLastSave(runs[^1].Process, next, at);

        return _anew is [.., var (creator, createdAt)] && !history.IsTroubledSinceStart(next, Instant.Zero, at)
            && creator.IsCalm(createdAt, createdAt + history.SettleTime) && history.Processes.Exists(keeper => keeper.IsCalm(createdAt, at));
    }

    /// <summary>Whether a node that was in touch with one process at its end is in touch with the next one at its start.</summary>
    public bool MustFindLastSave(ProcessHistory last, ProcessHistory next, Instant at)
    {
        if (last.File is not null && last.File == next.File)
            return true;

        var end = Instant.Min(Instant.Min(last.StoppingAt, last.EndedAt), at);
        if (!SharesCursors || last.IsTroubled(end + -history.SettleTime, Instant.Min(last.EndedAt, at)) || history.IsTroubledSinceStart(next, Instant.Zero, at))
            return false;

        var keepers = history.Processes.Count(keeper => keeper != last && keeper.IsCalm(end + -history.SettleTime, at));
        var nodes = history.Processes.DistinctBy(process => process.Node).Count();
        return keepers > Math.Max(0, nodes - AllKeepCursors) || history.IsOnlyRolling(end, at, exceptNode: last.Node);
    }

    /// <summary>Whether a file that is still intact has got the cursor of one of these runs.</summary>
    public bool FileHasCursor(IEnumerable<Run> runs) => runs.Any(run => history.Processes.Exists(keeper =>
        keeper.File is { LostAt.Micros: long.MaxValue }
        && ((keeper == run.Process && kind == SubscriptionKind.Named) || (SharesCursors && history.GetInTouch(run.Process, keeper, run.At)))));

    /// <summary>A subscription that begins anew is owed earlier messages only if a file has its earlier cursor.</summary>
    public Instant OwedSince(List<Run> runs)
    {
        var since = Instant.Zero;
        var lineage = 0;
        foreach (var (process, at) in _anew.Skip(1))
        {
            var first = runs.FindIndex(run => run.At >= at);
            var earlier = first < 0 ? runs[lineage..] : runs[lineage..first];
            if (!FileHasCursor(earlier))
                (since, lineage) = (Instant.Max(since, at), first < 0 ? runs.Count : first);
            else
                since = Instant.Max(since, earlier.First(run => FileHasCursor([run])) is var kept && AnewBetween(earlier[0].At, kept.At) is { } lost ? lost : since);
        }

        return since;
    }

    public Excuse? OfRepetition(List<Run> runs, ProcessHistory earlier, Instant earlierAt, Instant at)
    {
        if (kind == SubscriptionKind.Named)
        {
            var between = runs.SkipWhile(run => run.Process != earlier).ToArray();
            return between.Zip(between.Skip(1)).All(pair => MustFindLastSave(pair.First.Process, pair.Second.Process, pair.Second.At)) ? null : Excuse.LastSaveAway;
        }

        if (kind == SubscriptionKind.Plain)
            return null;
        if (history.Processes.Exists(each => each.Troubles.Exists(trouble => MayHaveSplit(each, trouble, earlierAt, at))))
            return Excuse.TwoHalves;

        var isKept = history.Processes.Exists(keeper => keeper.IsCalm(earlierAt + -history.SettleTime, at)) || history.IsOnlyRolling(earlierAt, at, exceptNode: "");
        return isKept ? null : Excuse.LastSaveAway;
    }

    /// <param name="message">A message that was lost without a gap.</param>
    /// <param name="runs">The runs of the subscription.</param>
    /// <param name="followedSince">The time at which the subscription first got a message of the same process.</param>
    public Excuse? OfLoss(MessageHistory message, List<Run> runs, Instant followedSince)
    {
        var publisher = message.Publisher;
        if (IsKeptAtEnd(message) || message.Holders.Exists(holder => holder.Process.EndedAt == Instant.Never && runs.Exists(run => run.Process == holder.Process)))
            return null;
        if (publisher.File is not null)
            return Excuse.FileLost;

        // A witness has followed the publisher, and can still tell the subscription of it in the end.
        var witnesses = history.Processes.FindAll(process =>
            process != publisher && process is { EndedAt.Micros: long.MaxValue } or { File.LostAt.Micros: long.MaxValue }
            && runs.Exists(run => run.Process == process && history.GetInTouch(process, publisher, Instant.Max(followedSince, run.At))));
        if (witnesses.Count == 0 || _anew.Skip(1).Any(anew => anew.At > followedSince))
            return Excuse.UnknownPublisher;

        var isSeenToCrash = !publisher.HasStoppedInOrder || publisher.IsTroubled(message.At, publisher.EndedAt);
        return isSeenToCrash && publisher.EndedAt - message.At < CrashWindow && history.Processes.Exists(other =>
            other != publisher && other.StartedAt < publisher.EndedAt && other.EndedAt > publisher.EndedAt && (other.File is not null || other.EndedAt > publisher.EndedAt + (history.SettleTime / 10)))
            ? Excuse.InFlightAtCrash
            : null;
    }

    /// <summary>A plain subscriber misses nothing while it and the publisher run, unless a trouble outlasts half the retention.</summary>
    public bool IsOwedToPlain(MessageHistory message, ProcessHistory subscriber)
    {
        var (from, publisher) = (message.At + -history.SettleTime, message.Publisher);
        if (subscriber.IsCalm(from, message.At + (3 * history.SettleTime)) && publisher.IsCalm(from, message.At + history.SettleTime))
            return true;

        var troubles = subscriber.Troubles.Concat(publisher.Troubles).Where(trouble => trouble.To >= from).ToArray();
        return subscriber.EndedAt == Instant.Never && publisher.EndedAt == Instant.Never && history.AreInTouch(subscriber, publisher, message.At)
            && troubles.All(trouble => trouble.To < message.At + (history.Retention / 2));
    }

    /// <summary>Whether a subscriber could have fetched a message at a time.</summary>
    public bool IsInReach(MessageHistory message, ProcessHistory subscriber, Instant at)
    {
        var isRecent = at - message.At < history.Retention - history.SettleTime;
        var holders = message.Holders.Append((Process: message.Publisher, message.At)).ToArray();
        return history.Processes.Exists(process => (process == subscriber || history.AreInTouch(process, subscriber, at)) && holders.Any(holder =>
                (isRecent && holder.Process == process && holder.At + history.SettleTime < at)
                || (process.File is not null && holder.Process.File == process.File && holder.Process.IsCalm(holder.At, holder.At + CommitTime))))
            || (isRecent && history.IsCluster && message.Publisher.Node != subscriber.Node && history.IsOnlyRolling(message.At, at, subscriber.Node)
                && !history.IsTroubledSinceStart(subscriber, Instant.Zero, at));
    }

    private Instant? AnewBetween(Instant after, Instant until) =>
        _anew.Where(anew => anew.At > after && anew.At <= until).Select(anew => (Instant?)anew.At).LastOrDefault();

    /// <summary>Another node takes a group over after a long trouble. A node that starts during a partition does so at once.</summary>
    private bool MayHaveSplit(ProcessHistory process, (Instant From, Instant To) trouble, Instant from, Instant to) =>
        trouble.From <= to && Instant.Min(trouble.To, process.EndedAt) + (2 * LongTrouble) >= from
        && (Instant.Min(trouble.To, process.EndedAt) - trouble.From > LongTrouble
            || (trouble.To - trouble.From > history.SettleTime / 4
                && history.Processes.Exists(other => other.StartedAt > trouble.From + -history.SettleTime && other.StartedAt < trouble.To)));
}
