using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Log;

/// <summary>
/// The streams that a log knows, each with its latest sequence number. Readers use the catalog to detect missed messages.
/// </summary>
internal sealed class StreamCatalog(LogContext context)
{
    public const int MaxStreams = 8192;

    /// <summary>This many streams are remembered however old they are, because a publisher may be silent for weeks.</summary>
    public const int MinStreams = 256;

    private readonly Dictionary<StreamId, LogStream> _streams = [];
    private readonly Dictionary<StreamId, DurableStream> _durableStreams = [];

    private readonly Dictionary<string, DurableTopic> _topics =
        context.Settings.DurableTopics.ToDictionary(each => each.Name, each => new DurableTopic(each) { IsDeclared = true });

    // Starts at the current time, so that the version also grows across a restart.
    private ulong _version = (ulong)context.Now.Micros;

    /// <summary>
    /// The latest expiry of a forgotten stream, plus a margin. A reported stream that expires by then may have been forgotten here.
    /// </summary>
    private Instant _forgottenUntil;

    public Action<LogStream>? Changed { get; set; }

    public Action<LogStream>? Forgotten { get; set; }

    /// <summary>Whether a subscription has yet to read a part of a stream. Such streams are evicted last.</summary>
    public Func<LogStream, bool> HasBacklog { get; set; } = static _ => false;

    /// <summary>The streams of broadcasts.</summary>
    public IReadOnlyCollection<LogStream> All => _streams.Values;

    public IReadOnlyCollection<DurableTopic> DurableTopics => _topics.Values;

    /// <summary>Returns the streams that a subscription reads. It reads all broadcasts, because any of them may have its topic.</summary>
    public IEnumerable<LogStream> ReadBy(string topic) =>
        All.Concat(DurableTopics.Where(each => each.Declaration.IsReadBy(topic)).SelectMany(each => each.Streams));

    public LogStream? Find(StreamId id) => _streams.GetValueOrDefault(id) ?? _durableStreams.GetValueOrDefault(id);

    public DurableTopic? FindTopic(string name) => _topics.GetValueOrDefault(name);

    public DurableTopic GetTopic(string name) => FindTopic(name) ?? (_topics[name] = new DurableTopic(new DurableDeclaration(name)));

    /// <summary>Records that a topic has become durable, as another member, a cursor or the file shows.</summary>
    public DurableTopic ActivateTopic(string name)
    {
        var topic = GetTopic(name);
        topic.IsActive = true;
        return topic;
    }

    /// <summary>Gets or adds a stream of a durable topic. Only <see cref="DurableRetention"/> removes these.</summary>
    public DurableStream GetDurable(StreamId id, string topic)
    {
        if (_durableStreams.TryGetValue(id, out var stream))
            return stream;

        // A log file, and so a partner's list, may name the stream among those of broadcasts.
        if (_streams.Remove(id, out var mistaken))
            Forgotten?.Invoke(mistaken);
        stream = new DurableStream(id, ActivateTopic(topic)) { ForgetAt = context.Now + DurablePublisher.MaxIdleTime };
        stream.Topic.Streams.Add(stream);
        stream.MarkObsolete(RangeSet.Of(stream.Topic.Retired.Find(id)?.Obsolete ?? []));
        return _durableStreams[id] = stream;
    }

    public void ForgetDurable(DurableStream stream)
    {
        _durableStreams.Remove(stream.Id);
        stream.Topic.Streams.Remove(stream);
        Forgotten?.Invoke(stream);
    }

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
            Forget(All.MinBy(stream => (stream.HasHeldEntries, HasBacklog(stream), stream.ForgetAt))!);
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
            stream.Last = message.Number;
            stream.LastAt = message.At;
            stream.GrewAt = context.Now;

            // A new message disproves the recorded end. A publisher that was presumed gone is watched again.
            stream.End = stream.End is StreamEnd.Watched or StreamEnd.Lost ? StreamEnd.Watched : StreamEnd.Unknown;
        }
        else if (forgetAt - stream.ForgetAt < TimeSpan.FromHours(1))
        {
            return;
        }

        stream.ForgetAt = Instant.Max(stream.ForgetAt, forgetAt);
        stream.Version = ++_version;
        if (stream is DurableStream { Topic.IsReplica: true } durable)
            durable.Topic.Announce(durable);
        Changed?.Invoke(stream);
    }

    /// <summary>Postpones the expiry of a stream whose messages are kept for a backlog.</summary>
    public void Remember(LogStream stream) =>
        Extend(stream, new TimestampedSequence(stream.Last, stream.LastAt), context.Now + context.Settings.RememberStreamsFor);

    /// <inheritdoc cref="EvictionNotes.WithoutTopics"/>
    public void SetWithoutTopics(LogStream stream, ulong id)
    {
        if (id == 0 || stream.EvictionNotes.WithoutTopics != 0 || Find(stream.Id) != stream)
            return;
        stream.EvictionNotes.WithoutTopics = id;
        stream.EvictionNotes.IsSaved = false;
        stream.Version = ++_version;
        Changed?.Invoke(stream);
    }

    public void SetEnd(LogStream stream, StreamEnd end)
    {
        // A reader must not follow a stream again that was reset or evicted.
        if (stream.End == end || Find(stream.Id) != stream)
            return;

        stream.End = end;
        stream.Version = ++_version;
        Changed?.Invoke(stream);
    }

    public void Restore(StreamHead head)
    {
        var stream = head.IsSigned ? GetSigned(head.Stream) : Get(head.Stream);
        stream.Publisher = head.Publisher;
        stream.FirstAt = head.FirstAt;
        stream.FileCompleteUpTo = head.FileCompleteUpTo;
        stream.IsOwn = head.IsOwn;
        Extend(stream, new TimestampedSequence(head.Last, head.LastAt), head.ForgetAt);
        stream.End = head.End;
        stream.EvictionNotes.Restore(head.EvictionNotes);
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
