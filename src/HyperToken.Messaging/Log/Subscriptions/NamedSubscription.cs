using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Log;

/// <summary>
/// A durable subscription. It finds its cursor, and from there delivers the matching messages to a subscriber, a bounded number at a time.
/// </summary>
internal sealed class NamedSubscription
{
    private static readonly TimeSpan StopTimeoutWithoutCursor = TimeSpan.FromSeconds(1);

    private readonly LogContext _context;
    private readonly ReaderStart _start;
    private readonly StreamCatalog _catalog;
    private readonly CursorKeepers _keepers;
    private readonly LogReaders _readers;
    private readonly CursorSearch _search;
    private readonly Succession? _succession;
    private readonly DeliveryWindow _window;
    private readonly SubscriberChannel _channel;
    private readonly MessageLoader _loader;
    private readonly MessageFilter _filter;

    /// <summary>Null until the cursor search has enough responses.</summary>
    private Running? _running;
    private (LogEntry Entry, EnvelopeBody[]? Messages)? _decoded;
    private Instant _resolveStartDeadline;
    private Instant _stoppedAt = Instant.Never;
    private bool _isAnnounced;
    private bool _isDrained;
    private bool _needsAnotherTurn;
    private bool _hadCursor;

    public NamedSubscription(
        LogContext context, SubscriptionKey key, ReaderStart start, StreamCatalog catalog, LocalLog local, CursorKeepers keepers,
        LogReaders readers)
    {
        _context = context;
        Key = key;
        _start = start;
        _catalog = catalog;
        _keepers = keepers;
        _readers = readers;
        var node = key.IsGroup ? "" : context.Settings.NodeName;
        var name = new CursorName { Node = node, Topic = key.Topic, Name = key.Name, IsGroup = key.IsGroup };
        _search = keepers.BeginSearch(name);
        _succession = context.IsClusterMember && !key.IsGroup && !key.IsTransient ? new Succession(context, keepers, _search) : null;
        _window = new DeliveryWindow(context);
        _loader = new MessageLoader(readers.CreateDetached(key.Topic, gap => Subscriber.OnGap(gap)), catalog, local, _window);
        _channel = new SubscriberChannel(context, key, _window, _loader);
        _filter = new MessageFilter(key.Topic);
    }

    public SubscriptionKey Key { get; }

    public CursorName Name => _search.Name;

    public CursorHead Head => _running?.Lineage.Head ?? new CursorHead();

    /// <summary>The messages that are parked, failing or unreadable.</summary>
    public IEnumerable<Delivery> Failed => _window.All.Where(each => each.Failure is not null).Concat(_channel.Unreadable.Listed);

    public SubscriberChannel Subscriber => _channel;

    public bool IsStopping => _stoppedAt != Instant.Never;

    /// <summary>Whether the subscription has stopped, and has saved its cursor or given up.</summary>
    public bool HasEnded { get; private set; }

    public Instant NextDeadline =>
        _needsAnotherTurn ? Instant.Zero
        : _resolveStartDeadline > _context.Now ? _resolveStartDeadline
        : _running?.Writer.NextDeadline ?? Instant.Never;

    private bool IsDelivering => _channel.IsAttached && !IsStopping;

    /// <summary>Sets or replaces the subscriber. The new subscriber receives the unconfirmed messages of the previous one.</summary>
    public void Attach(ConsumerRequest subscriber)
    {
        _stoppedAt = Instant.Never;
        _isAnnounced = false;
        _isDrained = false;
        _channel.Attach(subscriber);
        _running?.Deferred.Reset();
    }

    public bool KeepsUnhandled => _running?.Unhandled.IsEmpty == false;

    public void Settle(long number, Outcome outcome)
    {
        if (!Key.IsTransient && _window.Find(number) is { } delivery)
            _running?.Unhandled.OnOutcome(delivery, outcome.Kind);

        if (outcome.Kind != OutcomeKind.Deferred || _running?.Deferred.TryDeferRecalled(number) != true)
            _channel.Settle(number, outcome);
    }

    /// <summary>
    /// Retries or skips one message, or all that are parked or unreadable. If failing messages have stalled the subscription, retrying all
    /// ends their delays too. Returns the number of messages affected.
    /// </summary>
    public long RetryOrSkip(ulong? id, bool isRetry)
    {
        var includesFailing = isRetry && _window.IsFullOfFailing;
        Delivery[] chosen = [.. _window.All.Where(each => id is null ? IsAmongAll(each) : each.Stamp.Id == id)];
        Array.ForEach(chosen, isRetry ? _channel.Retry : _channel.Skip);
        _running?.Writer.SaveSoon();
        return chosen.Length + (_running is null ? 0 : _channel.Unreadable.RetryOrSkip(_running.Reader, id, isRetry));

        bool IsAmongAll(Delivery each) => each.IsParked || each.IsProbe || (includesFailing && each.Failure is not null);
    }

    /// <summary>Stops delivering, waits for pending confirmations, and saves the cursor.</summary>
    public void Stop()
    {
        _stoppedAt = Instant.Min(_stoppedAt, _context.Now);
        _resolveStartDeadline = Instant.Zero;
        _channel.Consumer?.Stop();
    }

    /// <summary>Saves the cursor at once, because the log is about to close.</summary>
    public void SaveBeforeClose()
    {
        _channel.ClearCrashRecords();
        _running?.Writer.RestartSave();
        _running?.Writer.Advance(isDelivering: false);
    }

    public void Close()
    {
        if (_running is not null)
            _readers.Close(_running.Reader);

        HasEnded = true;
        _keepers.EndSearch(_search);
        _channel.Detach();
    }

    public void Advance()
    {
        _needsAnotherTurn = false;
        if (_running is null || _running.Writer.NextDeadline <= _context.Now)
            _keepers.Ask(_search);
        if (_running is null && _keepers.TrySettleSearch(_search) && _succession?.TrySettle() != false)
            _running = Begin(_search.TakeNewest());

        while (_running is not null && _search.HasFound && !HasEnded)
            OnOtherCopy(_running, _search.TakeNewest()!);

        _running?.Settled.Skip(Name);
        _channel.RemoveProcessedGaps(isEnding: IsStopping);
        if (HasEnded || (Key.IsTransient && !IsDelivering))
            HasEnded = true;
        else if (IsStopping)
            HasEnded = TryEnd(_running?.Writer);
        else if (_running is not null)
            Run(_running);
    }

    public SubscriptionReport Report()
    {
        var unconfirmed = _window.Open.Where(delivery => delivery.Failure is null).ToLookup(
            delivery => delivery.Track, delivery => delivery.PositionBefore.Next);
        var tracks = _running?.Reader.Tracks ?? [];
        var behind = tracks.Sum(track => Math.Max(0, (double)track.Stream.Last + 1 - unconfirmed[track].Append(track.Next).Min()));
        var oldest = tracks.Where(track => track.IsBehind)
            .Select(track =>
                Instant.Max(track.PositionTime, Instant.Max(track.Stream.FirstAt, _running!.Reader.Start.SinceFor(track.Stream))))
            .Concat(_window.Open.Select(delivery => delivery.ArrivedAt))
            .Append(_running is null ? _start.CreatedAt : _context.Now)
            .Min();
        var state = !_channel.IsAttached ? SubscriptionState.NoSubscriber
            : _running is null ? SubscriptionState.Starting
            : _running.Writer.HasFailed ? SubscriptionState.CursorNotSaved
            : SubscriptionState.Running;
        var stuck = _channel.FindStuck();
        var deferred = _running?.Deferred.Count ?? 0;
        return new SubscriptionReport(
            Key.DisplayTopic, Key.DisplayName, state, (long)behind + _window.FailingCount + deferred, _context.Now - oldest,
            _window.Open.Count, _channel.GapCount)
        {
            MayHaveLostCursor = _running is { Lineage.MayHaveLostCursor: true, Reader.WantsOnlyDurable: false },
            Failing = _window.FailingCount,
            Parked = int.CreateSaturating(_window.Parked.Count + UnreadableMessages.CountIn(tracks)),
            Failures = _channel.FailureCount,
            IsStalled = _channel.IsStalled || (deferred > 0 && _channel.HasOnlyFailedLately),
            IsStuck = stuck is not null,
            Unhandled = _running?.Unhandled.Report() ?? [],
            StuckAt = stuck,
            OldestFailure = _window.Open.Concat(Failed).FirstOrDefault(delivery => delivery.Failure is not null)?.Failure,
        };
    }

    /// <summary>
    /// Starts reading at the cursor that was found, if any. Only a new or a rewound subscription has a start time. Otherwise positions
    /// alone decide, so a wrong clock cannot skip a message.
    /// </summary>
    private Running Begin(Cursor? found)
    {
        var (origin, start) = found switch
        {
            null => (_search.IsConclusive ? SubscriptionOrigin.New : SubscriptionOrigin.NewOrLost, _start),
            { IsDeleted: true } => (SubscriptionOrigin.New, _start),
            { IsRewound: true } =>
                (SubscriptionOrigin.Rewound, new ReaderStart(Instant.Min(new Instant(found.Since), _context.Now), _context.Now)),
            _ => (SubscriptionOrigin.Cursor, default(ReaderStart)),
        };
        _succession?.OnBegun(found);
        var hasUnknownGap = found is null ? _search.HasDamagedCopy : origin == SubscriptionOrigin.Cursor && MayHaveForgotten(found);
        var reader = _readers.Open(Key.Topic, start, _channel.OnGap);
        var lineage = new CursorLineage(_context, _catalog, reader, _search, found);
        _resolveStartDeadline = origin != SubscriptionOrigin.Cursor && !IsStopping ? _context.Now + LogRequests.Timeout : Instant.Zero;
        _hadCursor = found is { IsDeleted: false };
        if (!Key.IsTransient)
            _context.Host.OnCursorResolved(Key, origin);

        ReportGapsOf(found, hasUnknownGap);
        var unhandled = new UnhandledMessages(_context, Name, reader, _window);
        if (found is not null)
            unhandled.Restore(found);

        var writer =
            new CursorWriter(_context, _keepers, lineage, reader, _window, _channel.Gaps, unhandled) { IsTransient = Key.IsTransient };
        var deferred = new DeferredMessages(_context, reader, _window, _channel);
        var settled = new SettledElsewhere(reader, lineage, _window, deferred, _channel);
        return new Running(reader, lineage, writer, deferred, settled, unhandled);
    }

    /// <summary>
    /// Merges a copy of the cursor that was found late, or applies an operator's rewind or deletion. A deletion is ignored while there is a
    /// subscriber: the deletion came too late, or refers to an earlier subscription with this name.
    /// </summary>
    private void OnOtherCopy(Running running, Cursor other)
    {
        if (!running.Lineage.IsSupersededBy(other) || (other.IsDeleted && _channel.IsAttached))
        {
            Merge(running, other);
            return;
        }

        _readers.Close(running.Reader);
        _channel.Unreadable.Clear();

        // Withdraw the latest message first, or the subscriber could take it as soon as its predecessor is withdrawn.
        foreach (var delivery in _window.All.Reverse())
            _channel.Skip(delivery);

        // The copy knows nothing of the messages that this run has delivered, so mark all as possible duplicates.
        var marked = other.Clone();
        marked.MarkUntil = long.MaxValue;
        _running = other.IsDeleted ? null : Begin(marked);
        HasEnded = other.IsDeleted;
    }

    private void Merge(Running running, Cursor other)
    {
        if (!running.Lineage.HasNewInformation(other))
            return;

        var hasUnknownGap = MayHaveForgotten(other);
        running.Writer.ForceNextSave();
        if (!running.Lineage.Merge(other))
            return;

        _context.Host.OnCursorResolved(Key, SubscriptionOrigin.LateCursor);
        ReportGapsOf(other, hasUnknownGap);
    }

    private bool MayHaveForgotten(Cursor cursor) =>
        _catalog.MayHaveForgotten(new Instant(cursor.Saved), cursor.Streams.Select(saved => saved.Stream.ToStreamId()));

    private void ReportGapsOf(Cursor? cursor, bool hasUnknownGap)
    {
        foreach (var gap in cursor?.Gaps ?? [])
            _channel.OnGap(LogGap.Of(gap));
        if (hasUnknownGap)
            _channel.OnGap(LogGap.Unknown);
    }

    private void Run(Running running)
    {
        var reader = running.Reader;
        var writer = running.Writer;
        if (writer.HasSavedOnce && _succession?.Advance(running.Lineage) == true)
            _context.Host.OnCursorResolved(Key, SubscriptionOrigin.LateCursor);

        if (writer.HasSavedOnce && _channel.IsAttached)
        {
            Deliver(running);
            _needsAnotherTurn |= _loader.HasWork;
        }

        _channel.BeginSingleRuns(_window.CrashRecords.Advance(writer.SavedCrashRecords));
        var hasUnsavedRecords = writer.SavedCrashRecords != _window.CrashRecords.Version;
        if (hasUnsavedRecords)
            writer.SaveSoon();
        if (_context.Now < writer.NextDeadline)
            return;

        // The first save waits until the start time is resolved to a position in each stream, because the next process resumes from
        // positions alone.
        if (!reader.TryResolveStart() && _context.Now < _resolveStartDeadline)
            return;

        _resolveStartDeadline = Instant.Zero;
        reader.ReportLostEnds();
        writer.Advance(isDelivering: IsDelivering);

        // A node with no file and no other members has saved its cursor already, and may be allowed to deliver more now.
        _needsAnotherTurn |= writer.IsSaved && IsDelivering
            && (reader.IsBehind || !_isAnnounced || _channel.HasPendingRedeliveries || hasUnsavedRecords);
    }

    private void Deliver(Running running)
    {
        if (!_isAnnounced)
            _channel.Consumer?.OnBegun(_hadCursor);

        _isAnnounced = true;
        _loader.Advance(_channel);
        _channel.RetryAfterOutage();
        if (!_channel.TryRedeliver())
        {
            if (_channel.HasPendingRedeliveries)
                running.Writer.SaveSoon();

            return;
        }

        running.Unhandled.Advance();
        Read(running);
        running.Deferred.RecallBlocked();
        _needsAnotherTurn |= running.Deferred.ReleaseFreeKeys();
        if (running.Deferred.IsFull)
        {
            _context.Warn($"deferred {Key}", $"Subscription {Key} stalls, because {_context.MaxDeferred} messages wait behind failed ones "
                + "with their keys. 'hypertoken subscriptions failed' lists those.");
        }

        if (_window.IsFullOfFailing)
        {
            _context.Warn($"failing {Key}", $"Subscription {Key} stalls, because {_window.FailingCount} messages wait for their retries. "
                + $"'hypertoken subscriptions failed {Key.Name}' shows why, and 'hypertoken subscriptions retry {Key.Name} all' "
                + "retries them now.");
        }
    }

    private void Read(Running running)
    {
        for (var budget = LogComponent.EntriesPerTurn; _window.HasCapacity && running.Deferred.Peek() is var (track, entry); budget--)
        {
            _needsAnotherTurn |= budget == 0;
            if (budget == 0)
                return;

            if (!ReferenceEquals(_decoded?.Entry, entry))
                _decoded = (entry, entry.DecodeMessages());

            if (_decoded!.Value.Messages is not { } messages || !entry.IsFilledBy(messages))
                running.Reader.Skip(track, entry.Last);
            else if (!TryDeliver(messages.AsSpan((int)(track.Next - entry.First)), entry.At, track, running))
                return;

            _decoded = null;
        }
    }

    /// <summary>
    /// Delivers the matching messages. Returns false if the window is full or the <see cref="DeliveryLimit"/> ends before the messages do.
    /// </summary>
    private bool TryDeliver(ReadOnlySpan<EnvelopeBody> messages, Instant at, Track track, Running running)
    {
        var limit = track.Limit;
        foreach (var message in messages)
        {
            if (_filter.Wants(message) && IsForSubscriber(message, at, track, running.Reader.Start)
                && running.Unhandled.Admits(track, message))
            {
                if (message.Sequence > limit.GrantedUpTo)
                    running.Writer.SaveSoon();
                if (message.Sequence > limit.GrantedUpTo || !_window.HasCapacity)
                    return false;

                OpenDelivery(message, at, track, running);
            }

            // The gap of a durable pattern may have included this message, whatever its topic.
            track.Unreadable.Remove(message.Sequence, message.Sequence);
            track.InReview.Remove(message.Sequence, message.Sequence);
            track.MarkRead(message.Sequence);
            limit.RecentReads.Add(1, _context.Now);
            if (track.SkipConfirmed())
                break;
        }

        return true;
    }

    private void OpenDelivery(EnvelopeBody message, Instant at, Track track, Running running)
    {
        var isMarked = (message.Sequence <= track.Limit.UsedUpTo && !track.Unseen.Contains(message.Sequence, message.Sequence))
            || at < running.Lineage.MarkDuplicatesUntil
            || (track.Stream is DurableStream && at < running.Reader.ForgottenUntil);
        var delivery = new Delivery(_context.NextDeliveryNumber(), message, at, track) { IsPossibleDuplicate = isMarked };
        if (!running.Deferred.TryDefer(delivery))
            _channel.Deliver(delivery);

        track.AwaitsEnd = true;
    }

    /// <summary>
    /// Whether to deliver a message. A <see cref="LateBroadcast"/> is skipped if its object is older than the subscription. If it only
    /// stands for objects that the publisher has dropped since the subscription began, it is reported as a gap.
    /// </summary>
    private bool IsForSubscriber(EnvelopeBody message, Instant at, Track track, ReaderStart start)
    {
        if (Key.Topic.Length == 0 || LateBroadcast.Of(message.Payload) is not var (delay, dropped))
            return true;

        var isTooOld = at - delay < (dropped > 0 ? start.CreatedAt : start.Since);
        var hasDeliveredFromStream = track.AwaitsEnd;
        if (isTooOld && !hasDeliveredFromStream)
            track.StartsAfter = message.Sequence;
        if (!isTooOld && dropped > 0)
            _channel.OnGap(new LogGap(message.Origin, First: 0, Last: dropped));

        return !isTooOld && dropped == 0;
    }

    private bool TryEnd(CursorWriter? writer)
    {
        _channel.ClearCrashRecords();
        var inFlight = _channel.IsAttached ? _window.Open.Count(delivery => delivery.IsInFlight) : 0;
        var isDrained = inFlight == 0 || _context.IsDueElseSchedule(_stoppedAt + _context.Settings.DrainTimeout);
        if (isDrained && !_isDrained && inFlight > 0)
        {
            _context.Warn(
                $"stop {Key}",
                $"Subscription {Key} stops with {inFlight} unconfirmed messages, which will be redelivered as possible duplicates.");
        }

        if (isDrained && !_isDrained)
            writer?.RestartSave();
        else if (isDrained)
            writer?.SaveSoon();

        _isDrained = isDrained;
        _running?.Reader.TryResolveStart();
        writer?.Advance(isDelivering: false);
        return (isDrained && writer is { IsSaved: true } or { HasFailed: true })
            || _context.IsDueElseSchedule(_stoppedAt + (writer is null ? StopTimeoutWithoutCursor : _context.Settings.StopTimeout));
    }

    private sealed record Running(
        LogReader Reader, CursorLineage Lineage, CursorWriter Writer, DeferredMessages Deferred, SettledElsewhere Settled,
        UnhandledMessages Unhandled);
}
