using HyperToken.Messaging.Log;
using HyperToken.Overlay;

namespace HyperToken.Simulation.Checking;

/// <summary>
/// Checks the delivery guarantees of one subscription across all its processes. Report events to it in chronological order.
/// </summary>
internal sealed class SubscriptionChecker(ServiceHistory history, SubscriptionKind kind, string name, string topic)
{
    public const string NoSilentLoss = "an accepted message is handled, or reported as a gap";
    public const string NoFalseGap = "no gap names a message that a live node has";
    public const string RedeliveriesMarked = "every repetition is marked";
    public const string Order = "a subscriber gets each publisher's messages in order";
    public const string KeyOrder = "no message overtakes an unfinished one with its key";
    public const string NotHeldUp = "a healthy message never waits for good for one with which it has no order";
    public const string Progress = "a subscription moves";
    public const string CursorFound = "a cursor that is kept is found";
    public const string LostCursorWarns = "a subscription that has lost its cursor warns";
    public const string GracefulShutdown = "an orderly stop repeats nothing";
    public const string FewNeedlessMarks = "marks cover a few seconds";

    /// <summary>
    /// An upper bound on the time that a limit covers. A limit is the range of messages that a subscription may deliver before it saves its
    /// cursor again.
    /// </summary>
    private static readonly TimeSpan LimitTime = TimeSpan.FromSeconds(6);

    private readonly Queue<Instant> _recentUnmarkedAt = [];
    private readonly Dictionary<MessageHistory, Receipt> _receipts = [];
    private readonly Dictionary<ProcessHistory, Instant> _firstReceiptOf = [];
    private readonly Dictionary<(ProcessHistory Subscriber, ProcessHistory Publisher), ulong> _latest = [];
    private readonly Dictionary<(ProcessHistory Publisher, int Key), ulong> _latestOfKey = [];

    /// <summary>The messages for which a handler failed or was slow, or that it could not read. They may be delivered late.</summary>
    private readonly HashSet<MessageHistory> _failedOrSlow = [];
    private readonly HashSet<MessageHistory> _confirmed = [];

    /// <summary>The messages that were parked or unreadable, so that later ones need not wait for them.</summary>
    private readonly HashSet<MessageHistory> _setAside = [];
    private readonly HashSet<MessageHistory> _unreadable = [];
    private readonly Dictionary<MessageHistory, (ProcessHistory Process, bool IsLast, Instant At)[]> _singleRuns = [];
    private readonly List<(ProcessHistory Process, MessageHistory Message)> _refusals = [];
    private readonly List<ReportedGap> _gaps = [];
    private readonly List<SubscriptionRun> _runs = [];
    private readonly GuaranteeExemptions _exemptions = new(history, kind);
    private int _peakMessagesPerLimit;
    private int _needlessMarks;
    private bool _isRewound;

    public SubscriptionKind Kind => kind;

    public string Topic => topic;

    /// <summary>Returns the key by which a message is ordered. Null if there are no keys.</summary>
    public Func<MessageHistory, int>? KeyOf { get; set; }

    /// <summary>The time of the subscription's latest message or gap.</summary>
    public Instant LastProgressAt { get; private set; }

    /// <summary>The number of different messages that were confirmed.</summary>
    public int ConfirmedCount => _confirmed.Count;

    /// <summary>Records that a process runs the subscription, or is a member of the group.</summary>
    /// <param name="process">The process.</param>
    /// <param name="deliverFrom">The time from which a new subscription must receive messages.</param>
    /// <param name="at">The time at which the subscription started in this process.</param>
    public void OnBegun(ProcessHistory process, Instant deliverFrom, Instant at)
    {
        _runs.Add(new SubscriptionRun(process, deliverFrom, at));
        _needlessMarks = 0;
    }

    /// <summary>Records that a process found no cursor. Call this before <see cref="OnBegun"/>.</summary>
    public void OnStartedWithoutCursor(ProcessHistory process, Instant at, bool hasWarned)
    {
        var mustFind = _exemptions.MustFindCursor(_runs, process, at);
        var isRestart = _exemptions.OnStartedWithoutCursor(process, at);
        if (!isRestart || _runs.Count == 0)
            return;

        if (mustFind)
            history.RecordViolation(CursorFound, at, $"{name} begins anew on {process}");
        else if (!hasWarned && !_exemptions.FileHasCursor(_runs))
            history.RecordViolation(LostCursorWarns, at, $"{name} begins anew on {process}");
    }

    /// <summary>Records that a handler has started on a message, and whether the message is marked as a possible redelivery.</summary>
    public void OnReceived(ProcessHistory process, MessageHistory message, bool isMarked, Instant at)
    {
        LastProgressAt = at;
        _firstReceiptOf.TryAdd(message.Publisher, at);
        if (message.IsRefused)
            history.RecordViolation(DurableChecker.RefusedStaysUnpublished, at, $"{name} on {process} gets {message}");
        CheckOrder(process, message, isMarked, at);
        CheckKeyOrder(process, message, at);
        if (_receipts.TryGetValue(message, out var earlier))
            CheckRedelivery(earlier, process, message, isMarked, at);
        else if (kind == SubscriptionKind.Named && !_failedOrSlow.Contains(message)
            && !_isRewound && !(isMarked && MayHaveWaited(message)))
            CheckMarks(process, isMarked, at);

        _receipts[message] = new Receipt(process, at);
    }

    public void OnConfirmed(ProcessHistory process, MessageHistory message, Instant at)
    {
        _confirmed.Add(message);
        if (_receipts[message] is var receipt && receipt.Process == process)
            receipt.ConfirmedAt = at;
    }

    /// <summary>
    /// Records that an attempt will fail or be slow. From then on, the message counts as handled only when it is confirmed.
    /// </summary>
    public void OnFailedOrSlow(MessageHistory message) => _failedOrSlow.Add(message);

    /// <summary>Records that a durable message has found no handler. It is kept, and later messages pass it.</summary>
    public void OnUnhandled(MessageHistory message)
    {
        _failedOrSlow.Add(message);
        _setAside.Add(message);
    }

    public void OnCursorResolved(ProcessHistory process, Instant at) => _exemptions.CursorUses.Add((process, at));

    /// <inheritdoc cref="GuaranteeExemptions.IsRegistered"/>
    public bool IsRegistered(ProcessHistory replica, Instant at) => _exemptions.IsRegistered(replica, at);

    public void OnParked(MessageHistory message) => _setAside.Add(message);

    /// <summary>Records that a member cannot read a message. If its process crashes, it may never hear of the gap.</summary>
    public void OnRefusedAsUnreadable(ProcessHistory process, MessageHistory message) => _refusals.Add((process, message));

    /// <summary>Records a single run, which counts as a failed attempt if the process is lost.</summary>
    public void OnSingleRun(ProcessHistory process, MessageHistory message, bool isLastAttempt, Instant at) =>
        _singleRuns[message] = [.. _singleRuns.GetValueOrDefault(message, []), (process, isLastAttempt, at)];

    /// <summary>Records that an operator has rewound the subscription.</summary>
    public void OnRewound() => _isRewound = true;

    public void OnUnreadable(ReportedGap gap, Instant at)
    {
        LastProgressAt = at;
        _gaps.Add(gap);
        foreach (var message in history.Messages.Where(gap.Covers))
        {
            _failedOrSlow.Add(message);
            _setAside.Add(message);
            _unreadable.Add(message);
        }
    }

    public void OnGap(ProcessHistory process, ReportedGap gap, Instant at)
    {
        LastProgressAt = at;
        var isRepeated = _gaps.Contains(gap);
        _gaps.Add(gap);
        var givenUp = isRepeated ? [] : Outstanding().Where(gap.Covers);
        if (givenUp.FirstOrDefault(message => _exemptions.IsFetchable(message, process, at)) is { } kept)
            history.RecordViolation(NoFalseGap, at, $"{name} on {process} gives up {kept}");
    }

    /// <summary>
    /// Returns the expected messages that were neither delivered nor reported as a gap, each with the exemption that applies, if any.
    /// </summary>
    public IEnumerable<(MessageHistory Message, Exemption? Excuse)> Missing()
    {
        var expectedSince = _exemptions.ExpectedSince(_runs);

        // A gap excuses nothing in a durable topic. A message that cannot be read waits for the subscriber's next process.
        var durable = Outstanding()
            .Where(message => message.Copies is { } copies && !(_unreadable.Contains(message) && copies.Surviving > 0))
            .Select(message => (message, history.Durable.AreDestroyed(message.Copies!) ? Exemption.AllCopiesLost : (Exemption?)null));
        return Outstanding().Where(message => message.Copies is null && !_gaps.Exists(gap => gap.Covers(message)))
            .Select(message => (Message: message, Excuse: message.At < expectedSince ? Exemption.CursorLost : ExemptionOf(message)))
            .GroupBy(each => each.Message.Publisher)
            .SelectMany(lost => ExceptUnnumberedGaps(lost.Key, [.. lost]))
            .Concat(durable);
    }

    /// <summary>Returns the healthy messages that are missing, and that have no order with an unhealthy one.</summary>
    public IEnumerable<MessageHistory> HeldUp(Func<MessageHistory, bool> isHealthy, Func<MessageHistory, bool> isReadable)
    {
        var unhealthy = history.Messages.FindAll(each => KeyOf is not null && each.Topic == topic && !isHealthy(each));

        // In a group, a message whose key cannot be read has an order with all others.
        if (kind == SubscriptionKind.Group && !unhealthy.TrueForAll(each => isReadable(each)))
            return [];

        var blockedKeys = unhealthy.Select(each => KeyOf!(each)).ToHashSet();
        return Missing().Where(each => each.Excuse is null).Select(each => each.Message)
            .Where(each => isHealthy(each) && !MayBeSetAside(each) && (KeyOf is null || !blockedKeys.Contains(KeyOf(each))));
    }

    public override string ToString() => name;

    /// <summary>Whether the subscription has yet to handle a message.</summary>
    public bool Awaits(MessageHistory message) => _runs.Count > 0 && message.IsAccepted && message.Topic == topic
        && !(_failedOrSlow.Contains(message) ? _confirmed.Contains(message) : _receipts.ContainsKey(message))
        && (message.Copies is { } copies && kind != SubscriptionKind.Plain
            ? copies.Release is not var (replica, at) || IsRegistered(replica, at)
            : message.At > DeliverFrom)
        && (kind != SubscriptionKind.Plain || _exemptions.MustReachPlainSubscriber(message, _runs[0].Process));

    public void Finish(Instant now)
    {
        foreach (var (message, exemption) in Missing())
        {
            if (exemption == Exemption.AllCopiesLost && !WasDoneWithBeforeStart(message))
                history.Durable.CheckLossIsReported(message, now);

            var guarantee = message.Copies is { } copies ? history.Durable.GuaranteeOf(copies) : NoSilentLoss;
            if (exemption is not null)
                history.Count(exemption.Value);
            else
                history.RecordViolation(guarantee, now, $"{name} lacks {message}");
        }
    }

    /// <summary>Whether a message had been confirmed, and its holders had stopped before they could know of this subscription.</summary>
    private bool WasDoneWithBeforeStart(MessageHistory message) =>
        message.Copies!.Holders.All(holder => holder.EndedAt < _runs[0].StartedAt)
        && history.Subscriptions.Any(other => other._confirmed.Contains(message));

    /// <summary>
    /// The time from which messages are expected. A group starts with its first dispatcher, which other members do not wait for.
    /// </summary>
    private Instant DeliverFrom =>
        kind == SubscriptionKind.Group ? Instant.Max(_runs[0].DeliverFrom, _exemptions.CreatedAt) : _runs[0].DeliverFrom;

    /// <summary>A limit has one end, so it also covers the messages of a blocked key that other keys have overtaken.</summary>
    private bool MayHaveWaited(MessageHistory message) => KeyOf is not null && _failedOrSlow.Any(each => KeyOf(each) == KeyOf(message));

    private bool MayBeSetAside(MessageHistory message) => _setAside.Contains(message) || MayHaveCrashed(message, onlyLastAttempt: true)
        || _refusals.Exists(each => each.Message == message && each.Process.EndedAt != Instant.Never && !each.Process.HasStoppedGracefully);

    private bool MayHaveCrashed(MessageHistory message, bool onlyLastAttempt) => _singleRuns.GetValueOrDefault(message, [])
        .Any(run => (run.IsLast || !onlyLastAttempt) && !run.Process.IsHealthy(run.At, run.At + (2 * history.SettleTime)));

    private IEnumerable<MessageHistory> Outstanding() => history.Messages.Where(Awaits);

    /// <summary>
    /// Removes the lost messages that gaps without sequence numbers account for. Gaps with counts cover all of them if the counts add up
    /// to the losses without an exemption, and otherwise none. Gaps without counts cover those that are exempt or that no node has
    /// retained. A mix of both kinds covers all.
    /// </summary>
    private (MessageHistory Message, Exemption? Excuse)[] ExceptUnnumberedGaps(
        ProcessHistory publisher, (MessageHistory Message, Exemption? Excuse)[] lost)
    {
        var gaps = _gaps.FindAll(gap => gap.FirstSequence == 0 && (gap.Publisher ?? publisher) == publisher);
        if (gaps.Count == 0)
            return lost;
        if (gaps.TrueForAll(gap => gap.Count is null))
            return Array.FindAll(lost, each => each.Excuse is null && GuaranteeExemptions.IsKeptAtEnd(each.Message));

        return gaps.Exists(gap => gap.Count is null) || gaps.Sum(gap => gap.Count) >= lost.Count(each => each.Excuse is null) ? [] : lost;
    }

    private Exemption? ExemptionOf(MessageHistory message) => kind == SubscriptionKind.Plain
        ? null
        : _exemptions.ForLoss(message, _runs, _firstReceiptOf.GetValueOrDefault(message.Publisher, Instant.Never));

    /// <summary>
    /// Checks each publisher's order. A named subscription without keys may deliver an earlier message only if it is marked, and only after
    /// a failed attempt, a rewind or a cursor that was found late. A plain subscription waits for a missing message only for a limited
    /// time, so a fault may reorder its messages.
    /// </summary>
    private void CheckOrder(ProcessHistory process, MessageHistory message, bool isMarked, Instant at)
    {
        var latest = _latest.GetValueOrDefault((process, message.Publisher));
        _latest[(process, message.Publisher)] = Math.Max(latest, message.Number);
        var mayGoBack = kind switch
        {
            SubscriptionKind.Named =>
                KeyOf is not null || (message.Copies is not null && _gaps.Exists(gap => gap.Covers(message)))
                || (isMarked && (_exemptions.HasRestartedWithoutCursor || _isRewound || _failedOrSlow.Contains(message)
                    || MayHaveCrashed(message, onlyLastAttempt: false))),
            SubscriptionKind.Plain =>
                process.HasOutage(message.At - history.SettleTime, at) || !message.Publisher.IsHealthy(message.At, at)
                || history.HasOutageBesidesJoining(message.Publisher, message.At - history.SettleTime, at),
            _ => true,
        };
        if (message.Number < latest && !mayGoBack)
            history.RecordViolation(Order, at, $"{name} on {process} gets {message} after number {latest}");
    }

    private void CheckKeyOrder(ProcessHistory process, MessageHistory message, Instant at)
    {
        if (KeyOf is null)
            return;

        var publisherAndKey = (message.Publisher, KeyOf(message));
        var latest = _latestOfKey.GetValueOrDefault(publisherAndKey);
        _latestOfKey[publisherAndKey] = Math.Max(latest, message.Number);
        if (message.Number < latest && !_confirmed.Contains(message) && !MayBeSetAside(message)
            && !_gaps.Exists(gap => gap.Covers(message))
            && !_exemptions.HasRestartedWithoutCursor && !_isRewound)
            history.RecordViolation(KeyOrder, at, $"{name} on {process} gets {message} after number {latest}");
    }

    /// <summary>
    /// Checks that few first deliveries are marked. A restart that finds the last saved cursor marks only the messages that its limit
    /// covers, for each publisher.
    /// </summary>
    private void CheckMarks(ProcessHistory process, bool isMarked, Instant at)
    {
        _needlessMarks = isMarked ? _needlessMarks + 1 : 0;
        if (!isMarked)
            _recentUnmarkedAt.Enqueue(at);
        while (_recentUnmarkedAt.TryPeek(out var oldest) && at - oldest > LimitTime)
            _recentUnmarkedAt.Dequeue();

        _peakMessagesPerLimit = Math.Max(_peakMessagesPerLimit, _recentUnmarkedAt.Count);
        var hasLatestCursor = !_exemptions.HasRestartedWithoutCursor && (process.File is null
            ? history.Processes.TrueForAll(each => each.File is null)
            : _runs.TrueForAll(run => run.Process.File == process.File));
        if (hasLatestCursor && _needlessMarks > _peakMessagesPerLimit + (2 * new LogSettings().SubscriberWindow * _firstReceiptOf.Count))
            history.RecordViolation(FewNeedlessMarks, at, $"{name} on {process} gets {_needlessMarks} marked messages for the first time");
    }

    private void CheckRedelivery(Receipt earlier, ProcessHistory process, MessageHistory message, bool isMarked, Instant at)
    {
        // Without a file, a node at a new address cannot tell its cursor from other vacant ones.
        var hasMoved = process.File is null && process.CursorNode != earlier.Process.CursorNode;

        // A stop does not wait for the late confirmation of a message that is parked already.
        var isNeedless =
            kind == SubscriptionKind.Named && earlier.IsFinal(history) && !_isRewound && !_setAside.Contains(message) && !hasMoved;
        if (isMarked && !isNeedless)
            return;

        if (_exemptions.ForRedelivery(_runs, earlier.Process, earlier.At, at) is { } exemption)
            history.Count(exemption);
        else
            history.RecordViolation(
                isMarked ? GracefulShutdown : RedeliveriesMarked, at, $"{name} on {process} gets {message}, which {earlier.Process} had");
    }

    private sealed record Receipt(ProcessHistory Process, Instant At)
    {
        public Instant ConfirmedAt { get; set; } = Instant.Never;

        /// <summary>Whether the message was confirmed in time for the last cursor save of a graceful shutdown.</summary>
        public bool IsFinal(ServiceHistory history) =>
            Process.HasStoppedGracefully && ConfirmedAt < Process.StoppingAt + (new LogSettings().DrainTimeout * 0.9)
            && !Process.HasOutage(Process.StoppingAt - history.SettleTime, Process.EndedAt);
    }
}

/// <summary>A process in which a subscription has begun.</summary>
/// <param name="Process">The process.</param>
/// <param name="DeliverFrom">The time from which a new subscription must receive messages.</param>
/// <param name="StartedAt">The time at which the subscription started in this process.</param>
internal sealed record SubscriptionRun(ProcessHistory Process, Instant DeliverFrom, Instant StartedAt);
