using System.ComponentModel;
using Akka.Actor;
using HyperToken.TopicHosts;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Topics;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;

namespace HyperToken.Topics;

/// <summary>
/// Publishes objects to the nodes of a network, and delivers them to the actors that have subscribed to their topic. Each subscriber gets
/// an object once, also if its node was cut off for up to two minutes when the object was published. Any thread may call it.
/// </summary>
/// <remarks>
/// Objects travel through the serializers that the actor system is configured with, actor references included. Every node must be able to
/// read them.
/// </remarks>
/// <example><code>
/// var topics = await HyperTokenTopics.StartAsync(peer);
/// topics.Subscribe("prices", actor);
/// await topics.PublishAsync("prices", new PriceChanged("ACME", 12.5m));
/// </code></example>
public sealed class HyperTokenTopics : ITopics
{
    private static readonly TimeSpan DefaultAskTimeout = TimeSpan.FromSeconds(5);

    private readonly TopicPublisher _publisher;
    private readonly DurableActorSubscriptions _durable;

    private HyperTokenTopics(HyperTokenPeer peer, TopicsHandle handle)
    {
        Peer = peer;
        Handle = handle;
        _publisher = new TopicPublisher(peer, handle);
        _durable = new DurableActorSubscriptions(peer, handle);
    }

    /// <summary>How many received objects no serializer of this node could read. Log messages and a metric name their types.</summary>
    public long Unreadable => Handle.Reader.UnreadableByType.Sum(each => each.Value);

    /// <inheritdoc />
    public ISubscriptionAdmin Subscriptions => new SubscriptionAdmin(Peer, Handle.Reader);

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
        if (!TopicsHandle.IsPrivateNetwork(peer.Contact, peer.Settings))
        {
            throw new InvalidOperationException(
                "Topics create objects from what other peers send. Set hypertoken.network-secret or hypertoken.allowed-peers, " +
                "so that strangers cannot send any.");
        }

        var handle = await peer.Messaging.StartTopicsAsync().ConfigureAwait(false);
        return new HyperTokenTopics(peer, handle);
    }

    /// <summary>Subscribes an actor, until it stops, to the objects that any node publishes to a topic from now on.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="subscriber">The actor, which may call this for itself. It receives the objects themselves.</param>
    /// <param name="delivery">Whether it gets them in order or at once.</param>
    /// <param name="withRecent">
    /// Whether to begin with the objects that this node retains for repair, from up to two minutes ago. The node retains none from before
    /// its own start, and none of selective topics, which travel only to their subscribers (<c>hypertoken.topics.selective</c>).
    /// </param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void Subscribe(string topic, IActorRef subscriber, TopicDelivery delivery = TopicDelivery.InOrder, bool withRecent = false) =>
        Add(Topic(topic), subscriber, delivery, withRecent);

    /// <summary>Like <see cref="Subscribe"/>. The task completes when the subscription has begun.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="subscriber">The actor. It receives the objects themselves.</param>
    /// <param name="delivery">Whether it gets them in order or at once.</param>
    public Task SubscribeAsync(string topic, IActorRef subscriber, TopicDelivery delivery = TopicDelivery.InOrder) =>
        SubscribeAsync(topic, subscriber, delivery, withRecent: false);

    /// <summary>Like <see cref="Subscribe"/>, in order. The task completes when the subscription has begun.</summary>
    public Task SubscribeAsync(string topic, IActorRef subscriber, bool withRecent) =>
        SubscribeAsync(topic, subscriber, TopicDelivery.InOrder, withRecent);

    /// <summary>Like <see cref="Subscribe"/>. The task completes when the subscription has begun.</summary>
    public Task SubscribeAsync(string topic, IActorRef subscriber, TopicDelivery delivery, bool withRecent) =>
        AddAsync(Topic(topic), subscriber, delivery, withRecent);

    /// <summary>Ends a subscription.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void Unsubscribe(string topic, IActorRef subscriber)
    {
        ArgumentNullException.ThrowIfNull(subscriber);
        Remove(Topic(topic), subscriber, onRemoved: null);
    }

    /// <summary>Ends a subscription. The task completes after the last delivery.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public async Task UnsubscribeAsync(string topic, IActorRef subscriber) =>
        await RemoveAsync(Topic(topic), subscriber).ConfigureAwait(false);

    /// <summary>Subscribes an actor, until it stops, to all topics that match a pattern. It gets each object once, in order.</summary>
    /// <param name="pattern">
    /// Words between dots, as in NATS: <c>prices.*</c> matches <c>prices.tea</c>, and <c>prices.&gt;</c> also matches
    /// <c>prices.tea.green</c>.
    /// </param>
    /// <param name="subscriber">The actor. It receives the objects themselves.</param>
    /// <exception cref="ArgumentException">A word is empty, or <c>&gt;</c> is not the last.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void SubscribePattern(string pattern, IActorRef subscriber) => Add(Pattern(pattern), subscriber);

    /// <summary>Like <see cref="SubscribePattern"/>. The task completes when the subscription has begun.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task SubscribePatternAsync(string pattern, IActorRef subscriber) => AddAsync(Pattern(pattern), subscriber);

    /// <summary>Ends a subscription to a pattern. The task completes after the last delivery.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task UnsubscribePatternAsync(string pattern, IActorRef subscriber) => RemoveAsync(Pattern(pattern), subscriber);

    /// <summary>
    /// Lists a topic's subscribers on all nodes that respond. Those of a silent node may be missing or out of date, and the call then logs
    /// a warning. The first call on a node is slower: it asks all nodes to share their subscriptions from then on.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public async Task<IReadOnlyList<TopicSubscribers>> SubscribersAsync(string topic) =>
        [.. (await ListenersAsync(Topic(topic).Name).ConfigureAwait(false)).Select(TopicSubscribers.Of)];

    /// <inheritdoc />
    [EditorBrowsable(EditorBrowsableState.Never)]
    public IAsyncEnumerable<Confirmable<T>> ReadAsync<T>(
        string topic, SubscriptionOptions<T> options, CancellationToken cancellationToken = default)
    {
        var factory = new SubscriberFactory<T>(this, topic, options);
        return new MessageLoop<T>(factory.CreateForLoop, options, cancellationToken);
    }

    /// <inheritdoc />
    public Task<IAsyncDisposable> HandleAsync<T>(
        string topic, SubscriptionOptions<T> options, Func<Confirmable<T>, CancellationToken, Task> handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return Handle.Handlers.Start(new SubscriberFactory<T>(this, topic, options).RequestFor(handler))[0];
    }

    /// <summary>
    /// Subscribes an actor durably to a topic. The actor receives every object since its last confirmation, even after a restart of this
    /// node: at least once, and in order for each publisher. A new subscription starts now, or on a durable topic at the beginning.
    /// </summary>
    /// <param name="topic">The topic, at most 256 characters.</param>
    /// <param name="name">Its name on this node, at most 256 characters. A later subscriber of that name replaces this one.</param>
    /// <param name="subscriber">
    /// An actor of this node. It receives each object as a <see cref="Confirmable"/>, and a <see cref="SubscriptionGap"/> for those that
    /// are lost. If the subscription cannot begin, it receives a <see cref="Status.Failure"/>.
    /// </param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void SubscribeNamed(string topic, string name, IActorRef subscriber) =>
        SubscribeNamed(topic, name, subscriber, SubscriptionStart.Now);

    /// <summary>Like <see cref="SubscribeNamed(string, string, IActorRef)"/>, and sets where a new subscription starts.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void SubscribeNamed(string topic, string name, IActorRef subscriber, SubscriptionStart start) =>
        _durable.SubscribeNamed(topic, name, subscriber, start);

    /// <summary>Like <see cref="SubscribeNamed(string, string, IActorRef)"/>. Completes when the subscription is durable.</summary>
    /// <remarks>In a cluster it completes after the node has joined, so do not await it in an earlier start-up step.</remarks>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task SubscribeNamedAsync(string topic, string name, IActorRef subscriber) =>
        SubscribeNamedAsync(topic, name, subscriber, SubscriptionStart.Now);

    /// <summary>Like <see cref="SubscribeNamedAsync(string, string, IActorRef)"/>, and sets where a new subscription starts.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task SubscribeNamedAsync(string topic, string name, IActorRef subscriber, SubscriptionStart start) =>
        _durable.SubscribeNamedAsync(topic, name, subscriber, start);

    /// <summary>Ends a named subscription. Waits up to <c>log.drain-timeout</c> for confirmations, and saves the cursor.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task UnsubscribeNamedAsync(string topic, string name) => _durable.UnsubscribeNamedAsync(topic, name);

    /// <summary>
    /// Adds an actor to a group. One member of each group, on any node, receives each object of the topic at least once. If that member
    /// stops or does not confirm in time, the object is redelivered to another member and marked as a possible duplicate. Like a named
    /// subscription, a group resumes from its cursor.
    /// </summary>
    /// <param name="topic">The topic, at most 256 characters.</param>
    /// <param name="group">The group's name in the whole network, at most 256 characters.</param>
    /// <param name="member">
    /// An actor of this node. It receives each object as a <see cref="Confirmable"/>, and a <see cref="SubscriptionGap"/> for those that
    /// are lost.
    /// </param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void SubscribeGroup(string topic, string group, IActorRef member) => _durable.SubscribeGroup(topic, group, member);

    /// <summary>Like <see cref="SubscribeGroup"/>. Completes when the group has begun and the other nodes know the member.</summary>
    /// <remarks>In a cluster it completes after the node has joined, so do not await it in an earlier start-up step.</remarks>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task SubscribeGroupAsync(string topic, string group, IActorRef member) => _durable.SubscribeGroupAsync(topic, group, member);

    /// <summary>Removes a member from its group. What it does not confirm within <c>log.drain-timeout</c> goes to others.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task UnsubscribeGroupAsync(string topic, string group, IActorRef member) => _durable.UnsubscribeGroupAsync(topic, group, member);

    /// <summary>
    /// Publishes an object. The task completes at once while the send buffer has capacity. It waits under back-pressure, and until the
    /// object is in the node's log file, if there is one. On a durable topic (<c>hypertoken.topics.durable</c>) it completes when
    /// enough nodes have a copy, by default two.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="message">The object.</param>
    /// <param name="sender">The sender that subscribers see; by default the actor that calls this, as with <c>Tell</c>.</param>
    /// <exception cref="PeerBusyException">It was not published: the queue or the topic is full, or the wait timed out.</exception>
    /// <exception cref="TimeoutException">A durable topic has too few copies of the object. It may still be delivered.</exception>
    /// <exception cref="PeerUnavailableException">The peer has stopped, as at shutdown, or the cluster has expelled the node.</exception>
    /// <exception cref="Storage.LogFileException">The file cannot be written. Unless its topic is durable, it was sent.</exception>
    /// <exception cref="ArgumentException">The object is longer than <c>hypertoken.broadcast.max-payload</c>.</exception>
    public Task PublishAsync(string topic, object message, IActorRef? sender = null) => _publisher.PublishAsync(topic, message, sender);

    /// <summary>Like <see cref="PublishAsync(string, object, IActorRef)"/>, with headers or an id, and with cancellation.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="message">The object.</param>
    /// <param name="options">What travels with the object.</param>
    /// <param name="cancellationToken">Ends the wait. An object that still queues is withdrawn; any other may be delivered.</param>
    /// <inheritdoc cref="PublishAsync(string, object, IActorRef)" path="/exception"/>
    public Task PublishAsync(string topic, object message, PublishOptions options, CancellationToken cancellationToken) =>
        _publisher.PublishAsync(topic, message, options, cancellationToken);

    /// <summary>Publishes an object, and counts the nodes that have it. It goes to all nodes, even if its topic is selective.</summary>
    /// <remarks>
    /// On a durable topic, it does what <see cref="PublishAsync(string, object, IActorRef)"/> does. The result then counts the copies that
    /// the call has waited for, is never complete, and has no id.
    /// </remarks>
    /// <param name="topic">The topic.</param>
    /// <param name="message">The object.</param>
    /// <param name="limit">How long to wait for the nodes: more than zero, and less than <c>hypertoken.ask-timeout</c>.</param>
    /// <param name="sender">The sender that subscribers see; by default the actor that calls this, as with <c>Tell</c>.</param>
    /// <returns>How many other nodes are known to have the object, and whether all have reported.</returns>
    /// <exception cref="PeerBusyException">The object was not published: the queue is full, or the wait timed out.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task<ReachKnown> PublishAcknowledgedAsync(string topic, object message, TimeSpan limit, IActorRef? sender = null) =>
        _publisher.PublishAcknowledgedAsync(topic, message, limit, sender);

    /// <summary>Publishes an object. The task completes when enough nodes have it in their log files.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="message">The object.</param>
    /// <param name="copies">The number of files, 1 to 8. This node's own file counts as one.</param>
    /// <param name="limit">How long to wait for them, at most an hour.</param>
    /// <inheritdoc cref="HyperTokenPeer.BroadcastStoredAsync" path="/exception"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task PublishStoredAsync(string topic, object message, int copies, TimeSpan limit) =>
        _publisher.PublishStoredAsync(topic, message, copies, limit);

    /// <summary>Publishes a request, and waits up to 5 seconds for the first response.</summary>
    /// <inheritdoc cref="AskAsync{T}(string, object, TimeSpan)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task<T> AskAsync<T>(string topic, object question) => AskAsync<T>(topic, question, DefaultAskTimeout);

    /// <summary>
    /// Publishes a request, and returns the first response. Subscribers respond with <c>Sender.Tell</c>, so Akka.Remote must connect their
    /// nodes.
    /// </summary>
    /// <typeparam name="T">The type of the response. Responses of other types are ignored.</typeparam>
    /// <param name="topic">The topic.</param>
    /// <param name="question">The object that subscribers receive.</param>
    /// <param name="limit">How long to wait, at most an hour.</param>
    /// <exception cref="AskTimeoutException">No response arrived in time. The message says if one was too long or unreadable.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task<T> AskAsync<T>(string topic, object question, TimeSpan limit) => _publisher.AskAsync<T>(topic, question, limit);

    /// <summary>Publishes a request, and returns all responses within the time-out, in order of arrival. There may be none.</summary>
    /// <inheritdoc cref="AskAsync{T}(string, object, TimeSpan)" path="/*[self::param or self::typeparam]"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task<IReadOnlyList<T>> AskAllAsync<T>(string topic, object question, TimeSpan limit) =>
        _publisher.AskAllAsync<T>(topic, question, limit);

    /// <summary>Registers an actor under its path without the address, such as <c>/user/worker</c>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void Register(IActorRef actor)
    {
        ArgumentNullException.ThrowIfNull(actor);
        Register(actor.Path.ToStringWithoutAddress(), actor);
    }

    /// <summary>Registers an actor under a name until it stops. Several actors, on any nodes, may share a name.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void Register(string name, IActorRef actor) => Add(ActorName(name), actor);

    /// <summary>Like <see cref="Register(string, IActorRef)"/>. Completes when the other nodes know the name.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task RegisterAsync(string name, IActorRef actor) => AddAsync(ActorName(name), actor);

    /// <summary>Ends a registration. Completes after the last delivery. Objects in flight go to other actors of that name.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task UnregisterAsync(string name, IActorRef actor) => RemoveAsync(ActorName(name), actor);

    /// <summary>
    /// Sends an object to one of the actors with a name, round-robin. It arrives at most once: a partition delays it, and it is lost if the
    /// receiving node crashes.
    /// </summary>
    /// <param name="name">The name or the path.</param>
    /// <param name="message">The object.</param>
    /// <returns>False if no actor has that name.</returns>
    /// <inheritdoc cref="PublishAsync(string, object, IActorRef)" path="/exception"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task<bool> SendAsync(string name, object message) => SendAsync(name, message, default);

    /// <summary>Like <see cref="SendAsync(string, object)"/>, with options.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task<bool> SendAsync(string name, object message, SendOptions options) =>
        _publisher.SendAsync(options.PrefersThisNode ? TopicRoute.OwnActorOrOne : TopicRoute.OneActor, name, message, options);

    /// <summary>Sends an object to all actors with a name.</summary>
    /// <inheritdoc cref="SendAsync(string, object)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task<bool> SendToAllAsync(string name, object message) => SendToAllAsync(name, message, default);

    /// <summary>Like <see cref="SendToAllAsync(string, object)"/>, with options.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task<bool> SendToAllAsync(string name, object message, SendOptions options) =>
        _publisher.SendAsync(options.SkipsThisNode ? TopicRoute.OtherNodesActors : TopicRoute.AllActors, name, message, options);

    internal Task<int> RouteAsync(TopicRoute route, string name, object message, IActorRef? sender, RouteScope? scope = null) =>
        _publisher.RouteAsync(route, name, message, sender, scope: scope);

    internal bool IsDurable(TopicRoute route, string name) => Peer.Node.Routes.Of(route, name, scope: null).Durable is not null;

    internal void WarnIfPattern(string topic, string call) => _durable.WarnIfPattern(topic, call);

    /// <summary>Lists the subscribers for a caller whose result cannot name the silent nodes, so it warns of them.</summary>
    internal async Task<ListenerInfo[]> ListenersAsync(string? topic)
    {
        var (listeners, silentNodes) = await ListenersWithSilentNodesAsync(topic).ConfigureAwait(false);
        if (LifeCycleText.OfSilence(silentNodes) is { } silence)
        {
            Peer.Extension.LimitLog.WarnOf(
                nameof(ListenersAsync), $"The list of subscribers may be incomplete or out of date, because {silence}.");
        }

        return listeners;
    }

    /// <inheritdoc cref="TopicComponent.ListListeners"/>
    internal Task<ListenerList> ListenersWithSilentNodesAsync(string? topic) =>
        Peer.Requester.CallAsync<ListenerList>(answer => Peer.Node.TellTopics(topics => topics.ListListeners(topic, answer)));

    internal Task RemoveAsync(Registration registration, IActorRef subscriber)
    {
        ArgumentNullException.ThrowIfNull(subscriber);
        return Peer.Requester.CallUnlessStoppedAsync(onRemoved => Remove(registration, subscriber, onRemoved));
    }

    private void Remove(Registration registration, IActorRef subscriber, Action? onRemoved) =>
        Peer.Node.TellTopics(topics => topics.Unsubscribe(registration, new ActorReceiver(subscriber), onRemoved));

    private Task AddAsync(Registration registration, IActorRef subscriber, TopicDelivery delivery = default, bool withRecent = false) =>
        Peer.Requester.CallAsync(onAdded => Add(registration, subscriber, delivery, withRecent, onAdded));

    private void Add(
        Registration registration, IActorRef subscriber, TopicDelivery delivery = default, bool withRecent = false, Action? onAdded = null)
    {
        ArgumentNullException.ThrowIfNull(subscriber);
        Handle.Subscribe(registration, subscriber, (topics, request) =>
            topics.Subscribe(request with { IsUnordered = delivery == TopicDelivery.AtOnce, ReplaysRecent = withRecent }, onAdded));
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
            : throw new ArgumentException(
                $"'{pattern}' is not a valid pattern. A pattern has {TopicPattern.SyntaxDescription}.", nameof(pattern));
    }

    private static Registration ActorName(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return new Registration(RegistrationKind.Actor, name);
    }
}
