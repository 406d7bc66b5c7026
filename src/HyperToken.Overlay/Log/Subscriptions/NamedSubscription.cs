using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wire.Messages;
using HyperToken.Overlay.Wiring;

namespace HyperToken.Overlay.Log;

/// <summary>Finds its cursor, and from there hands a subscriber the messages that it wants, a bounded number at a time.</summary>
internal sealed class NamedSubscription(
    LogContext context, SubscriptionKey key, ReaderStart start, StreamCatalog catalog, CursorKeepers keepers, LogReaders readers)
{
    /// <summary>The longest time that an orderly stop takes. It fits into a phase of Akka.NET's shutdown.</summary>
    public static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(4.5);

    /// <summary>The part of it in which the subscriber may still confirm.</summary>
    public static readonly TimeSpan DrainLimit = TimeSpan.FromSeconds(3);

    private readonly CursorSearch _search =
        new(new CursorName { Node = key.IsGroup ? "" : context.Settings.NodeName, Topic = key.Topic, Name = key.Name, IsGroup = key.IsGroup });
    private readonly DeliveryWindow _window = new(context);
    private readonly MessageFilter _filter = new(key.Topic);
    private StartSubscription? _subscriber;
    private CursorWriter? _cursor;
    private (LogEntry Entry, EnvelopeBody[]? Messages)? _opened;
    private Instant _stoppedAt = Instant.Never;
    private bool _isAnnounced;
    private bool _wasAnnounced;
    private bool _isDrained;
    private bool _hasMore;
    private long _gaps;

    public SubscriptionKey Key => key;

    /// <summary>Null until the search for the cursor has ended.</summary>
    public LogReader? Reader { get; private set; }

    public HostRef? Subscriber => _subscriber?.Subscriber;

    public bool IsStopping => _stoppedAt != Instant.Never;

    /// <summary>Whether it has stopped, and has saved its cursor or given up.</summary>
    public bool HasEnded { get; private set; }

    public Instant NextDeadline => _hasMore ? Instant.Zero : _cursor?.NextDeadline ?? Instant.Never;

    private OpenGaps Gaps => field ??= new OpenGaps(context, _window);

    private bool IsDelivering => Subscriber is not null && !IsStopping;

    /// <summary>Sets the subscriber. It gets the unconfirmed messages of the one before, which it replaces.</summary>
    public void Attach(StartSubscription subscriber)
    {
        Detach();
        (_subscriber, _stoppedAt, _isAnnounced, _isDrained) = (subscriber, Instant.Never, false, false);
        _window.RestartTimeout();
        Gaps.Reset();
        foreach (var gap in Gaps.All)
            Report(gap);

        Redeliver();
    }

    public void Detach()
    {
        Tell(new SubscriptionEnded());
        _subscriber = null;
    }

    /// <summary>Delivers no more, waits for the open confirmations, and saves the cursor.</summary>
    public void Stop()
    {
        _stoppedAt = Instant.Min(_stoppedAt, context.Now);
        Tell(new SubscriptionStopping());
    }

    public void Close()
    {
        if (Reader is not null)
            readers.Close(Reader);

        Detach();
    }

    /// <summary>A message that the subscriber cannot read is a gap. It would hold up all later ones otherwise.</summary>
    public void Settle(long number, DeliveryOutcome outcome)
    {
        if (_window.Find(number) is not { Message: var message } delivery)
            return;

        if (outcome == DeliveryOutcome.Unreadable)
        {
            var gap = new LogGap(message.Origin, message.Sequence, message.Sequence, IsUnreadable: true);
            _gaps++;
            Gaps.Add(gap);
            Gaps.OnTold(gap);
        }

        if (outcome == DeliveryOutcome.Returned)
            delivery.IsReturned = true;
        else
            _window.Confirm(delivery);
    }

    public void OnGapHeard(LogGap gap) => Gaps.OnTold(gap);

    /// <summary>Saves the cursor at once, because the log is about to close.</summary>
    public void SaveLast()
    {
        _cursor?.Overtake();
        _cursor?.Advance(wantsMore: false);
    }

    public void Advance()
    {
        if (_cursor is null && keepers.Search(_search))
            Begin();

        if (Subscriber is not null)
            Gaps.RemoveHeard(isEnding: IsStopping);

        _hasMore = false;
        if (IsStopping)
        {
            HasEnded = TryEnd();
            return;
        }

        if (_cursor is { HasBegun: true } && Subscriber is not null)
            Deliver(_cursor, Reader!);

        var isDue = _cursor?.NextDeadline <= context.Now;
        _cursor?.Advance(wantsMore: IsDelivering);

        // A node without file and members has saved its cursor already, and may have a longer lease now.
        _hasMore |= isDue && _cursor!.IsSaved && IsDelivering && (Reader!.IsBehind || !_isAnnounced);
    }

    public SubscriptionReport Report()
    {
        var confirmed = _window.ConfirmedPositions();
        var tracks = Reader?.Tracks ?? [];
        var behind = tracks.Sum(track => Math.Max(0, (double)track.Stream.Last + 1 - confirmed.GetValueOrDefault(track, track.Position).Next));
        var oldest = tracks.Where(track => track.IsBehind).Select(track => Instant.Max(track.NextAt, Instant.Max(track.Stream.FirstAt, start.Since)))
            .Concat(_window.Unconfirmed.Select(delivery => delivery.At))
            .Append(Reader is null ? start.CreatedAt : context.Now)
            .Min();
        var state = Subscriber is null ? SubscriptionState.NoSubscriber
            : _cursor is null ? SubscriptionState.Starting
            : _cursor.HasFailed ? SubscriptionState.CursorNotSaved
            : SubscriptionState.Running;
        return new SubscriptionReport(key.Topic, key.IsGroup ? $"{key.Name} (group)" : key.Name, state, (long)behind, context.Now - oldest, _window.Unconfirmed.Count(), _gaps);
    }

    private void Begin()
    {
        var cursor = _search.Best?.Clone() ?? new Cursor { Since = start.Since.Micros, Created = start.CreatedAt.Micros };
        var isIncomplete = _search.Best is null ? _search.IsDamaged : catalog.MayHaveForgotten(new Instant(cursor.Saved), cursor.Streams.Select(saved => saved.Stream.ToStream()));
        cursor.Name = _search.Name;

        // After the clock was set back, new messages would look older than the subscription.
        start = cursor.Saved > context.Now.Micros ? default : new ReaderStart(new Instant(cursor.Since), new Instant(cursor.Created));
        Reader = readers.Open(start, OnGap);
        _cursor = new CursorWriter(context, keepers, cursor, Reader, _window, Gaps);
        foreach (var saved in cursor.Streams)
        {
            var stream = saved.IsSigned ? catalog.GetSigned(saved.Stream.ToStream()) : catalog.Get(saved.Stream.ToStream());
            if (stream.Last < saved.Read || stream.Version == 0)
                catalog.Extend(stream, new DatedNumber(saved.Read, new Instant(cursor.Saved)), context.Now + context.Settings.RememberFor);

            var track = Reader.Follow(stream);
            track.Seek(new Position(saved.Read, saved.Skipped));
            track.NextAt = new Instant(cursor.Saved);
            _cursor.LeaseOf(track).Used = saved.Lease;
        }

        foreach (var gap in cursor.Gaps)
            OnGap(LogGap.Of(gap));
        if (isIncomplete)
            OnGap(LogGap.Unknown);
    }

    private void Deliver(CursorWriter cursor, LogReader reader)
    {
        if (!_isAnnounced)
        {
            context.Signal(new CursorSought(key, _search.Best is null && !_wasAnnounced ? SubscriptionOrigin.New : SubscriptionOrigin.Cursor));
            Tell(new SubscriptionBegun());
        }

        _isAnnounced = _wasAnnounced = true;
        if (_subscriber!.MayLoseMessages && _window.TakeTimeout())
        {
            context.Warn($"{key}", $"Subscription {key} has not confirmed a message in time, and gets it again. Does the subscriber call Confirm()?");
            Redeliver();
        }

        for (var budget = LogComponent.EntriesPerTurn; _window.HasRoom && reader.Peek() is var (track, entry); budget--)
        {
            _hasMore |= budget == 0;
            if (budget == 0)
                return;

            if (!ReferenceEquals(_opened?.Entry, entry))
                _opened = (entry, entry.Open());

            if (_opened!.Value.Messages is not { } messages || (messages[0].Sequence, messages[^1].Sequence) != (entry.First, entry.Last))
                reader.Skip(track, entry.Last);
            else if (!TryDeliver(messages.AsSpan((int)(track.Next - entry.First)), entry.At, track, cursor))
                return;

            _opened = null;
        }
    }

    /// <summary>Returns false if the window or the lease ends before the messages do.</summary>
    private bool TryDeliver(ReadOnlySpan<EnvelopeBody> messages, Instant at, Track track, CursorWriter cursor)
    {
        var lease = cursor.LeaseOf(track);
        foreach (var message in messages)
        {
            if (_filter.Wants(message))
            {
                if (message.Sequence > lease.Granted)
                    cursor.Hurry();
                if (message.Sequence > lease.Granted || !_window.HasRoom)
                    return false;

                var mayBeRepeated = message.Sequence <= lease.Used || at < cursor.MarkUntil;
                Tell(new MessageDelivered(_window.Add(message, at, track).Number, message, mayBeRepeated));
                lease.Used = Math.Max(lease.Used, message.Sequence);
            }

            track.MarkRead(message.Sequence);
            lease.Progress.Add(1, context.Now);
        }

        return true;
    }

    private void Redeliver()
    {
        foreach (var delivery in _window.Unconfirmed)
        {
            delivery.IsReturned = false;
            Tell(new MessageDelivered(delivery.Number, delivery.Message, MayBeRepeated: true));
        }
    }

    private void Tell(SubscriberSignal signal)
    {
        if (_subscriber is not null)
            context.Signal(signal.For(key, _subscriber.Subscriber));
    }

    /// <summary>A group's dispatcher may have no member to tell, so it says when it has told one.</summary>
    private void Report(LogGap gap)
    {
        Tell(new GapFound(gap));
        if (_subscriber is not null && !key.IsGroup)
            Gaps.OnTold(gap);
    }

    private void OnGap(LogGap gap)
    {
        _gaps++;
        Gaps.Add(gap);
        Report(gap);
        if (gap.IsUnreadable)
            return;

        var lost = gap.Last == 0 ? "an unknown number of broadcasts" : $"broadcasts {gap.First} to {gap.Last} of {gap.Publisher?.ShortId ?? "a publisher"}";
        context.Warn($"gap {key}", $"Subscription {key} has missed {lost}, which no peer keeps any more. A file keeps them longer: see hypertoken.log.");
    }

    private bool TryEnd()
    {
        var open = Subscriber is null ? 0 : _window.Unconfirmed.Count(delivery => !delivery.IsReturned);
        var isDrained = open == 0 || context.HasCome(_stoppedAt + DrainLimit);
        if (isDrained && !_isDrained && open > 0)
            context.Warn($"stop {key}", $"Subscription {key} stops with {open} unconfirmed messages, which will come again. Lower hypertoken.log.max-unconfirmed for slow subscribers.");

        if (isDrained && !_isDrained)
            _cursor?.Overtake();
        else if (isDrained)
            _cursor?.Hurry();

        _isDrained = isDrained;
        _cursor?.Advance(wantsMore: false);
        return (isDrained && _cursor is { IsSaved: true } or { HasFailed: true }) || context.HasCome(_stoppedAt + (_cursor is null ? DrainLimit / 3 : StopLimit));
    }
}
