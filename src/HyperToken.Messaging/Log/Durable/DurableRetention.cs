using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Decides what a node deletes of one durable topic. A replica deletes only what all subscriptions have confirmed. Any other node deletes
/// only what the replicas have acknowledged. If that frees too little, the topic is full.
/// </summary>
internal sealed class DurableRetention(
    LogContext context, DurableTopic topic, StreamCatalog catalog, LogPartners partners, DurableMembers members, DurableStorage storage)
{
    /// <summary>A topic with this many streams counts as full, because each takes space in every cursor.</summary>
    public const int MaxStreams = 8192;

    /// <summary>Inventories list the ranges between parked messages. Beyond this many, the messages in between stay too.</summary>
    private const int MaxReleasedRanges = 2048;

    /// <summary>One commit deletes about this much, because publishers wait for it.</summary>
    private const int StepBytes = 4 << 20;

    /// <summary>After a change of replicas, the other members get this long to bring the cursors that they know.</summary>
    private static readonly TimeSpan CursorWait = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan ExpiryInterval = TimeSpan.FromSeconds(10);

    private readonly UnheardMembers _unheard = new(context, topic, partners, members);
    private DurableBacklog _backlog = new(topic, []);
    private (CursorCopy[] Cursors, int Streams) _backlogOf = ([], 0);
    private Instant _expireAt;

    /// <summary>Whether the replicas have all unconfirmed messages of this node, which is none itself.</summary>
    public bool IsHandedOver => topic.Streams.All(stream => stream.Unconfirmed(stream.Held).Except(AcknowledgedOf(stream)).IsEmpty);

    private TimeSpan KeepFor => topic.KeepsOnlyBacklog || topic.Streams.Count > MaxStreams / 4 ? ExpiryInterval
        : topic.Declaration.KeepFor ?? (storage.IsFile ? context.Settings.KeepFor : context.PeerSettings.Broadcast.Repair.Window);

    private bool IsFull => topic.Bytes >= topic.KeepBytes || topic.Streams.Count >= MaxStreams;

    /// <summary>Whether a topic has so many streams that some node may have forgotten released ones early.</summary>
    public static bool IsCrowded(DurableTopic topic) => topic.Streams.Count > MaxStreams / 8;

    public void Review(bool isDraining, bool isStopping)
    {
        _unheard.Update();
        if (topic.IsReplica || isDraining || storage.IsFailing)
            FollowCursors();

        if (!isStopping && Delete() && !storage.IsFailing)
        {
            topic.NeedsReview = true;
            context.WakeAt(context.Now);
            return;
        }

        var cause = !(IsFull || IsSpaceTakenByBacklog()) ? ""
            : topic.KeepsNewMessages ? _backlog.DescribeObstacle(topic.Streams)
            : "its replicas take no more copies";
        if (cause.Length > 0 && cause != topic.FullBecause && !isDraining)
        {
            context.Warn($"full {topic.Name}", $"The durable topic '{topic.Name}' is full on this node, because {cause}. Publishers may be "
                + "refused. Work off the backlog, delete subscriptions that are no longer used, or raise the topic's keep-bytes.");
        }

        topic.FullBecause = cause;
    }

    /// <summary>Retires the streams of which nothing is left. Call it at each tick.</summary>
    public void ExpireStreams()
    {
        foreach (var stream in topic.Streams.ToArray())
        {
            stream.LastAtTicks = (stream.Last, stream.LastAtTicks.One, stream.LastAtTicks.Two);
            stream.StoredConfirmations.Prune(stream, context.Now);
            AdvanceWithholding(stream);
            var isSurplus = topic.Streams.Count > MaxStreams / 4 && stream.Released.Contains(1, stream.Last)
                && !stream.IsOwn && (stream.Publisher is not { } publisher || partners.Find(publisher) is null);
            var isExpiring = isSurplus || stream.ForgetAt < context.Now + DurablePublisher.MaxIdleTime;
            var getsInventories = topic.IsReplica || topic.IsRead;
            if (!stream.Held.IsEmpty || (isExpiring && getsInventories && members.All.Any(each => !each.HeldOf(stream).IsEmpty)))
                stream.ForgetAt = context.Now + context.Settings.RememberStreamsFor;
            else if ((isSurplus || stream.ForgetAt <= context.Now) && members.AllRespond && context.Now >= topic.ReplicasSince + CursorWait)
                Forget(stream);
        }
    }

    /// <inheritdoc cref="DurableStorage.TryMakeSpace"/>
    public bool TryMakeSpace()
    {
        // The cursors in this node's own file may lack a new or a rewound subscription.
        if (context.Now < members.KnownSince + CursorWait)
            return false;

        var before = topic.Bytes;
        FollowCursors();
        Release(stream => stream.Confirmed, before / 4, expiredBefore: Instant.Zero);
        return topic.Bytes < before;
    }

    /// <summary>Updates what the subscriptions have confirmed.</summary>
    public void FollowCursors()
    {
        if (_backlogOf.Streams == topic.Streams.Count
            && _backlogOf.Cursors.SequenceEqual(topic.Cursors, ReferenceEqualityComparer.Instance))
            return;

        var backlog = new DurableBacklog(topic, topic.Cursors);
        var hasNewSubscription = backlog.Names.Except(_backlog.Names).Any();
        _backlog = backlog;
        _backlogOf = (topic.Cursors, topic.Streams.Count);
        topic.IsWhollyRead = backlog.IsWhollyRead;
        foreach (var stream in topic.Streams)
        {
            stream.Confirmed = backlog.ConfirmedOf(stream);
            stream.Unclaimed = hasNewSubscription ? new RangeSet() : stream.Unclaimed;
        }
    }

    /// <summary>
    /// Whether this replica will be full when it has fetched the backlog. If publishers took that room, the old replicas could not hand
    /// over. Inventories list no sizes, so the messages that this node has give the average.
    /// </summary>
    private bool IsSpaceTakenByBacklog()
    {
        var lacking = !topic.IsReplica ? 0 : topic.Streams.Sum(stream => stream.Unconfirmed(members.LackingOf(stream)).Count);
        topic.LacksBacklog = lacking > 0;
        if (lacking == 0 || topic.Bytes == 0)
            return false;

        var averageBytes = (double)topic.Bytes / topic.Streams.Sum(stream => stream.Held.Count);
        return averageBytes * (lacking + topic.Streams.Sum(stream => stream.Unconfirmed(stream.Held).Count)) >= topic.KeepBytes;
    }

    /// <summary>Returns true if more is to be done.</summary>
    private bool Delete()
    {
        if (DeleteObsolete())
            return true;

        // A node that has resigned may return with its file, so it deletes only to make room for what it still publishes.
        if (topic.HasResigned && storage.IsFile && !topic.IsNearlyFull)
            return false;
        if (storage.IsFailing)
            TryMakeSpace();

        var mayRelyOnOthers = topic.OtherReplicas.Length >= topic.Declaration.Copies && (!storage.IsFile || topic.HasOtherReplicaWithFile);
        if (!topic.IsReplica)
            return mayRelyOnOthers && !topic.IsRegularReplica && Delete(AcknowledgedOf, topic.Bytes);

        // Where enough files have room, a replica without one must not stop its own publisher.
        var mayOverflow = topic is { IsBesideFiles: true, TakesCopies: false } && mayRelyOnOthers;
        return (context.Now >= topic.ReplicasSince + CursorWait && Release()) || (mayOverflow && Delete(AcknowledgedOf, topic.Overflow));
    }

    /// <summary>Deletes confirmed messages that have expired or are in the way. Returns true if more is to be done.</summary>
    private bool Release()
    {
        // Without a file, the confirmed messages of all topics share one budget.
        var sharedExcess = storage.IsFile || topic.Declaration.KeepBytes is not null
            ? 0
            : catalog.DurableTopics.Sum(each => each.Declaration.KeepBytes is null ? each.Bytes : 0) - topic.KeepBytes;
        var excess = Math.Max(sharedExcess, topic.IsNearlyFull ? topic.Bytes - (topic.KeepBytes * 3 / 4) : 0);
        if (excess <= 0 && context.Now < _expireAt)
            return false;

        // Age alone is no reason to hurry, so it waits for every member's cursors.
        var expiredBefore = _unheard.Addresses is [] ? context.Now - KeepFor : Instant.Zero;
        if (Release(stream => stream.Confirmed, excess, expiredBefore))
            return true;

        _expireAt = context.Now + ExpiryInterval;
        if (!topic.Cursors.Any(IsOfDepartedNode))
            return false;
        // A successor may never come, so the cursor of a departed node holds a message only for a time, and only while there is room.
        var withoutDeparted = new DurableBacklog(topic, topic.Cursors.Where(copy => !IsOfDepartedNode(copy)));
        var heldSince = Instant.Min(expiredBefore, context.Now - context.Settings.KeepFor);
        return Release(withoutDeparted.ConfirmedOf, IsFull ? topic.KeepBytes / 8 : 0, heldSince);
    }

    private bool Release(Func<DurableStream, RangeSet> confirmedOf, long bytes, Instant expiredBefore)
    {
        var budget = StepBytes;
        var hasReleased = false;
        foreach (var (stream, header) in OldestFirst(stream => confirmedOf(stream).Except(stream.Unclaimed)))
        {
            var entry = header.Entry;
            var isReleased = stream.Released.Contains(entry.First, entry.Last);
            if (budget <= 0 || (bytes <= 0 && entry.At >= expiredBefore && !isReleased))
                break;
            if (stream.Released.Ranges.Count >= MaxReleasedRanges && !stream.Released.Overlaps(entry.First - 1, entry.Last + 1))
                continue;

            budget -= DurableStorage.SizeOf(header);
            if (!_backlog.IsWhollyRead && !(storage.Read(stream, entry.First, bytes: 1) is [var whole] && _backlog.Claims(whole)))
            {
                stream.Unclaimed.Add(entry.First, entry.Last);
                continue;
            }

            bytes -= DurableStorage.SizeOf(header);
            storage.Remove(stream, header);
            if (isReleased || IsLeftToFiles(stream, entry))
                continue;

            stream.Released.Add(entry.First, entry.Last);
            hasReleased = true;
        }

        if (hasReleased && context.Now >= _unheard.Since + CursorWait)
        {
            context.Warn($"unheard {topic.Name}", $"This node deletes confirmed messages of '{topic.Name}' to make room, although "
                + $"{LifeCycleText.OfSilence(_unheard.Addresses)}. A subscription that is known only there may miss them.");
        }

        storage.Commit();
        return budget <= 0;
    }

    /// <summary>Whether a confirmed entry stays available to new subscriptions, although this node deletes it.</summary>
    private bool IsLeftToFiles(DurableStream stream, LogEntry entry) =>
        topic.KeepsOnlyBacklog && stream.Confirmed.Contains(entry.First, entry.Last)
        && topic.OtherReplicas.Any(member => member.Profile?.HasFile == true && member.HeldOf(stream).Contains(entry.First, entry.Last));

    private bool DeleteObsolete()
    {
        var count = topic.Streams.Where(stream => !stream.Obsolete.IsEmpty).Sum(stream => stream.Held.Intersect(stream.Obsolete).Count);
        if (count == 0)
            return false;

        context.Warn($"drops {topic.Name}", $"This node deletes {count} messages of '{topic.Name}'. An operator has purged them, "
            + "or they were confirmed and have expired while its file was away.");
        return Delete(stream => stream.Obsolete, long.MaxValue);
    }

    private bool Delete(Func<DurableStream, RangeSet> rangesOf, long bytes)
    {
        var budget = StepBytes;
        foreach (var (stream, header) in OldestFirst(rangesOf))
        {
            if (budget <= 0 || (bytes -= DurableStorage.SizeOf(header)) < 0)
                break;
            storage.Remove(stream, header);
            budget -= DurableStorage.SizeOf(header);
        }

        storage.Commit();
        return budget <= 0;
    }

    /// <summary>Returns what all replicas have.</summary>
    private RangeSet AcknowledgedOf(DurableStream stream) => topic.Needed(topic.OtherReplicas)
        .Select(member => member.CopyOf(topic).Settled.GetValueOrDefault(stream) ?? new RangeSet())
        .DefaultIfEmpty(new RangeSet())
        .Aggregate((common, next) => common.Intersect(next));

    /// <summary>Enumerates the held entries that lie wholly within the given ranges.</summary>
    private IEnumerable<(DurableStream Stream, EntryHeader Header)> OldestFirst(Func<DurableStream, RangeSet> rangesOf)
    {
        var fronts = new PriorityQueue<(DurableStream Stream, RangeSet Ranges, EntryHeader Header), Instant>();
        foreach (var stream in topic.Streams.Where(each => !each.Held.IsEmpty))
            EnqueueFirst(stream, stream.Held.Between(1, stream.Last).Intersect(rangesOf(stream)));
        while (fronts.TryDequeue(out var front, out _))
        {
            if (front.Ranges.Contains(front.Header.Entry.First, front.Header.Entry.Last))
                yield return (front.Stream, front.Header);
            front.Ranges.Remove(1, front.Header.Entry.Last);
            EnqueueFirst(front.Stream, front.Ranges);
        }

        void EnqueueFirst(DurableStream stream, RangeSet ranges)
        {
            if (storage.ReadHeader(stream, ranges.First) is { } header)
                fronts.Enqueue((stream, ranges, header), header.Entry.At);
        }
    }

    private bool IsOfDepartedNode(CursorCopy copy) => copy.Cursor.Name.IsOfDepartedNode(context.ClusterAddress, partners.MembersWithPeers);

    private void AdvanceWithholding(DurableStream stream)
    {
        if (stream.WithheldUntil == Instant.Never)
            stream.WithholdAtMostUntil(members.KnownSince + context.Settings.GapTimeout);
        if (stream.IsStoredAsWithheld && stream.WithheldUntil <= context.Now)
            storage.Save(stream);
    }

    private void Forget(DurableStream stream)
    {
        foreach (var copy in members.All.Select(member => member.CopyOf(topic)))
        {
            copy.Held.Remove(stream);
            copy.Settled.Remove(stream);
        }

        storage.Forget(stream);
        catalog.ForgetDurable(stream);

        // Only a replica knows the cursors, and what the other members still hold.
        if (!topic.IsReplica)
            return;

        // Confirmed messages may have left with their holders, so that nobody has released them.
        var hasExpired = topic.IsWhollyRead && stream.LastAt + (topic.Declaration.KeepFor ?? context.Settings.KeepFor) < context.Now;
        storage.Retire(topic, stream.Id, hasExpired ? stream.Released.Union(stream.Confirmed) : stream.Released);
    }
}
