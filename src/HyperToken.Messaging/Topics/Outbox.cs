using Google.Protobuf;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// Sends this node's messages of selective topics, which go only to nodes with subscribers, and retains them for a while. A new
/// <see cref="Registration"/> takes time to arrive, especially across a partition. When it arrives, its node is sent the messages published
/// in the meantime.
/// </summary>
/// <remarks>
/// A newly discovered log may have been offline for a long time, and all nodes that knew of it may have restarted. So that log is sent all
/// retained messages, and the count of the dropped ones. A subscription that is really new skips both, because they predate it.
/// </remarks>
internal sealed class Outbox(
    TopicContext context, IRouterOutput output, SessionTable sessions, Registry registry, RegistryExchange exchange)
{
    /// <summary>
    /// The maximum number of topics whose dropped messages are counted. Beyond it, the topic that was counted first is forgotten.
    /// </summary>
    public const int MaxCountedTopics = 4096;

    /// <summary>An upper estimate of the bytes that <see cref="LateBroadcast"/> adds to a payload.</summary>
    private const int LateBytes = 16;

    /// <summary>This much of durable topics stays in any case, for the subscribers of a node that has no session yet.</summary>
    private const int MinDurableBytes = 256 << 10;

    private const string TooManyTopics = "This node has published too many selective topics to count the expired objects of each. " +
        "A named subscription or group that is unknown here may miss some without a gap.";

    private readonly Queue<RetainedMessage> _retained = [];
    private readonly Dictionary<string, (ulong Count, Instant LastAt)> _dropped = [];
    private readonly Queue<string> _countedTopics = [];
    private long _bytes;
    private long _logsVersion;
    private (ulong Number, Instant At)? _sync;

    public Instant NextDeadline => _retained.TryPeek(out var oldest) ? oldest.At + context.RepairSettings.Window : Instant.Never;

    /// <summary>Returns the number of other nodes that the message was sent to, and whether the host has to broadcast it too.</summary>
    public (int Nodes, bool NeedsBroadcast) Publish(string topic, ReadOnlyMemory<byte> payload, bool isBroadcastAnyway)
    {
        CatchUpLogs();
        var (nodes, needsBroadcast) = registry.ReceiversOf(topic);
        needsBroadcast |= isBroadcastAnyway;
        if (needsBroadcast)
            context.Counters.Broadcast++;

        SendAndRetain(new RetainedMessage(topic, payload, context.Now) { SentTo = nodes, ReachesLogs = needsBroadcast });
        return (nodes.Length, needsBroadcast);
    }

    /// <summary>
    /// Credits a new session with the messages that earlier ones delivered to the same process, so that <see cref="CatchUp"/> sends only
    /// the rest. A process gets a second session if it had one before the cluster removed its predecessor's address.
    /// </summary>
    public void Resume(TopicNode node, SessionReceipt? receipt)
    {
        if (sessions.LastReceiptFor(node.Id) is null)
            return;

        var ended = _retained.SelectMany(each => each.SentTo).Where(each => each.IsGone);
        foreach (var earlier in ended.Where(each => (each.Id, each.Incarnation) == (node.Id, node.Incarnation)).ToHashSet())
        {
            // Of several equal messages, the missing ones are the latest.
            var missing = earlier.Session!.MissingFrom(receipt).CountBy(item => SessionItem.Parser.ParseFrom(item).Message).ToDictionary();
            foreach (var retained in _retained.Where(each => each.SentTo.Contains(earlier)).Reverse())
            {
                retained.Forget(earlier);
                var payload = UnsafeByteOperations.UnsafeWrap(retained.Payload);
                if (missing.GetValueOrDefault(payload) > 0)
                    missing[payload]--;
                else
                    retained.SentTo = [.. retained.SentTo, node];
            }
        }
    }

    /// <summary>Sends the messages missed by a node's new subscribers.</summary>
    public void CatchUp(TopicNode node, List<(Registration Registration, Instant Since)> added)
    {
        if (added.Count == 0)
            return;

        var earliest = added.Min(each => each.Since);
        var ofOneTopic = added.Where(each => each.Registration.Kind is RegistrationKind.Topic)
            .DistinctBy(each => each.Registration.Name).ToDictionary(each => each.Registration.Name, each => each.Since);
        var patterns = added.FindAll(each => each.Registration.Kind is RegistrationKind.Pattern);
        foreach (var retained in _retained.SkipWhile(each => each.At < earliest))
        {
            if ((ofOneTopic.TryGetValue(retained.Topic, out var since) && since <= retained.At)
                || patterns.Exists(each => each.Since <= retained.At && each.Registration.Covers(retained.Topic)))
                Send(retained, node);
        }
    }

    /// <summary>Sends an accepted object of a durable topic to its plain subscribers. Logs get it from the replicas.</summary>
    public void PublishDurable(string topic, ReadOnlyMemory<byte> payload)
    {
        var nodes = registry.ReceiversOf(topic).Nodes;
        SendAndRetain(new RetainedMessage(topic, payload, context.Now) { SentTo = nodes, ReachesLogs = true, IsDurable = true });
    }

    public void Advance()
    {
        CatchUpLogs();
        Expire();
        if (_bytes > MinDurableBytes && _retained.Peek().IsDurable)
            ReleaseDurable();
    }

    private static byte[] ItemOf(ReadOnlyMemory<byte> payload) =>
        new SessionItem { Message = UnsafeByteOperations.UnsafeWrap(payload) }.ToByteArray();

    private void SendAndRetain(RetainedMessage message)
    {
        var item = message.SentTo.Length == 0 ? [] : ItemOf(message.Payload);
        foreach (var node in message.SentTo)
        {
            if (!sessions.SendOrDrop(node, item))
                message.Forget(node);
        }

        _retained.Enqueue(message);
        _bytes += message.Payload.Length;
        Expire();
    }

    /// <summary>
    /// A durable message is retained here only for registrations that are on their way. None is once all nodes have answered a later sync.
    /// </summary>
    private void ReleaseDurable()
    {
        if (_sync is var (number, at) && sessions.Nodes.All(node => node.LastAnsweredSync >= number))
        {
            while (_bytes > MinDurableBytes && _retained.Peek() is { IsDurable: true } oldest && oldest.At < at)
                _bytes -= _retained.Dequeue().Payload.Length;

            _sync = null;
        }

        if (_bytes > MinDurableBytes / 2 * (3 + sessions.Nodes.Count))
            _sync ??= (exchange.BeginSync(), context.Now);
    }

    private void CatchUpLogs()
    {
        if (_logsVersion == registry.LogsVersion)
            return;

        _logsVersion = registry.LogsVersion;
        foreach (var (topic, (count, lastAt)) in _dropped.Where(each => each.Value.Count > 0 && registry.IsLogged(each.Key)).ToArray())
        {
            _dropped[topic] = default;
            output.Broadcast(new LateBroadcast(context.Now - lastAt, count).ToDroppedNotice(topic));
        }

        foreach (var retained in _retained.Where(each => !each.ReachesLogs && registry.IsLogged(each.Topic)))
            Broadcast(retained);
    }

    private void Expire()
    {
        while (_retained.Count > context.RepairSettings.MaxMessages
            || _bytes > context.RepairSettings.MaxBytes
            || NextDeadline <= context.Now)
        {
            var oldest = _retained.Dequeue();
            _bytes -= oldest.Payload.Length;
            if (!oldest.ReachesLogs)
                CountDropped(oldest);
        }
    }

    private void CountDropped(RetainedMessage retained)
    {
        if (!_dropped.TryGetValue(retained.Topic, out var known))
            _countedTopics.Enqueue(retained.Topic);
        if (_countedTopics.Count > MaxCountedTopics && _dropped.Remove(_countedTopics.Dequeue(), out var forgotten) && forgotten.Count > 0)
            context.ReportDropped(1, nameof(MaxCountedTopics), TooManyTopics);

        _dropped[retained.Topic] = (known.Count + 1, retained.At);
    }

    private void Send(RetainedMessage retained, TopicNode to)
    {
        if (!retained.SentTo.Contains(to) && sessions.SendOrDrop(to, ItemOf(retained.Payload)))
            retained.SentTo = [.. retained.SentTo, to];
    }

    private void Broadcast(RetainedMessage retained)
    {
        var payload = retained.Payload;
        retained.ReachesLogs = true;
        context.Counters.Broadcast++;
        var fits = payload.Length + LateBytes <= context.PeerSettings.Broadcast.MaxPayloadBytes;
        output.Broadcast(fits ? new LateBroadcast(context.Now - retained.At, Dropped: 0).AddTo(payload.Span) : payload);
    }

    private sealed record RetainedMessage(string Topic, ReadOnlyMemory<byte> Payload, Instant At)
    {
        public required TopicNode[] SentTo { get; set; }

        public bool ReachesLogs { get; set; }

        public bool IsDurable { get; init; }

        public void Forget(TopicNode node) => SentTo = Array.FindAll(SentTo, each => each != node);
    }
}
