using System.Buffers.Binary;
using HyperToken.Messaging;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Topics;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Simulation.Checking;

namespace HyperToken.Simulation.Services;

/// <summary>The program in one <see cref="SimulatedProcess"/>. It publishes, and records what becomes of its calls.</summary>
internal sealed class SimulatedApplication(SimulatedService service, SimulatedProcess process)
{
    private static readonly TimeSpan DiskTimeout = TimeSpan.FromSeconds(30);

    private readonly Dictionary<ulong, Publication> _broadcasts = [];
    private readonly Queue<(Publication Message, OwnObject Own)> _awaitingRouting = [];

    /// <summary>The messages that this process has published, in the order of their numbers.</summary>
    public List<Publication> Published { get; } = [];

    public HashSet<string> Warnings { get; } = [];

    /// <summary>The named subscribers and the group member. They are notified whether their subscription has found a cursor.</summary>
    public Dictionary<SubscriptionKey, SubscriberInstance> Subscribers { get; } = [];

    public int OpenDurableCalls { get; private set; }

    private MessagingNode Node => process.Components.Node;

    /// <summary>Broadcasts a message directly through the peer, without a topic.</summary>
    /// <param name="payloadLength">The length of the payload.</param>
    /// <param name="copies">The number of log files that must store the message, if more than the node's own.</param>
    public void Broadcast(int payloadLength, int copies = 0) =>
        RecordAndPublish(topic: "", payloadLength, message => Send(message, "event", new byte[payloadLength], copies));

    /// <summary>Publishes an object, and reports when the call has succeeded or failed.</summary>
    /// <remarks>On a durable topic, the call also waits until <paramref name="files"/> log files have the object.</remarks>
    public void Publish(
        int payloadLength, string topic = SimulatedService.Topic, Action<Publication>? onEnded = null, int files = 0, string type = "") =>
        RecordAndPublish(topic, payloadLength, message =>
        {
            Node.Peer.StartTopics();
            message.OnEnded = onEnded;
            message.RequiredFiles = files;
            message.Type = type;
            var route = Node.Routes.Of(topic);
            Queue(message, new OwnObject(topic, new ReadObject(message, Sender: null), PayloadOf(message, route)), route);
        });

    /// <summary>Returns the publication that an object or a broadcast of this process carries, if any.</summary>
    public Publication? PublicationOf(EnvelopeBody body) =>
        TopicMessage.TryRead(body) is { } message ? Read(message) : _broadcasts.GetValueOrDefault(body.Sequence);

    /// <summary>Resumes pending publications and a pending shutdown. Call this after each input.</summary>
    public void ResumePending()
    {
        var topics = process.Components.Topics;
        while (topics is { CanRoute: true, HasCapacity: true, HasLeft: false } && _awaitingRouting.TryDequeue(out var next))
        {
            var routed = new RoutedObject(TopicRoute.Topic, next.Own.Topic, next.Own.Payload, next.Own, IsBroadcastAnyway: false);
            if (topics.Route(routed, process.LocalNow).Broadcast is { } broadcast)
                Node.TellPeer(_ => Broadcast(broadcast));
            else
                next.Message.End(failure: null);
        }

        topics?.HasPendingObjects = _awaitingRouting.Count > 0;
        process.Stopping.Resume();
    }

    public void Broadcast(ObjectBroadcast broadcast)
    {
        Send(Read(TopicMessage.TryRead(broadcast.Payload.Span)!), TopicMessage.MessageType, broadcast.Payload, copies: 0);
        if (broadcast.Receipt is { } receipt)
            Node.Peer.OnBroadcastTaken(receipt);
    }

    public void OnDiskWaitEnded(DiskWait wait, Exception? failure) => _broadcasts.GetValueOrDefault(wait.Number)?.End(failure);

    public Publication? Read(TopicMessage message) =>
        message.Content.IsEmpty
            ? null
            : (Publication)service.History.Messages[BinaryPrimitives.ReadInt32LittleEndian(message.Content.Span)];

    private void Queue(Publication message, OwnObject own, PublishRoute route)
    {
        switch (route.FirstStop)
        {
            case FirstStop.Log:
                OpenDurableCalls++;
                Node.Peer.StartLog();
                Node.TellLog(log => log.Publish(new DurableCall(this, message, own, route)));
                break;
            case FirstStop.Topics:
                _awaitingRouting.Enqueue((message, own));
                break;
            case FirstStop.Peer:
                Send(message, TopicMessage.MessageType, own.Payload, copies: 0);
                Node.Peer.OnOwnBroadcast(own);
                break;
        }
    }

    private void OnEnded(DurableCall call, DurableOutcome outcome, string reason)
    {
        var message = call.Message;
        OpenDurableCalls--;
        service.WriteTrace(process.History, $"{message} {outcome} {reason}");
        message.IsRefused = outcome is DurableOutcome.Refused or DurableOutcome.FileFailed;
        if (outcome == DurableOutcome.Accepted)
            CheckCopies(message);
        if (outcome == DurableOutcome.NotDurableYet)
            Queue(message, call.Object, call.Route.Fallback);
        else
            message.End(outcome == DurableOutcome.Accepted ? null : new InvalidOperationException(reason));
    }

    /// <summary>A publisher that lacks the declaration has to keep the promise of those that have it.</summary>
    private void CheckCopies(Publication message)
    {
        var topic = service.Processes.Values.Prepend(process).SelectMany(each => each.DurableTopics)
            .First(each => each.Covers(message.Topic));
        var neededCopies = Math.Clamp(process.MemberCount, topic.MinCopies, topic.Copies);
        service.History.Durable.OnAccepted(message, neededCopies, needsFile: !topic.IsInMemory, service.Now);
    }

    private static byte[] PayloadOf(Publication message, PublishRoute route)
    {
        var content = new byte[Math.Max(message.Bytes, sizeof(int))];
        BinaryPrimitives.WriteInt32LittleEndian(content, message.Index);
        var written = new TopicMessage(message.Topic, SerializerId: 0, Manifest: message.Type, content, Sender: "");
        return (written with { IsSelective = route.IsSelective }).ToPayload();
    }

    /// <summary>Records a new message in the history and publishes it, unless the process stops and its handlers have ended.</summary>
    private void RecordAndPublish(string topic, int payloadLength, Action<Publication> publish) => process.Do(() =>
    {
        if (process.Stopping.RefusesMessages)
            return;

        var message = new Publication(
            process.History, (ulong)Published.Count + 1, topic, service.Now, payloadLength, service.History.Messages.Count);
        Published.Add(message);
        service.History.Messages.Add(message);
        publish(message);
    });

    private void Send(Publication? message, string type, ReadOnlyMemory<byte> payload, int copies)
    {
        var body = process.Peer.BroadcastPacked(type, payload, process.LocalNow);
        if (message is null)
            return;

        _broadcasts[body.Sequence] = message;
        message.Sequence = body.Sequence;
        if (Node.Peer.AwaitCommit(body, copies > 0 ? (copies, DiskTimeout) : null, isBackground: false) is null)
            message.End(failure: null);
    }

    private sealed record DurableCall(SimulatedApplication Caller, Publication Message, OwnObject Object, PublishRoute Route) : IDurableCall
    {
        public DurableDeclaration Declaration => Route.Durable!;

        public (int Copies, TimeSpan Limit)? InFiles => Message.RequiredFiles > 0 ? (Message.RequiredFiles, DiskTimeout) : null;

        public bool IsCancelled => false;

        public int OtherCopies { get; set; }

        public bool HasResult => Message.IsAccepted || Message.Failure is not null;

        public void End(DurableOutcome outcome, string reason) => Caller.OnEnded(this, outcome, reason);
    }
}

/// <summary>A message of a simulated service.</summary>
internal sealed class Publication(ProcessHistory publisher, ulong number, string topic, Instant at, int payloadLength, int index)
    : MessageHistory(publisher, number, topic, at)
{
    public int Bytes => payloadLength;

    /// <summary>The message's index in <see cref="ServiceHistory.Messages"/>. The payload carries this index.</summary>
    public int Index => index;

    /// <summary>The reason why the publisher's wait for persistence failed, or null.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>The objects that handlers of this message have published.</summary>
    public List<Publication> Results => field ??= [];

    public int RequiredFiles { get; set; }

    /// <summary>The name of the object's type, or empty.</summary>
    public string Type { get; set; } = "";

    public Action<Publication>? OnEnded { private get; set; }

    /// <summary>Completes the publish call.</summary>
    public void End(Exception? failure)
    {
        IsAccepted = failure is null;
        Failure = failure;
        var onEnded = OnEnded;
        OnEnded = null;
        onEnded?.Invoke(this);
    }
}
