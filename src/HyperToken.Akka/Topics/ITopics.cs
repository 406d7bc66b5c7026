using System.ComponentModel;
using Akka.Actor;
using HyperToken.Overlay.Peer;

namespace HyperToken.Topics;

/// <summary>Publishes and subscribes by topic. <see cref="HyperTokenTopics"/> implements it; tests can substitute a fake.</summary>
public interface ITopics
{
    /// <summary>Lists and manages the named subscriptions and groups of all nodes, and their failed messages.</summary>
    ISubscriptionAdmin Subscriptions => throw new NotSupportedException($"{GetType()} does not implement {nameof(Subscriptions)}.");

    /// <summary>
    /// Reads a topic or a pattern with <c>await foreach</c>. The subscription begins and ends with the loop, which also ends when the peer
    /// leaves. With a name or a group, call <see cref="Confirmable.Confirm"/> on each message.
    /// </summary>
    /// <typeparam name="T">The type of the objects. Subtypes match too, and objects of other types are skipped.</typeparam>
    /// <param name="topic">A topic, or a pattern as for <see cref="SubscribePattern"/>.</param>
    /// <param name="options">The name or the group, the ordering, and the retry policy.</param>
    /// <param name="cancellationToken">Ends the loop with an <see cref="OperationCanceledException"/>.</param>
    /// <exception cref="ArgumentException">The topic or an option is out of range.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    IAsyncEnumerable<Confirmable<T>> ReadAsync<T>(
        string topic, SubscriptionOptions<T> options, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType()} does not implement {nameof(ReadAsync)}.");

    /// <summary>Calls a method for each message of a topic or a pattern.</summary>
    /// <remarks>
    /// Handlers for different types can share a name or a group. Add them one right after the other: an object without a handler waits for
    /// one during a subscriber's first two seconds, and is then skipped. A durable topic keeps it, unless another subscription handles it.
    /// </remarks>
    /// <typeparam name="T">The type of the objects. Subtypes match too.</typeparam>
    /// <param name="topic">A topic, or a pattern as for <see cref="SubscribePattern"/>.</param>
    /// <param name="options">The name or the group, the ordering, and the retry policy.</param>
    /// <param name="handler">The method, as <see cref="ITopicHandler{T}.HandleAsync"/> describes it.</param>
    /// <returns>The subscription, once it has begun. In a cluster that is after the node has joined. Dispose it to end it.</returns>
    /// <exception cref="ArgumentException">The topic or an option is out of range.</exception>
    Task<IAsyncDisposable> HandleAsync<T>(
        string topic, SubscriptionOptions<T> options, Func<Confirmable<T>, CancellationToken, Task> handler) =>
        throw new NotSupportedException($"{GetType()} does not implement {nameof(HandleAsync)}.");

    /// <inheritdoc cref="HyperTokenTopics.Subscribe"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    void Subscribe(string topic, IActorRef subscriber, TopicDelivery delivery = TopicDelivery.InOrder, bool withRecent = false);

    /// <inheritdoc cref="HyperTokenTopics.SubscribeAsync(string, IActorRef, TopicDelivery)"/>
    Task SubscribeAsync(string topic, IActorRef subscriber, TopicDelivery delivery = TopicDelivery.InOrder);

    /// <inheritdoc cref="HyperTokenTopics.SubscribeAsync(string, IActorRef, bool)"/>
    Task SubscribeAsync(string topic, IActorRef subscriber, bool withRecent);

    /// <inheritdoc cref="HyperTokenTopics.SubscribeAsync(string, IActorRef, TopicDelivery, bool)"/>
    Task SubscribeAsync(string topic, IActorRef subscriber, TopicDelivery delivery, bool withRecent);

    /// <inheritdoc cref="HyperTokenTopics.Unsubscribe"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    void Unsubscribe(string topic, IActorRef subscriber);

    /// <inheritdoc cref="HyperTokenTopics.UnsubscribeAsync(string, IActorRef)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task UnsubscribeAsync(string topic, IActorRef subscriber);

    /// <inheritdoc cref="HyperTokenTopics.SubscribePattern"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    void SubscribePattern(string pattern, IActorRef subscriber);

    /// <inheritdoc cref="HyperTokenTopics.SubscribePatternAsync"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task SubscribePatternAsync(string pattern, IActorRef subscriber);

    /// <inheritdoc cref="HyperTokenTopics.UnsubscribePatternAsync"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task UnsubscribePatternAsync(string pattern, IActorRef subscriber);

    /// <inheritdoc cref="HyperTokenTopics.SubscribeNamed(string, string, IActorRef)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    void SubscribeNamed(string topic, string name, IActorRef subscriber);

    /// <inheritdoc cref="HyperTokenTopics.SubscribeNamed(string, string, IActorRef, SubscriptionStart)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    void SubscribeNamed(string topic, string name, IActorRef subscriber, SubscriptionStart start);

    /// <inheritdoc cref="HyperTokenTopics.SubscribeNamedAsync(string, string, IActorRef)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task SubscribeNamedAsync(string topic, string name, IActorRef subscriber);

    /// <inheritdoc cref="HyperTokenTopics.SubscribeNamedAsync(string, string, IActorRef, SubscriptionStart)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task SubscribeNamedAsync(string topic, string name, IActorRef subscriber, SubscriptionStart start);

    /// <inheritdoc cref="HyperTokenTopics.UnsubscribeNamedAsync"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task UnsubscribeNamedAsync(string topic, string name);

    /// <inheritdoc cref="HyperTokenTopics.SubscribeGroup"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    void SubscribeGroup(string topic, string group, IActorRef member);

    /// <inheritdoc cref="HyperTokenTopics.SubscribeGroupAsync"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task SubscribeGroupAsync(string topic, string group, IActorRef member);

    /// <inheritdoc cref="HyperTokenTopics.UnsubscribeGroupAsync"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task UnsubscribeGroupAsync(string topic, string group, IActorRef member);

    /// <inheritdoc cref="HyperTokenTopics.SubscribersAsync"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<IReadOnlyList<TopicSubscribers>> SubscribersAsync(string topic);

    /// <inheritdoc cref="HyperTokenTopics.PublishAsync(string, object, IActorRef)"/>
    Task PublishAsync(string topic, object message, IActorRef? sender = null);

    /// <inheritdoc cref="HyperTokenTopics.PublishAsync(string, object, PublishOptions, CancellationToken)"/>
    Task PublishAsync(string topic, object message, PublishOptions options, CancellationToken cancellationToken) => options switch
    {
        _ when cancellationToken.IsCancellationRequested => Task.FromCanceled(cancellationToken),
        { CallerId: null, Headers: null } => PublishAsync(topic, message, options.Sender).WaitAsync(cancellationToken),
        _ => throw new NotSupportedException($"{GetType()} does not implement {nameof(PublishAsync)} with an id or headers."),
    };

    /// <inheritdoc cref="HyperTokenTopics.PublishAcknowledgedAsync"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<ReachKnown> PublishAcknowledgedAsync(string topic, object message, TimeSpan limit, IActorRef? sender = null);

    /// <inheritdoc cref="HyperTokenTopics.PublishStoredAsync"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task PublishStoredAsync(string topic, object message, int copies, TimeSpan limit);

    /// <inheritdoc cref="HyperTokenTopics.AskAsync{T}(string, object)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<T> AskAsync<T>(string topic, object question);

    /// <inheritdoc cref="HyperTokenTopics.AskAsync{T}(string, object, TimeSpan)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<T> AskAsync<T>(string topic, object question, TimeSpan limit);

    /// <inheritdoc cref="HyperTokenTopics.AskAllAsync"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<IReadOnlyList<T>> AskAllAsync<T>(string topic, object question, TimeSpan limit);

    /// <inheritdoc cref="HyperTokenTopics.Register(IActorRef)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    void Register(IActorRef actor);

    /// <inheritdoc cref="HyperTokenTopics.Register(string, IActorRef)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    void Register(string name, IActorRef actor);

    /// <inheritdoc cref="HyperTokenTopics.RegisterAsync"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task RegisterAsync(string name, IActorRef actor);

    /// <inheritdoc cref="HyperTokenTopics.UnregisterAsync"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task UnregisterAsync(string name, IActorRef actor);

    /// <inheritdoc cref="HyperTokenTopics.SendAsync(string, object)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<bool> SendAsync(string name, object message);

    /// <inheritdoc cref="HyperTokenTopics.SendAsync(string, object, SendOptions)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<bool> SendAsync(string name, object message, SendOptions options);

    /// <inheritdoc cref="HyperTokenTopics.SendToAllAsync(string, object)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<bool> SendToAllAsync(string name, object message);

    /// <inheritdoc cref="HyperTokenTopics.SendToAllAsync(string, object, SendOptions)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<bool> SendToAllAsync(string name, object message, SendOptions options);
}
