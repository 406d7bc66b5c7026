namespace HyperToken.Messaging.Log;

/// <summary>
/// Decides how long entries stay in memory. It uses the limits of broadcast repair, because both hold the same message buffers. Without a
/// working log file, what a known subscription waits for outlasts the retention time, and is evicted last.
/// </summary>
internal sealed class LogMemory(LogContext context, StreamCatalog catalog, BacklogGuard guard, LogPartners partners, LogFile? file)
{
    /// <summary>Recent entries always get this fraction of the limits, for the readers that this node does not know.</summary>
    private const int RecentShare = 8;

    /// <summary>The cache gets this fraction of the limits, which is enough for readers that keep up. Others read the file.</summary>
    private const int CacheShare = 16;

    private readonly Queue<(LogStream Stream, LogEntry Entry, Instant AddedAt)> _recent = [];

    /// <summary>The latest entries of durable topics that the log file has too.</summary>
    private readonly Queue<(LogStream Stream, LogEntry Entry, Instant AddedAt)> _cached = [];

    /// <summary>The entries that are kept only for a backlog.</summary>
    private readonly Queue<(LogStream Stream, LogEntry Entry, AwaitedMessage Reason)> _awaited = [];

    private readonly HashSet<LogStream> _awaitedStreams = [];
    private Backlogs? _checkedWith;
    private long _bytes;
    private long _recentBytes;
    private long _cachedBytes;

    private Overlay.Broadcast.Repair.RepairSettings Limits => context.PeerSettings.Broadcast.Repair;

    private int Count => _recent.Count + _awaited.Count;

    /// <summary>Returns false if another entry contains this one.</summary>
    public bool TryAdd(LogStream stream, LogEntry entry)
    {
        if (!stream.InMemory.TryAdd(entry))
            return false;
        _recent.Enqueue((stream, entry, context.Now));
        _bytes += entry.Bytes.Length;
        _recentBytes += entry.Bytes.Length;
        return true;
    }

    /// <summary>Like <see cref="TryAdd"/> for an entry that goes to the log file. It takes no room from the others.</summary>
    public bool TryCache(DurableStream stream, LogEntry entry)
    {
        if (!stream.InMemory.TryAdd(entry))
            return false;
        _cached.Enqueue((stream, entry, context.Now));
        _cachedBytes += entry.Bytes.Length;
        return true;
    }

    /// <summary>Brings the memory within its limits. Call it after the readers have had their turn.</summary>
    public void Evict()
    {
        while (Count > 1 && Exceeds(Count, _bytes, fraction: 1))
        {
            if (_awaited.Count == 0 || (_recent.Count > 1 && Exceeds(_recent.Count, _recentBytes, RecentShare)))
                RetireOldest();
            else if (_awaited.Dequeue() is var (stream, entry, _))
                Remove(stream, entry);
        }

        while (_recent.TryPeek(out var oldest) && context.Now - oldest.AddedAt >= Limits.Window)
            RetireOldest();

        while (_cached.TryPeek(out var oldest)
            && (Exceeds(_cached.Count, _cachedBytes, CacheShare) || context.Now - oldest.AddedAt >= Limits.Window))
        {
            _cachedBytes -= _cached.Dequeue().Entry.Bytes.Length;
            oldest.Stream.Evict(oldest.Entry);
        }
    }

    /// <summary>
    /// Evicts the entries that were kept only for a backlog and have now been read, and warns of a backlog that will soon be too large.
    /// Call it periodically.
    /// </summary>
    public void CheckBacklogs()
    {
        if (_awaitedStreams.Count > 0 && _checkedWith != guard.Backlogs)
        {
            _checkedWith = guard.Backlogs;
            _awaitedStreams.Clear();
            for (var left = _awaited.Count; left > 0; left--)
            {
                var (stream, entry, reason) = _awaited.Dequeue();
                KeepOrRemove(stream, entry, _checkedWith.Of(reason.Topic)?.HasUnread(stream.Id, reason.Number) == true ? reason : null);
            }
        }

        foreach (var stream in _awaitedStreams.Where(each => catalog.Find(each.Id) == each))
            catalog.Remember(stream);
        if (Exceeds(Count, _bytes, fraction: 2) && guard.Backlogs.All.Count > 0 && !partners.KnownPeers.Any(peer => peer.HasFile))
            WarnOfBacklog();
    }

    private bool Exceeds(long count, long bytes, int fraction) =>
        count > Limits.MaxMessages / fraction || bytes > Limits.MaxBytes / fraction;

    /// <summary>Whether evicting an entry takes it from this node. Durable topics, and a working file, have their own copy.</summary>
    private bool HasOnlyCopy(LogStream stream) => stream is not DurableStream && file is not { Failure: null };

    private void RetireOldest()
    {
        var (stream, entry, _) = _recent.Dequeue();
        _recentBytes -= entry.Bytes.Length;
        KeepOrRemove(stream, entry, knownReason: null);
    }

    private void KeepOrRemove(LogStream stream, LogEntry entry, AwaitedMessage? knownReason)
    {
        if (HasOnlyCopy(stream) && (knownReason ?? guard.Backlogs.FindAwaited(entry)) is { } reason)
        {
            _awaited.Enqueue((stream, entry, reason));
            _awaitedStreams.Add(stream);
        }
        else
        {
            Remove(stream, entry);
        }
    }

    private void WarnOfBacklog()
    {
        // Decoding all recent entries at each tick would cost too much, so a sample stands for them.
        var step = 1 + (_recent.Count / 64);
        var sample = _recent.Where((each, index) => index % step == 0 && HasOnlyCopy(each.Stream))
            .Select(each => each.Entry).Where(entry => guard.Backlogs.FindAwaited(entry) is not null).ToList();
        var bytes = _bytes - _recentBytes + (step * sample.Sum(entry => (long)entry.Bytes.Length));
        if (!Exceeds(_awaited.Count + (step * sample.Count), bytes, fraction: 2))
            return;

        var oldest = _awaited.Count > 0 ? _awaited.Peek().Entry : sample[0];
        if (guard.Backlogs.FindAwaited(oldest) is not var (topic, number))
            return;
        context.Warn(
            nameof(WarnOfBacklog),
            $"The backlog of {guard.Backlogs.Of(topic)!.ReaderOf(oldest.Stream, number).Describe()} fills more than half of this node's " +
            "message buffer. When the buffer is full, the oldest messages become a gap. Speed up the subscriber, " +
            "set hypertoken.log.path, or raise the limits in hypertoken.broadcast.repair.");
    }

    private void Remove(LogStream stream, LogEntry entry)
    {
        _bytes -= entry.Bytes.Length;
        stream.Evict(entry);
        if (HasOnlyCopy(stream))
            guard.OnEvicted(entry);
    }
}
