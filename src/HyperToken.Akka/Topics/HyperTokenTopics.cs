using Akka.Actor;
using HyperToken.Components;
using HyperToken.Overlay.Topics;
using HyperToken.Overlay.Wiring;
using HyperToken.Peers;

namespace HyperToken.Topics;

/// <summary>
/// Publishes objects to the nodes of a network, and delivers them to the actors that have subscribed to their topic. Each subscriber gets an object
/// once, also if its node was cut off for up to two minutes when the object was published. Any thread may call it.
/// </summary>
/// <remarks>
/// Objects travel through the serializers that the actor system is configured with, actor references included. Every node must be able to read them.
/// </remarks>
/// <example><code>
/// var topics = await HyperTokenTopics.StartAsync(peer);
/// topics.Subscribe("prices", actor);
/// await topics.PublishAsync("prices", new PriceChanged("ACME", 12.5m));
/// </code></example>
public sealed partial class HyperTokenTopics : ITopics
{
    private HyperTokenTopics(HyperTokenPeer peer, TopicsHandle handle) => (Peer, Handle) = (peer, handle);

    /// <summary>How many objects arrived that no serializer of this node could read. The log and a metric name their types.</summary>
    public long Unreadable => Handle.Reader.UnreadableByType.Sum(each => each.Value);

    /// <summary>Delivers the objects.</summary>
    internal IActorRef Actor => Handle.Actor;

    internal HyperTokenPeer Peer { get; }

    internal TopicsHandle Handle { get; }

    /// <summary>Starts the topics of a peer. They stop when the peer stops.</summary>
    /// <param name="peer">The peer that connects this node to the others.</param>
    /// <exception cref="InvalidOperationException">The network is open to any peer, which makes deserialization unsafe.</exception>
    public static async Task<HyperTokenTopics> StartAsync(HyperTokenPeer peer)
    {
        ArgumentNullException.ThrowIfNull(peer);
        if (!TopicsHandle.IsPrivate(peer.Contact, peer.Settings))
        {
            throw new InvalidOperationException(
                "Topics create objects from what other peers send. Set hypertoken.network-secret or hypertoken.allowed-peers, " +
                "so that strangers cannot send any.");
        }

        var handle = peer.Memory.Topics
            ?? await peer.AskAsync<TopicsHandle>(peer.Actor, PeerRequests.StartTopics.Instance).ConfigureAwait(false);
        return new HyperTokenTopics(peer, handle);
    }

    /// <summary>Subscribes an actor, until it stops, to the objects that any node publishes to a topic from now on.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="subscriber">The actor, which may call this for itself. It receives the objects themselves.</param>
    /// <param name="delivery">Whether it gets them in order or at once.</param>
    /// <param name="withRecent">
    /// Whether to begin with the objects that this node retains for repair, from up to two minutes ago. The node retains none from before
    /// its own start, and none of selective topics.
    /// </param>
    public void Subscribe(string topic, IActorRef subscriber, TopicDelivery delivery = TopicDelivery.InOrder, bool withRecent = false) =>
        Tell(SubscriptionOf(Topic(topic), subscriber) with { IsAtOnce = delivery == TopicDelivery.AtOnce, WithRecent = withRecent });

    /// <summary>Does the same as <see cref="Subscribe"/>. The task ends when the subscription has begun.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="subscriber">The actor. It receives the objects themselves.</param>
    /// <param name="delivery">Whether it gets them in order or at once.</param>
    public Task SubscribeAsync(string topic, IActorRef subscriber, TopicDelivery delivery = TopicDelivery.InOrder) =>
        SubscribeAsync(topic, subscriber, delivery, withRecent: false);

    /// <summary>Does the same as <see cref="Subscribe"/>, in order. The task ends when the subscription has begun.</summary>
    public Task SubscribeAsync(string topic, IActorRef subscriber, bool withRecent) => SubscribeAsync(topic, subscriber, TopicDelivery.InOrder, withRecent);

    /// <summary>Does the same as <see cref="Subscribe"/>. The task ends when the subscription has begun.</summary>
    public Task SubscribeAsync(string topic, IActorRef subscriber, TopicDelivery delivery, bool withRecent) =>
        RequestAsync(
            SubscriptionOf(Topic(topic), subscriber) with { IsAtOnce = delivery == TopicDelivery.AtOnce, WithRecent = withRecent });

    /// <summary>Ends a subscription.</summary>
    public void Unsubscribe(string topic, IActorRef subscriber)
    {
        ArgumentNullException.ThrowIfNull(subscriber);
        Tell(new RemoveSubscriber(Topic(topic), new HostRef(subscriber)));
    }

    /// <summary>Ends a subscription. The task completes after the last delivery.</summary>
    public async Task UnsubscribeAsync(string topic, IActorRef subscriber) => await RemoveAsync(Topic(topic), subscriber).ConfigureAwait(false);

    /// <summary>Subscribes an actor, until it stops, to all topics that match a pattern. It gets each object once, in order.</summary>
    /// <param name="pattern">
    /// Words between dots, as in NATS: <c>prices.*</c> matches <c>prices.tea</c>, and <c>prices.&gt;</c> also matches <c>prices.tea.green</c>.
    /// </param>
    /// <param name="subscriber">The actor. It receives the objects themselves.</param>
    /// <exception cref="ArgumentException">A word is empty, or <c>&gt;</c> is not the last.</exception>
    public void SubscribePattern(string pattern, IActorRef subscriber) => Tell(SubscriptionOf(Pattern(pattern), subscriber));

    /// <summary>Does the same as <see cref="SubscribePattern"/>. The task ends when the subscription has begun.</summary>
    public Task SubscribePatternAsync(string pattern, IActorRef subscriber) => RequestAsync(SubscriptionOf(Pattern(pattern), subscriber));

    /// <summary>Ends a subscription to a pattern. The task completes after the last delivery.</summary>
    public Task UnsubscribePatternAsync(string pattern, IActorRef subscriber) => RemoveAsync(Pattern(pattern), subscriber);

    /// <summary>
    /// Lists a topic's subscribers on all nodes. The first call on a node is slower: it asks all nodes to share their subscriptions from
    /// then on.
    /// </summary>
    public async Task<IReadOnlyList<TopicSubscribers>> SubscribersAsync(string topic) =>
        [.. (await ListenersAsync(new ListListeners(Topic(topic).Name)).ConfigureAwait(false)).Select(TopicSubscribers.Of)];

    internal Task<ListenerInfo[]> ListenersAsync(ListListeners which) => Peer.AskAsync<ListenerInfo[]>(Actor, new NodeMessage(which));

    private Task RequestAsync(TopicRequest request) => Peer.AskAsync<PeerRequests.Done>(Actor, new NodeMessage(request));

    internal Task RemoveAsync(Registration from, IActorRef subscriber)
    {
        ArgumentNullException.ThrowIfNull(subscriber);
        return Peer.AskUnlessStoppedAsync(Actor, new RemoveSubscriber(from, new HostRef(subscriber)));
    }

    private AddSubscriber SubscriptionOf(Registration to, IActorRef subscriber)
    {
        ArgumentNullException.ThrowIfNull(subscriber);
        return Handle.Subscription(to, subscriber);
    }

    private static Registration Topic(string topic)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        return new Registration(RegistrationKind.Topic, topic);
    }

    private static Registration Pattern(string pattern)
    {
        ArgumentException.ThrowIfNullOrEmpty(pattern);
        return TopicPattern.IsValid(pattern)
            ? new Registration(RegistrationKind.Pattern, pattern)
            : throw new ArgumentException($"'{pattern}' is no pattern. A pattern has {TopicPattern.Form}.", nameof(pattern));
    }

    private void Tell(TopicRequest request) => Handle.Tell(request);
}

/// <summary>When a subscriber gets a message.</summary>
public enum TopicDelivery
{
    /// <summary>In the order in which its publisher published it. If an earlier message is missing, it waits for up to 15 seconds.</summary>
    InOrder = 0,

    /// <summary>As soon as it arrives, perhaps before an earlier one.</summary>
    AtOnce,
}
