using System.Buffers.Binary;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Topics;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Topics;
using HyperToken.Simulation.Checking;

namespace HyperToken.Simulation.Services;

/// <summary>
/// The program in one <see cref="SimulatedProcess"/>. It publishes, hands messages to its subscribers, and stops as a live node does.
/// </summary>
internal sealed class SimulatedApplication(SimulatedService service, SimulatedProcess process) : ITopicOutput
{
    private static readonly TimeSpan DiskTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LeaveWait = new PublishSettings().LeaveWait;

    private readonly Dictionary<ulong, Publication> _broadcasts = [];
    private readonly Queue<Publication> _awaitingRouting = [];
    private readonly PeerDeparture _departure = new();
    private bool _hasDrained;

    /// <summary>The messages that this process has published, in the order of their numbers.</summary>
    public List<Publication> Published { get; } = [];

    public HashSet<string> Warnings { get; } = [];

    /// <summary>The named subscribers and the group member. They are notified whether their subscription has found a cursor.</summary>
    public Dictionary<SubscriptionKey, SubscriberInstance> Subscribers { get; } = [];

    public Instant NextDeadline => _departure.NextDeadline;

    private SimulatedComponents Components => process.Components;

    /// <summary>Broadcasts a message directly through the peer, without a topic.</summary>
    /// <param name="payloadLength">The length of the payload.</param>
    /// <param name="copies">The number of log files that must store the message, if more than the node's own.</param>
    public void Broadcast(int payloadLength, int copies = 0) =>
        RecordAndPublish(topic: "", payloadLength, message => Send(message, "event", new byte[payloadLength], copies));

    /// <summary>Publishes an object, and reports when the call has succeeded or failed.</summary>
    public void Publish(int payloadLength, string topic = SimulatedService.Topic, Action<Publication>? onEnded = null) =>
        RecordAndPublish(topic, payloadLength, message =>
        {
            Components.StartTopics();
            message.OnEnded = onEnded;
            var handle = new HostHandle(message);
            if (process.DeclarationOf(topic) is { } declaration)
                Components.Signal(new PublishDurably(declaration, topic, PayloadOf(message), handle) { Object = handle });
            else
                RouteOrBroadcast(message);
        });

    /// <summary>Returns the publication that an object or a broadcast of this process carries, if any.</summary>
    public Publication? PublicationOf(EnvelopeBody body) =>
        TopicMessage.TryRead(body) is { } message ? Read(message) : _broadcasts.GetValueOrDefault(body.Sequence);

    /// <summary>
    /// Stops the subscriptions while the node hands over, and then the topics and the peer, as <c>HyperTokenPeer.LeaveAsync</c> does.
    /// </summary>
    public void Leave(TimeSpan handOverLimit)
    {
        var openSteps = 1 + (Components.Log is null ? 0 : 1) + (Components.Topics is null ? 0 : 1);
        if (Components.Log is not null)
            Components.Signal(new LogRequest(new StopSubscriptions(Key: null) { Caller = Callback(OnStepEnded) }));
        if (Components.Topics is not null)
            Components.Signal(new LeaveGroups { Caller = Callback(OnStepEnded) });
        process.LifeCycle.HandOver(handOverLimit, OnStepEnded);

        void OnStepEnded()
        {
            if (--openSteps == 0)
                LeaveTopics();
        }
    }

    /// <summary>Resumes pending publications and a pending shutdown. Call this after each input.</summary>
    public void ResumePending()
    {
        while (Components.Topics is { CanRoute: true, HasCapacity: true, HasLeft: false } topics
            && _awaitingRouting.TryDequeue(out var message))
        {
            var routed = new RoutedObject(
                TopicRoute.Topic, message.Topic, PayloadOf(message), new HostHandle(message), IsBroadcastAnyway: false);
            if (topics.Route(routed, process.LocalNow).Broadcast is { } broadcast)
                Components.Signal(broadcast);
            else
                message.End(failure: null);
        }

        Components.Topics?.HasPendingObjects = _awaitingRouting.Count > 0;
        var peer = process.Peer.Peer;
        if (_departure.TryBeginHandOver(hasLog: Components.Log is not null, isAllSent: peer.UnsentCount == 0, process.LocalNow))
            Components.Signal(new LogRequest(new HandOverLog()));
        if (!_departure.TryFinish(peer.IsAllAcknowledged, process.LocalNow))
            return;

        process.LifeCycle.End(Components.CloseLog());
        process.End(isGraceful: true);
    }

    public void Handle(NodeSignal signal)
    {
        switch (signal)
        {
            case SubscriberSignal { Subscriber.Target: SubscriberInstance subscriber } forSubscriber:
                subscriber.Handle(forSubscriber);
                break;
            case Answer { Caller.Target: Action<object?> read } answer:
                read(answer.Result);
                break;
            case Answer { Caller.Target: Action callback }:
                process.DoAfter(TimeSpan.Zero, callback);
                break;
            case BroadcastObject broadcast:
                Send(Read(TopicMessage.TryRead(broadcast.Payload.Span)!), TopicMessage.MessageType, broadcast.Payload, copies: 0);
                if (broadcast.Receipt is not null)
                    Components.Signal(broadcast.Receipt);

                break;
            case DiskWaitEnded ended when _broadcasts.TryGetValue(ended.Wait.Number, out var message):
                message.End(ended.Failure);
                break;
            case DurablePublishEnded ended:
                OnEnded((Publication)ended.Request.Caller.Target!, ended);
                break;
            case LogHandedOver:
                _departure.OnHandedOver();
                break;
            case HoldingsChanged changed:
                process.LifeCycle.Update(changed.Holdings);
                break;
            case Warning warning:
                if (Warnings.Add(warning.Message))
                    service.WriteTrace(process.History, warning.Message);

                break;
            case CursorResolved resolved:
                service.WriteTrace(process.History, resolved);
                Subscribers.GetValueOrDefault(resolved.Key)?.OnCursorResolved(resolved.Origin);
                break;
        }
    }

    /// <summary>Wraps an action as the <c>Caller</c> of a request, so that the action runs when the response arrives.</summary>
    public static HostHandle Callback(Action action) => new(action);

    public Publication? Read(TopicMessage message) =>
        message.Content.IsEmpty
            ? null
            : (Publication)service.History.Messages[BinaryPrimitives.ReadInt32LittleEndian(message.Content.Span)];

    void ITopicOutput.Deliver(TopicMessage message, ReadOnlySpan<HostHandle> receivers) => Deliver(Read(message)!, receivers);

    void ITopicOutput.DeliverOwn(HostHandle message, ReadOnlySpan<HostHandle> receivers) =>
        Deliver((Publication)message.Target!, receivers);

    void ITopicOutput.Deliver(TopicMessage message, OpenTask task) => SubscriberOf(task.Subscriber).Receive(Read(message)!, task);

    void ITopicOutput.Withdraw(OpenTask task) => SubscriberOf(task.Subscriber).WithWorker(worker => worker.Withdraw(new HostHandle(task)));

    void ITopicOutput.BeginSingleRun(OpenTask task) =>
        SubscriberOf(task.Subscriber).WithWorker(worker => worker.OnSingleRunRecorded(new HostHandle(task)));

    object? ITopicOutput.KeyOf(TopicMessage message, HostHandle member) => SubscriberOf(member).KeyOf(Read(message)!);

    void ITopicOutput.ReportGap(SubscriptionKey group, LogGap gap, HostHandle member)
    {
        SubscriberOf(member).Receive(gap);
        Components.Signal(new GapDelivered(group, gap));
    }

    void ITopicOutput.StopMember(HostHandle member) => SubscriberOf(member).WithWorker(worker => worker.Stop());

    void ITopicOutput.CloseMember(HostHandle member) => SubscriberOf(member).WithWorker(worker => worker.Close());

    private static SubscriberInstance SubscriberOf(HostHandle subscriber) => (SubscriberInstance)subscriber.Target!;

    private static void Deliver(Publication message, ReadOnlySpan<HostHandle> receivers)
    {
        foreach (var receiver in receivers)
            SubscriberOf(receiver).Receive(message);
    }

    private void RouteOrBroadcast(Publication message)
    {
        if (service.IsSelective)
        {
            _awaitingRouting.Enqueue(message);
            Components.Signal(new StartRouter());
            return;
        }

        Send(message, TopicMessage.MessageType, PayloadOf(message), copies: 0);
        Components.Signal(new OwnObjectBroadcast(message.Topic, new HostHandle(message)));
    }

    private void OnEnded(Publication message, DurablePublishEnded ended)
    {
        service.WriteTrace(process.History, $"{message} {ended.Outcome} {ended.Reason}");
        message.IsRefused = ended.Outcome is DurableOutcome.Refused or DurableOutcome.FileFailed;
        if (ended.Outcome == DurableOutcome.Accepted)
            service.History.Durable.OnAccepted(message, NeededCopiesOf(ended.Request.Declaration), service.Now);
        if (ended.Outcome == DurableOutcome.NotDurableYet)
            RouteOrBroadcast(message);
        else
            message.End(ended.Outcome == DurableOutcome.Accepted ? null : new InvalidOperationException(ended.Reason));
    }

    private int NeededCopiesOf(DurableDeclaration topic) => Math.Clamp(process.MemberCount, topic.MinCopies, topic.Copies);

    private byte[] PayloadOf(Publication message)
    {
        var content = new byte[Math.Max(message.Bytes, sizeof(int))];
        BinaryPrimitives.WriteInt32LittleEndian(content, message.Index);
        var written = new TopicMessage(message.Topic, SerializerId: 0, Manifest: "", content, Sender: "");
        return (written with { IsSelective = service.IsSelective }).ToPayload();
    }

    /// <summary>Records a new message in the history and publishes it, unless the process stops and its handlers have ended.</summary>
    private void RecordAndPublish(string topic, int payloadLength, Action<Publication> publish) => process.Do(() =>
    {
        if (_hasDrained)
            return;

        var message = new Publication(
            process.History, (ulong)Published.Count + 1, topic, service.Now, payloadLength, service.History.Messages.Count);
        Published.Add(message);
        service.History.Messages.Add(message);
        publish(message);
    });

    private void Send(Publication? message, string type, ReadOnlyMemory<byte> payload, int copies)
    {
        var sequence = process.Peer.BroadcastPacked(type, payload, process.LocalNow).Sequence;
        if (message is null)
            return;

        (_broadcasts[sequence], message.Sequence) = (message, sequence);
        if (copies > 0 || process.History.File is not null)
            Components.StartLog().DeferReplyUntilCommit(new DiskWait(process.Stream, sequence, Math.Max(1, copies), DiskTimeout));
        else
            message.End(failure: null);
    }

    private void LeaveTopics()
    {
        _hasDrained = true;
        var (began, deadline) = (process.LocalNow, process.LocalNow + LeaveWait);
        var beginDeparture = () => _departure.Begin(process.LocalNow + PeerDeparture.TimeLeft(LeaveWait, process.LocalNow - began));
        if (Components.Topics is null)
            beginDeparture();
        else
            Components.Signal(new LeaveTopics(deadline) { Caller = Callback(beginDeparture) });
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

    public Action<Publication>? OnEnded { private get; set; }

    /// <summary>Completes the publish call.</summary>
    public void End(Exception? failure)
    {
        (IsAccepted, Failure) = (failure is null, failure);
        (var onEnded, OnEnded) = (OnEnded, null);
        onEnded?.Invoke(this);
    }
}
