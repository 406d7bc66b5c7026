using HyperToken.Overlay;

namespace HyperToken.Simulation.Checking;

/// <summary>
/// Checks the guarantee of durable topics. The only excuse for a missing message is that faults have destroyed its copies. A graceful stop
/// is no fault: the node has to hand its copies to the nodes that stay, or to report their loss if none does.
/// </summary>
internal sealed class DurableChecker(ServiceHistory history)
{
    public const string AcceptedIsCopied = "an accepted durable message has two copies";
    public const string AcceptedIsOnDisk = "an accepted durable message is in a file";
    public const string NoLoss = "no durable message is lost while one of its copies survives";
    public const string StopLosesNothing = "a graceful stop loses no durable message";
    public const string LossIsReported = "a node that stops with last copies says so";
    public const string CopiesReplaced = "lost copies are replaced";
    public const string FullRefuses = "a full topic refuses";
    public const string RefusedStaysUnpublished = "a refused message is never delivered";

    /// <summary>Long enough to notice that a node is gone, and to copy a small backlog.</summary>
    private static readonly TimeSpan RepairTime = TimeSpan.FromSeconds(20);

    /// <summary>A node that has been a member for this long is known to the others.</summary>
    private static readonly TimeSpan JoinTime = TimeSpan.FromSeconds(1);

    public void OnAccepted(MessageHistory message, int neededCopies, bool needsFile, Instant at)
    {
        var copies = message.Copies!;
        copies.Needed = neededCopies;
        if (copies.Made < neededCopies)
            history.RecordViolation(AcceptedIsCopied, at, $"{message} has {copies.Made} of {neededCopies}");
        if (needsFile && copies.Holders.All(holder => holder.File is null))
            history.RecordViolation(AcceptedIsOnDisk, at, $"{message} is only in memory");
    }

    public void OnReleased(MessageHistory message, ProcessHistory replica, Instant at)
    {
        message.Copies!.Release ??= (replica, at);
        if (!history.Subscriptions.Any(each => each.Topic == message.Topic))
            history.RecordViolation(NoLoss, at, $"{replica} releases {message}, whose topic has never had a subscription");
    }

    /// <summary>Checks that each unconfirmed message has all its copies, if no fault has happened for a while.</summary>
    public void CheckCopies(int replicas, Instant now)
    {
        var since = now - RepairTime;
        var running = history.Processes.FindAll(process => process.EndedAt >= since);
        if (!running.TrueForAll(process => process.IsHealthy(since, now)))
            return;

        foreach (var message in history.Messages.Where(each => each is { IsAccepted: true, Copies.Release: null } && each.At < since))
        {
            var count = running.Count(message.Copies!.IsHeldBy);
            if (count > 0 && count < Math.Min(replicas, running.Count)
                && history.Subscriptions.Any(each => each.Awaits(message) && each.IsRegistered(running[0], now)))
                OnTooFewCopies(message, count, now);
        }
    }

    /// <summary>
    /// Whether faults have taken all copies of a message. They must have taken as many as were promised, or as nodes had stayed when a
    /// holder stopped. Nodes that delete too many copies themselves have no excuse.
    /// </summary>
    public bool AreDestroyed(CopyHistory copies)
    {
        if (copies.Surviving > 0 || copies.Holders.Count < copies.Needed)
            return false;

        var stops = GracefulStopsOf(copies);
        return copies.Holders.Count - stops.Length >= stops.Select(CountSuccessors).Append(copies.Needed).Min();
    }

    /// <summary>Names the guarantee that the loss of a message has violated.</summary>
    public string GuaranteeOf(CopyHistory copies) => copies.Surviving == 0 && GracefulStopsOf(copies) is not [] ? StopLosesNothing : NoLoss;

    /// <summary>Checks that somebody was told if all holders of a lost message have stopped gracefully, and without a file.</summary>
    public void CheckLossIsReported(MessageHistory message, Instant now)
    {
        if (message.Copies!.Holders.All(holder => holder is { File: null, HasStoppedGracefully: true, HasReportedLoss: false }))
            history.RecordViolation(LossIsReported, now, $"no holder of {message} has");
    }

    /// <summary>Returns the processes that have taken a copy with them although nothing was wrong with them.</summary>
    private ProcessHistory[] GracefulStopsOf(CopyHistory copies) =>
    [
        .. copies.Holders.Select(holder => holder.File is null ? holder : holder.File.DiscardedAfter).OfType<ProcessHistory>()
            .Where(last => last.HasStoppedGracefully && IsConnectedDuringStop(last, last)),
    ];

    private int CountSuccessors(ProcessHistory stopped) => history.Processes.Count(other =>
        other.IsHealthy(stopped.StoppingAt - JoinTime, stopped.EndedAt) && IsConnectedDuringStop(other, stopped)
        && !(other.File?.UnwritableUntil > stopped.StoppingAt));

    private bool IsConnectedDuringStop(ProcessHistory process, ProcessHistory stopped) =>
        !history.HasOutageBesidesJoining(process, stopped.StoppingAt - history.SettleTime, stopped.EndedAt);

    /// <summary>A reader's cache may only just have brought a lost message back, so it takes two checks.</summary>
    private void OnTooFewCopies(MessageHistory message, int count, Instant now)
    {
        if (message.Copies!.WereTooFew)
            history.RecordViolation(CopiesReplaced, now, $"{message} has {count}");

        message.Copies.WereTooFew = true;
    }
}

/// <summary>The copies of a message of a durable topic.</summary>
internal sealed class CopyHistory
{
    /// <summary>The processes that have stored it and not deleted it; for a file, only one of them.</summary>
    private readonly List<ProcessHistory> _holders = [];

    /// <summary>The number of copies that the publisher has promised.</summary>
    public int Needed { get; set; } = 1;

    public int Made { get; private set; }

    public bool WereTooFew { get; set; }

    public int Surviving => _holders.Count(holder => holder.IsRunningOrHasFile);

    /// <summary>The first replica that deleted it as confirmed, and when.</summary>
    public (ProcessHistory By, Instant At)? Release { get; set; }

    public IReadOnlyList<ProcessHistory> Holders => _holders;

    public bool IsHeldBy(ProcessHistory process) => _holders.Exists(holder => ShareStore(holder, process));

    public void OnStored(ProcessHistory process)
    {
        if (IsHeldBy(process))
            return;
        _holders.Add(process);
        Made++;
    }

    public void OnDeleted(ProcessHistory process) => _holders.RemoveAll(holder => ShareStore(holder, process));

    private static bool ShareStore(ProcessHistory one, ProcessHistory other) =>
        one == other || (one.File is not null && one.File == other.File);
}
