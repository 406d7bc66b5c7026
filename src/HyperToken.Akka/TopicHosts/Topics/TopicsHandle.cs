using Akka.Actor;
using HyperToken.Common;
using HyperToken.Configuration;
using HyperToken.FanOut;
using HyperToken.Messaging;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Topics;
using HyperToken.Overlay.Identity;
using HyperToken.Transport.Sockets;

namespace HyperToken.TopicHosts;

/// <summary>A handle to a peer's running topics. Any thread may use it.</summary>
/// <param name="Node">The node that they belong to.</param>
/// <param name="Actor">The topics' actor.</param>
/// <param name="Queue">Queues the objects that go only to the nodes with subscribers.</param>
/// <param name="Reader">Deserializes objects.</param>
/// <param name="Writer">Serializes objects.</param>
internal sealed record TopicsHandle(MessagingNode Node, IActorRef Actor, PublishQueue Queue, TopicReader Reader, TopicWriter Writer)
    : IInternalMessage
{
    private readonly SubscribedTopics _subscribed = new();

    public required ActorFeeders Feeders { get; init; }

    public required PublishedTopics Published { private get; init; }

    public PublishCounts Counts { get; } = new();

    public GroupMessageTypes GroupTypes { get; } = new();

    public HandlerSets Handlers { get; } = new();

    public required SlowSubscribers SlowSubscribers { get; init; }

    /// <summary>The DistributedPubSub-compatible mediator, or null. At shutdown its mailbox may still hold published objects.</summary>
    public IActorRef? Mediator { get; set; }

    /// <summary>
    /// Whether untrusted peers cannot connect: the peer has no key for network links, or a secret, an allow-list or a cluster protects it.
    /// A peer counts as part of a cluster if it has an address that is not a WebSocket URL.
    /// </summary>
    public static bool IsPrivateNetwork(Contact self, HyperTokenSettings settings) =>
        !self.IsSigned || settings.ChecksPeers || (!settings.IsOpen && self.IsDialable && !UrlDialler.CanDial(self.Address));

    /// <summary>Notes for <see cref="DeliverLocally"/> that a plain subscriber is about to subscribe.</summary>
    public void Expect(Registration registration) => _subscribed.Add(registration);

    /// <summary>Notes that the application publishes to a topic. It is cheap enough for every message.</summary>
    public void OnPublished(string topic)
    {
        // Any call gives the topics a turn.
        if (Published.TryAdd(topic))
            Node.TellTopics(static _ => { });
    }

    /// <summary>Runs a call that subscribes an actor, which stays subscribed until it stops.</summary>
    public void Subscribe(Registration registration, IActorRef actor, Action<TopicComponent, ReceiverRequest> subscribe)
    {
        Expect(registration);
        Node.TellTopics(topics => subscribe(topics, new ReceiverRequest(registration, new ActorReceiver(actor))));
        Watch(actor);
    }

    /// <inheritdoc cref="TopicHost.Watch"/>
    public void Watch(IActorRef subscriber) => Actor.Tell(new TopicHost.Watch(subscriber), ActorRefs.NoSender);

    /// <summary>
    /// Hands this node's subscribers an object before its publish call completes, so that the caller's next request cannot overtake it.
    /// </summary>
    public void DeliverLocally(OwnObject own)
    {
        if (_subscribed.MayInclude(own.Topic))
            TellOwnBroadcast(own);
    }

    // A method of its own, so that objects without subscribers do not pay for its closure.
    private void TellOwnBroadcast(OwnObject own) => Node.TellTopics(topics => topics.OnOwnBroadcast(own));

    /// <summary>Answered by the <see cref="Mediator"/> when it has passed all earlier objects to the topics.</summary>
    internal sealed record FlushMediator : IInternalMessage;
}

/// <summary>The counters of a peer's topics since their start.</summary>
/// <param name="Counters">The router's counters, as last reported.</param>
/// <param name="Unreadable">The objects that this node could not read, by type.</param>
internal sealed record TopicReport(TopicCounters Counters, IReadOnlyList<KeyValuePair<string, long>> Unreadable)
{
    public static readonly TopicReport Idle = new(new TopicCounters(), []);

    /// <inheritdoc cref="SlowSubscribers.MailboxLengths"/>
    public IReadOnlyList<KeyValuePair<string, long>> LongMailboxes { get; init; } = [];

    /// <inheritdoc cref="SlowSubscribers.Dropped"/>
    public long DroppedBySlowSubscribers { get; init; }
}
