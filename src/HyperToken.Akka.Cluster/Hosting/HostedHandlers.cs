using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.DependencyInjection;
using Akka.Event;
using Akka.Hosting;
using HyperToken.TopicHosts;
using HyperToken.Topics;

namespace HyperToken.Clustering.Hosting;

/// <summary>
/// The handler classes that a host has for one subscription. They start together, in the start-up step of the last type, so that none
/// confirms the messages of another, and each finds the actors that were declared before it.
/// </summary>
internal sealed class HostedHandlers
{
    private static readonly ConditionalWeakTable<AkkaConfigurationBuilder, Dictionary<object, HostedHandlers>> OfHosts = [];

    private readonly HashSet<Type> _awaitedTypes = [];
    private readonly List<(Type Class, HandlerRequest Request)> _ready = [];

    public static AkkaConfigurationBuilder Add<THandler, T>(AkkaConfigurationBuilder akka, string topic, SubscriptionOptions<T> options)
        where THandler : class, ITopicHandler<T>
    {
        var all = OfHosts.GetOrCreateValue(akka);
        var key = options is { IsDurable: true } ? (topic, options.Name, options.Group) : new object();
        var handlers = all[key] = all.GetValueOrDefault(key) ?? new HostedHandlers();
        handlers._awaitedTypes.Add(typeof(T));
        return akka.StartActors((system, _) => handlers.Start<THandler, T>(system, topic, options));
    }

    private void Start<THandler, T>(ActorSystem system, string topic, SubscriptionOptions<T> options)
        where THandler : class, ITopicHandler<T>
    {
        var topics = ClusterPeer.Of(system).Topics;
        var activator = new HandlerActivator<THandler, T>(DependencyResolver.For(system).Resolver.GetService<IServiceProvider>());

        // On another thread, because a handler's factory may wait for an actor that a later step starts.
        _ = Task.Run(() => activator.CheckAsync(topic, system.Log));
        _ready.Add((typeof(THandler), new SubscriberFactory<T>(topics, topic, options).RequestFor(activator.HandleAsync)));
        _awaitedTypes.Remove(typeof(T));
        if (_awaitedTypes.Count > 0)
            return;

        // Not awaited: the subscription starts when the node has joined its cluster, which may need the host to finish starting.
        foreach (var (handler, subscribing) in _ready.Zip(topics.Handle.Handlers.Start([.. _ready.Select(each => each.Request)])))
        {
            _ = subscribing.ContinueWith(
                failed => system.Log.Warning("{Handler} has not begun: {Cause}", handler.Class, failed.Exception!.InnerException!.Message),
                CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        }

        _ready.Clear();
    }
}
