using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Log;

/// <summary>The broadcasts of one publisher from its start to its stop, as a log knows them.</summary>
internal class LogStream(StreamId id)
{
    public StreamId Id => id;

    public PeerId? Publisher { get; set; }

    /// <summary>Whether this node has published it, perhaps under an earlier peer id.</summary>
    public bool IsOwn { get; set; }

    /// <summary>Whether the stream's messages are signed. Null until a message, a member or the file has shown that.</summary>
    public bool? IsSigned { get; set; }

    public bool IsReportedSigned { get; set; }

    /// <summary>
    /// Whether unsigned entries from other logs are rejected. Until a message has arrived, one other log's report is enough for that.
    /// </summary>
    public bool NeedsSignatures => IsSigned ?? IsReportedSigned;

    /// <summary>The highest sequence number that this log has seen, or that another log has reported.</summary>
    public ulong Last { get; set; }

    /// <summary>How the stream ended. Valid only for the current value of <see cref="Last"/>.</summary>
    public StreamEnd End { get; set; }

    /// <summary>The time of the earliest known message.</summary>
    public Instant FirstAt { get; set; } = Instant.Never;

    /// <summary>The time of the latest known message.</summary>
    public Instant LastAt { get; set; }

    /// <summary>The time at which this log learned of <see cref="Last"/>.</summary>
    public Instant GrewAt { get; set; }

    /// <summary>The time after which no log retains any message of the stream.</summary>
    public Instant ForgetAt { get; set; }

    /// <summary>Orders the changes of all streams, so that other logs can request only the latest changes.</summary>
    public ulong Version { get; set; }

    /// <summary>The sequence number up to which the file has received every message that any peer had.</summary>
    public ulong FileCompleteUpTo { get; set; }

    /// <summary>The last message that was dropped while the file was failing.</summary>
    public ulong LastDropped { get; set; }

    /// <summary>Whether this log has held one of the stream's messages. Otherwise another peer may have invented the stream.</summary>
    public bool HasHeldEntries => EntriesAdded > 0 || FileCompleteUpTo > 0;

    public EntryIndex InMemory { get; } = new();

    public EvictionNotes EvictionNotes { get; } = new();

    /// <summary>The last message that was evicted from memory.</summary>
    public TimestampedSequence LastEvicted { get; set; }

    /// <summary>The number of entries added. A reader that lacks a message looks again when it changes.</summary>
    public long EntriesAdded { get; set; }

    /// <summary>Counts the messages that arrive as broadcasts.</summary>
    public RecentCount Arrivals { get; } = new();

    public StreamHead ToHead() =>
        new(Id, Publisher, Last, FirstAt, LastAt, ForgetAt, FileCompleteUpTo, IsOwn, IsSigned == true)
        {
            End = End,
            EvictionNotes = EvictionNotes.IsSaved ? null : EvictionNotes.ToBytes(),
        };

    /// <summary>Takes an entry out of memory.</summary>
    public void Evict(LogEntry entry)
    {
        InMemory.Remove(entry);
        LastEvicted = TimestampedSequence.Max(LastEvicted, new TimestampedSequence(entry.Last, entry.At));
    }
}

/// <summary>Counts events in this second and the one before.</summary>
internal sealed class RecentCount
{
    private long _second;
    private ulong _current;
    private ulong _previous;

    public void Add(ulong count, Instant now)
    {
        MoveTo(now);
        _current += count;
    }

    public ulong At(Instant now)
    {
        MoveTo(now);
        return _previous + _current;
    }

    private void MoveTo(Instant now)
    {
        var second = now.Micros / TimeSpan.MicrosecondsPerSecond;
        if (second != _second)
        {
            _previous = second == _second + 1 ? _current : 0;
            _current = 0;
            _second = second;
        }
    }
}
