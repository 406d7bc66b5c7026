using HyperToken.Messaging.Handlers;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Keeps a failing message from filling the window with the later ones of its key. Those are deferred: they wait in the log, the reader
/// passes over them, and it goes back to them when their key is free.
/// </summary>
/// <remarks>
/// A message with an <see cref="KeyQueue.UnknownKey"/> follows all earlier ones and precedes all later ones. So no key is blocked while
/// the window has such a message, and while a key is blocked, everything from such a message on is deferred.
/// </remarks>
internal sealed class DeferredMessages(LogContext context, LogReader reader, DeliveryWindow window, SubscriberChannel subscriber)
{
    public const int MaxDeferred = 50_000;

    /// <summary>A key catches up in batches, because its next message may fail too.</summary>
    private const int BatchSize = 256;

    private static readonly TimeSpan SearchInterval = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<object, Backlog> _backlogs = [];
    private (long Opened, long Failures, int Failing) _searchedState;
    private Instant _searchAt;

    /// <summary>The number of deferred messages.</summary>
    public long Count { get; private set; }

    public bool IsFull => Count >= context.MaxDeferred;

    /// <summary>Returns the next entry to read. At the bound, only the keys that catch up go on.</summary>
    public (Track Track, LogEntry Entry)? Peek() =>
        IsFull ? reader.Peek(_backlogs.Values.Where(IsCatchingUp).Select(backlog => backlog.Batch.Track!)) : reader.Peek();

    /// <summary>Defers a message that was just read if it has to wait. Otherwise the caller delivers it.</summary>
    public bool TryDefer(Delivery delivery)
    {
        if (_backlogs.Count == 0 || delivery.Track.RestoredFailures.GetValueOrDefault(delivery.Sequence) is { IsParked: true })
            return false;

        var key = subscriber.KeyOf(delivery);
        var backlog = key is null ? null : _backlogs.GetValueOrDefault(key);
        var isInBatch = backlog?.Batch.Track == delivery.Track && delivery.Sequence <= backlog.Batch.Last;
        if (!isInBatch && (key == KeyQueue.UnknownKey || _backlogs.ContainsKey(KeyQueue.UnknownKey)))
            backlog = BacklogOf(KeyQueue.UnknownKey);
        if (backlog is null || (isInBatch && !backlog.IsBlocked))
        {
            backlog?.Open.Enqueue(delivery.Number);
            return false;
        }

        Defer(delivery, backlog);
        return true;
    }

    /// <summary>Defers a message that the subscriber has handed back. Returns false if the subscriber was replaced meanwhile.</summary>
    public bool TryDeferRecalled(long number)
    {
        if (window.Find(number) is not { OrderingKey.Value: { } key } delivery || !_backlogs.TryGetValue(key, out var backlog))
            return false;

        window.Remove(delivery);
        Defer(delivery, backlog);
        return true;
    }

    /// <summary>Sends the reader back for the keys that are free. Returns whether there were any.</summary>
    public bool ReleaseFreeKeys()
    {
        var before = Count;
        foreach (var (key, backlog) in _backlogs)
        {
            while (backlog.Open.TryPeek(out var number) && window.Find(number) is not { IsParked: false })
                backlog.Open.Dequeue();

            // The rest of a batch must not overtake its recalled part.
            backlog.IsBlocked &= backlog.Open.Count > 0 || IsCatchingUp(backlog);
            if (key == KeyQueue.UnknownKey || backlog.IsBlocked || IsCatchingUp(backlog))
                continue;
            if (backlog.Deferred.Count == 0)
                _backlogs.Remove(key);
            else if (backlog.Open.Count == 0)
                ReleaseBatch(backlog);
        }

        if (_backlogs.Count == 1 && _backlogs.ContainsKey(KeyQueue.UnknownKey))
            Reset();

        return Count < before;
    }

    /// <summary>Makes room in a full window, by recalling the messages that wait behind failing ones.</summary>
    public void RecallBlocked()
    {
        var state = (window.TotalOpened, subscriber.FailureCount, window.FailingCount);
        if (window.FailingCount == 0 || window.HasCapacity || !subscriber.HasOrderingKeys || context.Settings.MaxUnconfirmed is not null
            || state == _searchedState || !context.IsDueElseSchedule(_searchAt))
            return;

        _searchedState = state;
        _searchAt = context.Now + SearchInterval;
        var byKey = window.Open.ToLookup(subscriber.KeyOf);
        foreach (var ofKey in byKey.Where(each => each.Key is not null && !byKey.Contains(KeyQueue.UnknownKey)))
        {
            var waiting = ofKey.SkipWhile(each => each.Failure is null).Where(each => each.Failure is null).ToArray();
            if (waiting.Length == 0)
                continue;

            var backlog = BacklogOf(ofKey.Key!);
            backlog.IsBlocked = true;
            backlog.Open = new Queue<long>(ofKey.Select(each => each.Number));

            // The latest goes first, so that no message can begin while an earlier one is deferred.
            for (var i = waiting.Length - 1; i >= 0; i--)
                subscriber.Consumer?.Recall(waiting[i].Number);
        }
    }

    /// <summary>Forgets all keys, and sends the reader back for all deferred messages.</summary>
    public void Reset()
    {
        _backlogs.Clear();
        Count = 0;
        _searchedState = default;
        foreach (var delivery in window.All.Where(each => each.Message is not null))
            delivery.OrderingKey = null;

        foreach (var track in reader.Tracks.Where(each => !each.Deferred.IsEmpty))
        {
            var deferred = track.Deferred;
            track.Deferred = new RangeSet();
            reader.ReadAgain(track, deferred);
        }
    }

    private Backlog BacklogOf(object key) => _backlogs.GetValueOrDefault(key) ?? (_backlogs[key] = new Backlog());

    private bool IsCatchingUp(Backlog backlog) => backlog.Batch is ({ } track, var last) && track.Next <= last && reader.Follows(track);

    private void Defer(Delivery delivery, Backlog backlog)
    {
        var track = delivery.Track;
        var number = delivery.Sequence;
        (backlog.Deferred.GetValueOrDefault(track) ?? (backlog.Deferred[track] = new RangeSet())).Add(number, number);
        Count++;
        track.Deferred.Add(number, number);
        if (!delivery.IsPossibleDuplicate)
            track.Unseen.Add(number, number);
    }

    /// <summary>The streams go in the order in which they began, because a later one may be the next run of the same publisher.</summary>
    private void ReleaseBatch(Backlog backlog)
    {
        var (track, deferred) = backlog.Deferred.MinBy(each => each.Key.Stream.FirstAt);
        var batch = deferred.Take(BatchSize);
        deferred.Remove(1, batch.Last);
        if (deferred.IsEmpty)
            backlog.Deferred.Remove(track);

        backlog.Batch = (track, batch.Last);
        Count -= batch.Count;
        reader.ReadAgain(track, batch);
    }

    /// <summary>The unfinished messages of one key.</summary>
    private sealed class Backlog
    {
        public Dictionary<Track, RangeSet> Deferred { get; } = [];

        /// <summary>The numbers of its deliveries, which have to finish before the next batch.</summary>
        public Queue<long> Open { get; set; } = [];

        /// <summary>Whether one of those has failed.</summary>
        public bool IsBlocked { get; set; }

        /// <summary>The end of the latest batch.</summary>
        public (Track? Track, ulong Last) Batch { get; set; }
    }
}
