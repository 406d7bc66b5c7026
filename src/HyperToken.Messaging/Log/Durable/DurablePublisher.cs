using HyperToken.Messaging.Payloads;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Packs;
using HyperToken.Overlay.Keepers;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Publishes this node's messages to one durable topic. A message waits until it is likely to get its copies, and can be refused until
/// then. Once it has a sequence number, it stays until it has them, even if its caller has given up: a stream must have no holes.
/// </summary>
internal sealed class DurablePublisher(
    LogContext context, DurableTopic topic, StreamCatalog catalog, LocalLog local, DurableMembers members, DurableStorage storage,
    AppendExchange appends)
{
    /// <summary>After such a pause a new stream begins, because other nodes forget an empty stream after a day at the earliest.</summary>
    public static readonly TimeSpan MaxIdleTime = TimeSpan.FromHours(12);

    /// <summary>The limits on messages that are numbered, and not yet accepted.</summary>
    public const int MaxInFlight = 4096, MaxBytesInFlight = 1 << 20;

    /// <summary>This many more than <c>max-waiting</c> may wait while nothing is wrong, for callers that outpace the replicas.</summary>
    public const int BurstCapacity = 1 << 16;

    /// <summary>Long enough for a replica to time out, and for another member to stand in.</summary>
    public static readonly TimeSpan CopyTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The time between a topic's last broadcast and its first durable message. These take different paths, and readers order them by
    /// their ages, which are off by the time on the way.
    /// </summary>
    private static readonly TimeSpan PauseAfterBroadcasts = TimeSpan.FromSeconds(1);

    private readonly Queue<IDurableCall> _declined = [];
    private readonly Queue<Call> _waiting = [];
    private readonly Queue<Call> _inFlight = [];
    private readonly List<Call> _awaitingFiles = [];
    private DurableStream? _stream;
    private ulong _incarnation;
    private ulong _numbered;
    private ulong _lastUrgent;
    private bool _isSending;
    private Instant _pausedUntil;

    public DurableTopic Topic => topic;

    /// <summary>Whether this process has broadcast messages of the topic.</summary>
    public bool HasDeclined { get; private set; }

    public bool HasOpenCalls => _waiting.Count + _inFlight.Count + _awaitingFiles.Count > 0;

    private int NeededCopies => Math.Clamp(members.Count, topic.Declaration.MinCopies, topic.Declaration.Copies);

    /// <summary>Whether a message has to wait for another node's file. Copies in memory would not survive a stop of all nodes.</summary>
    private bool NeedsOtherFile => !storage.IsFile && (!topic.Declaration.IsInMemory || topic.HasOtherReplicaWithFile);

    public void Add(IDurableCall request)
    {
        var call = new Call(request) { Deadline = context.Now + context.Publish.MaxWait };
        var excess = _waiting.Count - context.Publish.MaxWaiting;
        if (request.InFiles?.Copies > topic.Declaration.Replicas)
            Refuse(call, $"it has only {topic.Declaration.Replicas} replicas, fewer than the copies that were asked for");
        else if (excess >= BurstCapacity || (excess >= 0 && members.IsKnown && topic.IsActive && FindObstacle() is not null))
            Refuse(call, FindObstacle());
        else
            _waiting.Enqueue(call);
    }

    /// <summary>Returns why too few members are there for any message, or null.</summary>
    public string? FindLackOfMembers()
    {
        if (members.Count < topic.Declaration.MinCopies)
        {
            return $"it needs {topic.Declaration.MinCopies} copies (min-copies), and this node's cluster has fewer members. Start more "
                + "nodes, or risk a single copy with the topic's min-copies = 1 (MinCopies)";
        }

        // The cluster is about to expel the smaller side of a partition, with all copies that were made there.
        if (2 * members.ResponsiveCount <= members.Count || 1 + topic.OtherReplicas.Length < NeededCopies)
            return $"only {members.ResponsiveCount} of {members.Count} members respond, or the others take no copies";

        return NeedsOtherFile && !topic.HasOtherReplicaWithFile
            ? "no member with a log file takes copies. Set hypertoken.log.path (LogPath), "
                + "or accept that a stop of all nodes loses the messages, with the topic's in-memory = on (InMemory)"
            : null;
    }

    /// <summary>Hands the waiting messages back, because the topic is not durable yet.</summary>
    public void Decline()
    {
        HasDeclined = true;
        while (_waiting.TryDequeue(out var call))
        {
            _declined.Enqueue(call.Request);
            End(call, DurableOutcome.NotDurableYet);
        }
    }

    /// <summary>Numbers the messages that may go, and adds them to the next commit.</summary>
    public void Number()
    {
        // Callers that have just got their answers tend to call again. Without this one turn for them, they and the waiting callers would
        // stay two groups, each with its own commits and pages.
        if (Accept() && _waiting.TryPeek(out var first) && first.Deadline > context.Now)
        {
            context.WakeAt(context.Now);
            return;
        }

        PauseWhileBroadcasting();

        // A replica takes one page at a time. Messages that come meanwhile share the next pack, and the next commit.
        if (_waiting.Count == 0 || _inFlight.Count > 0 || FindObstacle() is not null || !context.IsDueElseSchedule(_pausedUntil))
            return;

        var calls = new List<Call>();
        var bytes = 0L;
        while (calls.Count < MaxInFlight && bytes < Math.Min(MaxBytesInFlight, topic.KeepBytes / 16)
            && _waiting.TryDequeue(out var call))
        {
            if (call.Request.IsCancelled)
                End(call, DurableOutcome.Cancelled);
            else if (call.Payload.Length > members.MaxPayloadBytes)
                Refuse(call, $"another member's hypertoken.broadcast.max-payload is only {members.MaxPayloadBytes} bytes");
            else
                calls.Add(call);
            if (!call.HasEnded)
                bytes += call.Payload.Length;
        }

        if (calls.Count == 0)
            return;
        var stream = _stream is null || context.Now - _stream.GrewAt > MaxIdleTime ? BeginStream() : _stream;
        LogEntry[] entries = [.. PacksOf(calls).Select(pack => new LogEntry(
            stream.Id, pack[0].Sequence, pack[^1].Sequence, context.Now, Envelope.Seal(pack, proof: null).Bytes, IsChunked: false))];
        Array.ForEach(entries, entry => storage.Add(stream, entry));
        storage.AfterCommit(failure => OnCommitted(calls, entries, failure));
    }

    /// <summary>Sends what is committed, and completes the calls that need no other node.</summary>
    public void Send()
    {
        if (_stream is null || (!_isSending && _inFlight.Count == 0))
            return;
        _isSending = appends.Send(_stream, _numbered, _lastUrgent);
        if (Accept())
            context.WakeAt(context.Now);
    }

    public void Expire()
    {
        while (_waiting.TryPeek(out var call) && call.Deadline <= context.Now)
            Refuse(_waiting.Dequeue(), FindObstacle());
        foreach (var call in _inFlight.Concat(_awaitingFiles).Where(each => each.Deadline <= context.Now))
        {
            End(call, DurableOutcome.TimedOut, $"Too few nodes have {(call.Request.InFiles is null ? "a copy" : "a file with a copy")} of "
                + $"the message for '{topic.Name}'. It may still be delivered, so publishing it again can cause a duplicate.");
        }

        _awaitingFiles.RemoveAll(call => call.HasEnded);
    }

    /// <summary>Fails all open calls, because this node stops, and nobody will take their messages.</summary>
    public void Close()
    {
        while (_waiting.TryDequeue(out var call))
            End(call, DurableOutcome.Stopped, "The peer has stopped. The message was not published.");
        foreach (var call in _inFlight.Concat(_awaitingFiles))
            End(call, DurableOutcome.Stopped, "The peer has stopped before the message had enough copies. It may still be delivered.");
    }

    /// <summary>Declined messages may wait for a slow peer, and durable ones must not overtake them.</summary>
    private void PauseWhileBroadcasting()
    {
        if (_declined.Count > 0)
            _pausedUntil = context.Now + PauseAfterBroadcasts;
        while (_declined.TryPeek(out var caller) && caller.HasResult)
            _declined.Dequeue();
    }

    /// <summary>Returns why no message may be numbered now, or null.</summary>
    private string? FindObstacle()
    {
        if (!members.IsKnown || !topic.IsActive)
            return "this node has not joined its cluster yet, or has not heard from all members";
        if (FindLackOfMembers() is { } lack)
            return lack;

        var causes = topic.OtherReplicas.Select(WhyFull).Concat(topic.KeepsNewMessages ? [topic.FullBecause] : []).ToArray();
        var cause = causes.Count(each => each.Length == 0) < NeededCopies && Array.Find(causes, each => each.Length > 0) is { } full ? full
            : topic.Bytes >= 2 * topic.KeepBytes ? "its replicas have yet to take over this node's copies"
            : "";
        return cause.Length > 0 ? $"it is full, because {cause}" : null;
    }

    /// <summary>A new replica is empty, but that does not mean that a topic which fills other nodes has room again.</summary>
    private string WhyFull(DurableMember replica) => replica.CopyOf(topic).Role switch
    {
        { FullBecause: "" } and ({ IsReplica: false } or { IsCounting: true }) => members.Listed
            .Select(member => member.CopyOf(topic).Role.FullBecause).FirstOrDefault(cause => cause.Length > 0, topic.FullBecause),
        var role => role.FullBecause,
    };

    private DurableStream BeginStream()
    {
        _incarnation = Placement.RankOf(topic.Name, context.ClusterAddress) ^ (ulong)context.Now.Micros;
        _numbered = 0;
        _lastUrgent = 0;
        _stream = catalog.GetDurable(StreamId.Of(context.Self.Id, _incarnation), topic.Name);
        _stream.Publisher = context.Self.Id;
        _stream.IsOwn = true;
        _stream.FirstAt = context.Now;
        _stream.GrewAt = context.Now;
        foreach (var member in members.All)
            member.CopyOf(topic).Appends = new AppendProgress();
        return _stream;
    }

    private IEnumerable<EnvelopeBody[]> PacksOf(List<Call> calls)
    {
        var pack = new List<EnvelopeBody>();
        var bytes = 0;
        var uptime = context.Now.Micros - context.StartedAt.Micros;
        foreach (var (index, call) in calls.Index())
        {
            call.Number = _numbered + 1 + (ulong)index;
            var message =
                new EnvelopeBody(context.Self.Id, _incarnation, call.Number, uptime, InternalMessageTypes.Topic, call.Payload);
            var length = PackCodec.LengthOf(message, previous: null);
            if (pack.Count > 0 && (pack.Count == Pack.MaxMessages || bytes + length > Pack.MaxBytes || !Pack.MayFollow(message, pack[^1])))
            {
                yield return [.. pack];
                pack = [];
                bytes = 0;
            }

            pack.Add(message);
            bytes += length;
        }

        yield return [.. pack];
    }

    private void OnCommitted(List<Call> calls, LogEntry[] entries, IOException? failure)
    {
        if (failure is not null)
        {
            calls.ForEach(call => End(call, DurableOutcome.FileFailed, $"The message was not published. {failure.Message}"));
            return;
        }

        foreach (var call in calls)
        {
            call.Deadline = context.Now + (call.Request.InFiles?.Limit ?? CopyTimeout);
            topic.UnacceptedBytes += call.Payload.Length;
            _inFlight.Enqueue(call);
        }

        Array.ForEach(entries, entry => local.Cache(_stream!, entry));
        _numbered = calls[^1].Number;
        if (calls.Exists(call => call.IsUrgent))
            _lastUrgent = _numbered;
    }

    /// <summary>Completes the calls whose messages have enough copies. Returns false if the stream has not grown.</summary>
    private bool Accept()
    {
        if (_inFlight.Count + _awaitingFiles.Count == 0)
            return false;

        var holders = members.Listed.Select(member => (member.CopyOf(topic).Appends, HasFile: member.Profile?.HasFile == true))
            .Where(each => each.Appends.Kept.Last > 0).ToArray();
        var ahead = Array.FindAll(holders, each => each.Appends.HasKept(_stream!.Last + 1));

        // The disk of a node that has resigned may be deleted at any time, so its own copy does not count.
        var isOwnCopyKept = !topic.HasResigned || topic.OtherReplicas.Length < NeededCopies;
        var last = ahead.Select(each => each.Appends.Kept.Last).Concat(isOwnCopyKept ? [_numbered] : [])
            .OrderDescending().ElementAtOrDefault(NeededCopies - 1);

        // A replica without a file responds first.
        if (NeedsOtherFile)
            last = Math.Min(last, ahead.Where(each => each.HasFile).Select(each => each.Appends.Kept.Last).DefaultIfEmpty().Max());

        var accepted = new List<OwnObject>();
        while (_inFlight.TryPeek(out var call) && call.Number <= last)
        {
            accepted.Add(_inFlight.Dequeue().Request.Object);
            call.Request.OtherCopies = NeededCopies - 1;
            topic.UnacceptedBytes -= call.Payload.Length;
            _awaitingFiles.Add(call);
        }

        if (accepted.Count > 0)
        {
            _isSending = true;
            _stream!.Arrivals.Add((ulong)accepted.Count, context.Now);
            catalog.Extend(_stream, new TimestampedSequence(last, context.Now), context.Now + context.Settings.RememberStreamsFor);
            topic.Announce(_stream);
            context.Output.OnAccepted(accepted);
        }

        foreach (var call in _awaitingFiles.Where(each => each.Request.InFiles is not var (copies, _) || FilesWith(each.Number) >= copies))
            End(call, DurableOutcome.Accepted);
        _awaitingFiles.RemoveAll(call => call.HasEnded);
        return accepted.Count > 0;

        int FilesWith(ulong number) => (storage.IsFile ? 1 : 0) + holders.Count(each => each.HasFile && each.Appends.HasKept(number));
    }

    private void Refuse(Call call, string? obstacle) => End(call, DurableOutcome.Refused,
        $"The durable topic '{topic.Name}' refuses the message: {obstacle ?? "too many earlier messages wait for their copies"}.");

    private void End(Call call, DurableOutcome outcome, string reason = "")
    {
        if (!call.HasEnded)
            context.Host.OnPublishEnded(call.Request, outcome, reason);
        call.HasEnded = true;
    }

    private sealed class Call(IDurableCall request)
    {
        public IDurableCall Request => request;

        public ReadOnlyMemory<byte> Payload { get; } = request.Object.Payload;

        /// <summary>Whether the caller, or a group's member that reads its own log, may wait for any of the replicas.</summary>
        public bool IsUrgent => request.InFiles is not null || Payload.Length >= LongPayload.MinBytes;

        public ulong Number { get; set; }

        public Instant Deadline { get; set; }

        public bool HasEnded { get; set; }
    }
}
