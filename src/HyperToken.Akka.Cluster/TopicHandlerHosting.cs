using Akka.DependencyInjection;
using Akka.Event;
using Akka.Hosting;
using HyperToken.Topics;
using Microsoft.Extensions.DependencyInjection;

namespace HyperToken.Clustering;

/// <summary>Runs handler classes from dependency injection.</summary>
public static class TopicHandlerHosting
{
    /// <summary>
    /// Subscribes a handler class to a topic or a pattern for as long as the node runs. The host needs
    /// <c>AddHyperToken</c> or <see cref="HyperTokenHosting.WithHyperToken"/>. The class needs no registration.
    /// </summary>
    /// <typeparam name="THandler">The handler class. Each message gets its own instance and its own scope.</typeparam>
    /// <typeparam name="T">The type of the objects. Subtypes match too.</typeparam>
    public static AkkaConfigurationBuilder WithTopicHandler<THandler, T>(
        this AkkaConfigurationBuilder akka, string topic, SubscriptionOptions<T> options)
        where THandler : class, ITopicHandler<T>
    {
        ArgumentNullException.ThrowIfNull(akka);
        return akka.StartActors((system, registry) =>
        {
            var services = DependencyResolver.For(system).Resolver.GetService<IServiceProvider>();
            var subscribing = ClusterPeer.Of(system).Topics.HandleAsync<THandler, T>(topic, options, services);

            // Not awaited: the subscription starts when the node has joined its cluster, which may need the host to finish starting.
            _ = subscribing.ContinueWith(
                failed =>
                    system.Log.Warning("{Handler} has not begun: {Cause}", typeof(THandler), failed.Exception!.InnerException!.Message),
                CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        });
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
        var create = new Lazy<ObjectFactory<THandler>>(() => ActivatorUtilities.CreateFactory<THandler>([]));
        return topics.HandleAsync(topic, options, async (message, cancellationToken) =>
        {
            var scope = services.CreateAsyncScope();
            await using (scope.ConfigureAwait(false))
            {
                // The container disposes only the instances that it created.
                var registered = scope.ServiceProvider.GetService<THandler>();
                var own = registered is null ? create.Value(scope.ServiceProvider, arguments: null) : null;
                try
                {
                    await (registered ?? own!).HandleAsync(message, cancellationToken).ConfigureAwait(false);
                }
                finally
                {
                    await DisposeAsync(own).ConfigureAwait(false);
                }
            }
        });
    }

    private static ValueTask DisposeAsync(object? handler)
    {
        if (handler is IAsyncDisposable disposable)
            return disposable.DisposeAsync();

        (handler as IDisposable)?.Dispose();
        return ValueTask.CompletedTask;
    }
}
