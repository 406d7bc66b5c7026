using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Log;

/// <summary>The streams that a log has heard of, and how far each has come. Readers learn from it that they have missed something.</summary>
internal sealed class StreamCatalog(LogContext context)
{
    public const int MaxStreams = 4096;

    /// <summary>So many streams are remembered however old they are, because a publisher may be silent for weeks.</summary>
    public const int MinStreams = 256;

    private readonly Dictionary<StreamId, LogStream> _streams = [];

    // It begins at the time, so that it also grows over a restart.
    private ulong _version = (ulong)context.Now.Micros;
    private Instant _forgottenUntil;

    public Action<LogStream>? Changed { get; set; }

    public Action<LogStream>? Forgotten { get; set; }

    public IReadOnlyCollection<LogStream> All => _streams.Values;

    public LogStream? Find(StreamId id) => _streams.GetValueOrDefault(id);

    /// <summary>Returns a stream. A new one may push out the oldest, and unproven ones go first.</summary>
    public LogStream Get(StreamId id)
    {
        if (Find(id) is { } known)
            return known;

        if (_streams.Count == MaxStreams)
        {
            context.Counters.Dropped++;
            context.Warn(
                nameof(MaxStreams), $"The log follows at most {MaxStreams} lives of publishers, and forgets the oldest with its messages.");
            Forget(All.MinBy(stream => (stream.IsProven, stream.ForgetAt))!);
        }

        return _streams[id] = new LogStream(id);
    }

    /// <summary>Returns a stream that is known to be signed. If unsigned messages came first, they were forged, and it begins anew.</summary>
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

    /// <summary>Whether another peer's word may add a stream. It pushes out nothing, and brings back none that readers have forgotten.</summary>
    public bool Admits(Instant forgetAt) =>
        _streams.Count < MinStreams || (_streams.Count < MaxStreams && forgetAt > context.Now && forgetAt > _forgottenUntil);

    /// <summary>Whether the logs may have forgotten whole streams with messages that a cursor had yet to read.</summary>
    /// <param name="savedAt">The time at which the cursor was saved.</param>
    /// <param name="followed">Its streams.</param>
    public bool MayHaveForgotten(Instant savedAt, IEnumerable<StreamId> followed) =>
        (All.Count >= MinStreams && savedAt + context.Settings.RememberFor < context.Now)
        || (All.Count == MaxStreams && (All.All(stream => stream.LastAt > savedAt) || followed.Any(id => Find(id) is null)));

    /// <summary>Notes that a stream has come at least as far as a message.</summary>
    public void Extend(LogStream stream, DatedNumber message, Instant forgetAt)
    {
        stream.FirstAt = Instant.Min(stream.FirstAt, message.At);
        if (message.Number > stream.Last)
        {
            (stream.Last, stream.LastAt, stream.GrewAt) = (message.Number, message.At, context.Now);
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
        (stream.Publisher, stream.FirstAt, stream.Filled, stream.IsOwn) = (head.Publisher, head.FirstAt, head.Filled, head.IsOwn);
        Extend(stream, new DatedNumber(head.Last, head.LastAt), head.ForgetAt);
        stream.End = head.End;
    }

    public void Expire()
    {
        foreach (var stream in All.Where(each => each.ForgetAt <= context.Now).OrderBy(each => each.ForgetAt).Take(All.Count - MinStreams).ToArray())
            Forget(stream);
    }

    private void Forget(LogStream stream)
    {
        _streams.Remove(stream.Id);
        var forgetAt = Instant.Min(stream.ForgetAt, context.Now + context.Settings.RememberFor);
        _forgottenUntil = Instant.Max(_forgottenUntil, forgetAt + TimeSpan.FromMinutes(1));
        Forgotten?.Invoke(stream);
    }
}

/// <summary>The broadcasts of one life of one publisher, as a log knows them.</summary>
internal sealed class LogStream(StreamId id)
{
    public StreamId Id => id;

    public PeerId? Publisher { get; set; }

    /// <summary>Whether this node has published it, perhaps under an earlier key.</summary>
    public bool IsOwn { get; set; }

    /// <summary>Whether its messages are signed, or null until one of them, a member or the file has shown that.</summary>
    public bool? IsSigned { get; set; }

    public bool IsSaidToBeSigned { get; set; }

    /// <summary>Whether pages without signatures are refused. Until a message has arrived, the word of one partner is enough for that.</summary>
    public bool NeedsSignatures => IsSigned ?? IsSaidToBeSigned;

    /// <summary>The highest number that this log has seen, or that another one has named.</summary>
    public ulong Last { get; set; }

    /// <summary>It holds only for the present <see cref="Last"/>.</summary>
    public StreamEnd End { get; set; }

    /// <summary>The time of the earliest known message.</summary>
    public Instant FirstAt { get; set; } = Instant.Never;

    /// <summary>The time of the latest known message.</summary>
    public Instant LastAt { get; set; }

    /// <summary>The time at which this log learned of <see cref="Last"/>.</summary>
    public Instant GrewAt { get; set; }

    /// <summary>The time from which no log keeps any of it.</summary>
    public Instant ForgetAt { get; set; }

    /// <summary>Orders the changes of all heads, so that other logs can ask for the news.</summary>
    public ulong Version { get; set; }

    /// <summary>The number up to which the file has got all that anybody had.</summary>
    public ulong Filled { get; set; }

    /// <summary>The last message that was dropped while the file failed.</summary>
    public ulong LastDropped { get; set; }

    /// <summary>Whether one of its messages has been here. Otherwise another peer may have invented it.</summary>
    public bool IsProven => Additions > 0 || Filled > 0;

    public EntryIndex InMemory { get; } = new();

    /// <summary>The last message that has left the memory.</summary>
    public DatedNumber Evicted { get; set; }

    /// <summary>The number of entries added. A reader at a hole looks again when it changes.</summary>
    public long Additions { get; set; }

    /// <summary>Counts the messages that arrive as broadcasts.</summary>
    public RecentCount Arrivals { get; } = new();

    public StreamHead ToHead() => new(Id, Publisher, Last, FirstAt, LastAt, ForgetAt, Filled, IsOwn, IsSigned == true) { End = End };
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
