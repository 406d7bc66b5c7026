using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Log;

/// <summary>
/// The streams that a log knows, each with its latest sequence number. Readers use the catalog to detect missed messages.
/// </summary>
internal sealed class StreamCatalog(LogContext context)
{
    public const int MaxStreams = 4096;

    /// <summary>This many streams are remembered however old they are, because a publisher may be silent for weeks.</summary>
    public const int MinStreams = 256;

    private readonly Dictionary<StreamId, LogStream> _streams = [];

    // Starts at the current time, so that the version also grows across a restart.
    private ulong _version = (ulong)context.Now.Micros;

    /// <summary>
    /// The latest expiry of a forgotten stream, plus a margin. A reported stream that expires by then may have been forgotten here.
    /// </summary>
    private Instant _forgottenUntil;

    public Action<LogStream>? Changed { get; set; }

    public Action<LogStream>? Forgotten { get; set; }

    public IReadOnlyCollection<LogStream> All => _streams.Values;

    public LogStream? Find(StreamId id) => _streams.GetValueOrDefault(id);

    /// <summary>
    /// Gets or adds a stream. Adding may evict the oldest stream, preferably one of which this log has never held a message.
    /// </summary>
    public LogStream Get(StreamId id)
    {
        if (Find(id) is { } known)
            return known;

        if (_streams.Count == MaxStreams)
        {
            context.Counters.Dropped++;
            context.Warn(
                nameof(MaxStreams),
                $"The log follows at most {MaxStreams} publisher incarnations, and evicts the oldest with its messages.");
            Forget(All.MinBy(stream => (stream.HasHeldEntries, stream.ForgetAt))!);
        }

        return _streams[id] = new LogStream(id);
    }

    /// <summary>
    /// Returns a stream that is known to be signed. If unsigned messages came first, they were forged, and the stream is reset.
    /// </summary>
    public LogStream GetSigned(StreamId id)
    {
        if (Find(id) is { IsSigned: false } forged)
        {
            context.Counters.Refused++;
            _streams.Remove(id);
            Forgotten?.Invoke(forged);
        }

        var stream = Get(id);
        stream.IsSigned = true;
        return stream;
    }

    /// <summary>
    /// Whether another peer's report may add a stream. A report must not evict a stream, or restore one that readers have forgotten.
    /// </summary>
    public bool Admits(Instant forgetAt) =>
        _streams.Count < MinStreams || (_streams.Count < MaxStreams && forgetAt > context.Now && forgetAt > _forgottenUntil);

    /// <summary>Whether the logs may have forgotten whole streams with messages that a cursor had yet to read.</summary>
    /// <param name="savedAt">The time at which the cursor was saved.</param>
    /// <param name="followed">Its streams.</param>
    public bool MayHaveForgotten(Instant savedAt, IEnumerable<StreamId> followed) =>
        (All.Count >= MinStreams && savedAt + context.Settings.RememberStreamsFor < context.Now)
        || (All.Count == MaxStreams && (All.All(stream => stream.LastAt > savedAt) || followed.Any(id => Find(id) is null)));

    /// <summary>
    /// Records that a stream extends at least to a given message. Without a new message, a later expiry counts only if it adds an hour or
    /// more, because every change is saved and listed to other logs.
    /// </summary>
    public void Extend(LogStream stream, TimestampedSequence message, Instant forgetAt)
    {
        stream.FirstAt = Instant.Min(stream.FirstAt, message.At);
        if (message.Number > stream.Last)
        {
            (stream.Last, stream.LastAt, stream.GrewAt) = (message.Number, message.At, context.Now);

            // A new message disproves the recorded end. A publisher that was presumed gone is watched again.
            stream.End = stream.End is StreamEnd.Watched or StreamEnd.Lost ? StreamEnd.Watched : StreamEnd.Unknown;
        }
        else if (forgetAt - stream.ForgetAt < TimeSpan.FromHours(1))
        {
            return;
        }

        stream.ForgetAt = Instant.Max(stream.ForgetAt, forgetAt);
        stream.Version = ++_version;
        Changed?.Invoke(stream);
    }

    public void SetEnd(LogStream stream, StreamEnd end)
    {
        if (stream.End == end)
            return;

        (stream.End, stream.Version) = (end, ++_version);
        Changed?.Invoke(stream);
    }

    public void Restore(StreamHead head)
    {
        var stream = head.IsSigned ? GetSigned(head.Stream) : Get(head.Stream);
        (stream.Publisher, stream.FirstAt, stream.FileCompleteUpTo, stream.IsOwn) =
            (head.Publisher, head.FirstAt, head.FileCompleteUpTo, head.IsOwn);
        Extend(stream, new TimestampedSequence(head.Last, head.LastAt), head.ForgetAt);
        stream.End = head.End;
    }

    public void Expire()
    {
        foreach (var stream in All.Where(each => each.ForgetAt <= context.Now)
            .OrderBy(each => each.ForgetAt)
            .Take(All.Count - MinStreams)
            .ToArray())
            Forget(stream);
    }

    private void Forget(LogStream stream)
    {
        _streams.Remove(stream.Id);
        var forgetAt = Instant.Min(stream.ForgetAt, context.Now + context.Settings.RememberStreamsFor);
        _forgottenUntil = Instant.Max(_forgottenUntil, forgetAt + TimeSpan.FromMinutes(1));
        Forgotten?.Invoke(stream);
    }
}

/// <summary>The broadcasts of one publisher from its start to its stop, as a log knows them.</summary>
internal sealed class LogStream(StreamId id)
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

    /// <summary>The last message that was evicted from memory.</summary>
    public TimestampedSequence LastEvicted { get; set; }

    /// <summary>The number of entries added. A reader that lacks a message looks again when it changes.</summary>
    public long EntriesAdded { get; set; }

    /// <summary>Counts the messages that arrive as broadcasts.</summary>
    public RecentCount Arrivals { get; } = new();

    public StreamHead ToHead() =>
        new(Id, Publisher, Last, FirstAt, LastAt, ForgetAt, FileCompleteUpTo, IsOwn, IsSigned == true) { End = End };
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
            (_previous, _current, _second) = (second == _second + 1 ? _current : 0, 0, second);
    }
}
