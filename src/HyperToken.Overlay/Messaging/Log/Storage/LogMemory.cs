namespace HyperToken.Overlay.Log;

/// <summary>
/// Decides how long entries stay in memory. It uses the limits of broadcast repair, because both hold the same message buffers. Without a
/// working log file, the backlog of a running or recently stopped subscription outlasts the retention time, as far as capacity allows.
/// </summary>
internal sealed class LogMemory(LogContext context, KeptCursors cursors, LogPartners partners, LogFile? file)
{
    private readonly Queue<(LogStream Stream, LogEntry Entry, Instant AddedAt)> _recent = [];

    /// <summary>The entries that are past the retention time, and are kept only for a backlog.</summary>
    private Queue<(LogStream Stream, LogEntry Entry, Instant AddedAt)> _overdue = [];
    private Backlogs? _backlogs;
    private long _bytes;

    private Broadcast.Repair.RepairSettings Limits => context.PeerSettings.Broadcast.Repair;

    private int Count => _recent.Count + _overdue.Count;

    private Backlogs Backlogs => _backlogs ??= new Backlogs(
        file is { Failure: null } ? [] : cursors.InMemory.Where(copy => context.Now - copy.At < Limits.Window));

    /// <summary>Returns false if another entry contains this one.</summary>
    public bool TryAdd(LogStream stream, LogEntry entry)
    {
        if (!stream.InMemory.TryAdd(entry))
            return false;

        _recent.Enqueue((stream, entry, context.Now));
        _bytes += entry.Bytes.Length;
        return true;
    }

    /// <summary>Brings the memory within its limits. Call it after the readers have had their turn.</summary>
    public void Evict()
    {
        while (Count > Limits.MaxMessages || (_bytes > Limits.MaxBytes && Count > 1))
            Remove(_overdue.Count > 0 ? _overdue.Dequeue() : _recent.Dequeue());

        while (_recent.TryPeek(out var oldest) && context.Now - oldest.AddedAt >= Limits.Window)
        {
            if (Backlogs.Contains(_recent.Dequeue().Entry))
                _overdue.Enqueue(oldest);
            else
                Remove(oldest);
        }
    }

    /// <summary>
    /// Evicts the entries that were kept only for a backlog and have now been read, and warns of a backlog that will soon be too large.
    /// Call it periodically.
    /// </summary>
    public void CheckBacklogs()
    {
        _backlogs = null;
        if (_overdue.Count > 0)
        {
            var overdue = _overdue.ToLookup(each => Backlogs.Contains(each.Entry));
            _overdue = new(overdue[true]);
            foreach (var read in overdue[false])
                Remove(read);
        }

        if (ExceedsHalfCapacity(Count, _bytes) && !Backlogs.IsEmpty && !partners.KnownPeers.Any(peer => peer.HasFile))
            WarnOfBacklog();
    }

    private bool ExceedsHalfCapacity(int count, long bytes) => count > Limits.MaxMessages / 2 || bytes > Limits.MaxBytes / 2;

    private void WarnOfBacklog()
    {
        var unread = _overdue.Concat(_recent).Select(each => each.Entry).Where(Backlogs.Contains).ToList();
        if (!ExceedsHalfCapacity(unread.Count, unread.Sum(entry => (long)entry.Bytes.Length)))
            return;

        context.Warn(
            nameof(WarnOfBacklog),
            $"The backlog of {Backlogs.ReaderOf(unread[0]).Describe()} fills more than half of this node's message buffer. " +
            "When the buffer is full, the oldest messages become a gap. Speed up the subscriber, set hypertoken.log.path, " +
            "or raise the limits in hypertoken.broadcast.repair.");
    }

    private void Remove((LogStream Stream, LogEntry Entry, Instant AddedAt) kept)
    {
        var (stream, entry, _) = kept;
        _bytes -= entry.Bytes.Length;
        stream.InMemory.Remove(entry);
        stream.LastEvicted = TimestampedSequence.Max(stream.LastEvicted, new TimestampedSequence(entry.Last, entry.At));
    }
}
