using Akka.Actor;
using Akka.Hosting;
using HyperToken.Clustering.Hosting;
using HyperToken.Topics;
using Microsoft.Extensions.DependencyInjection;

namespace HyperToken.Clustering;

/// <summary>Runs handler classes from dependency injection.</summary>
public static class TopicHandlerHosting
{
    /// <summary>
    /// Subscribes a handler class to a topic or a pattern for as long as the node runs. The host needs
    /// <c>AddHyperToken</c> or <see cref="HyperTokenHosting.WithHyperToken"/>. The class needs no registration. Classes for different
    /// types can share a name or a group.
    /// </summary>
    /// <typeparam name="THandler">The handler class. Each message gets its own instance and its own scope.</typeparam>
    /// <typeparam name="T">The type of the objects. Subtypes match too.</typeparam>
    public static AkkaConfigurationBuilder WithTopicHandler<THandler, T>(
        this AkkaConfigurationBuilder akka, string topic, SubscriptionOptions<T> options)
        where THandler : class, ITopicHandler<T>
    {
        ArgumentNullException.ThrowIfNull(akka);
        return HostedHandlers.Add<THandler, T>(akka, topic, options);
    }

    /// <summary>
    /// Adds the health check <c>hypertoken-handlers</c>, tagged <c>handlers</c>, for this node's named subscriptions and the groups that it
    /// dispatches. It is unhealthy while one is stalled or stuck, and degraded while one is too far behind or has parked messages.
    /// </summary>
    /// <param name="akka">The actor system.</param>
    /// <param name="maxDelay">How long a message may wait before its subscription is too far behind.</param>
    public static AkkaConfigurationBuilder WithTopicHandlerHealthCheck(this AkkaConfigurationBuilder akka, TimeSpan maxDelay)
    {
        ArgumentNullException.ThrowIfNull(akka);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(maxDelay, TimeSpan.Zero);
        return akka.WithHealthCheck(
            "hypertoken-handlers", (system, _, stop) => HandlerHealth.CheckAsync(system, maxDelay, stop), tags: ["handlers"]);
    }

    /// <summary>Subscribes a handler class to a topic or a pattern.</summary>
    /// <typeparam name="THandler">The handler class. Each message gets its own instance and its own scope.</typeparam>
    /// <typeparam name="T">The type of the objects. Subtypes match too.</typeparam>
    /// <returns>The subscription, once it has begun. Dispose it to unsubscribe.</returns>
    public static Task<IAsyncDisposable> HandleAsync<THandler, T>(
        this ITopics topics, string topic, SubscriptionOptions<T> options, IServiceProvider services)
        where THandler : class, ITopicHandler<T>
    {
        ArgumentNullException.ThrowIfNull(topics);
        ArgumentNullException.ThrowIfNull(services);
        var activator = new HandlerActivator<THandler, T>(services);
        if (((topics as HyperTokenTopics)?.Peer.Extension.System ?? services.GetService<ActorSystem>()) is { } system)
            _ = activator.CheckAsync(topic, system.Log);

        return topics.HandleAsync(topic, options, activator.HandleAsync);
    }
}
