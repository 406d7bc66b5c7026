using System.Collections.Immutable;
using Akka;
using Akka.Actor;
using HyperToken.Clustering;
using HyperToken.Topics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace HyperToken.Caching;

/// <summary>
/// The subscription and the outbox that all caches of a node share. The caches are usable before the actor system starts.
/// </summary>
internal sealed class CacheNode : IDisposable
{
    private const string NotSubscribed = "this node has not subscribed to invalidations";

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    private readonly ILogger _log;
    private readonly Isolation _isolation;
    private readonly CancellationTokenSource _disposed = new();
    private readonly TaskCompletionSource _subscribed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ImmutableArray<Backplane> _caches = [];

    /// <exception cref="InvalidOperationException"><c>AddHyperToken</c> has not been called.</exception>
    public CacheNode(IServiceProvider services, ILogger<Backplane> log)
    {
        if (services.GetService<IServiceProviderIsService>() is { } known
            && !(known.IsService(typeof(ITopics)) && known.IsService(typeof(ActorSystem))))
        {
            throw new InvalidOperationException("WithHyperTokenBackplane needs a node: call AddAkka and AddHyperToken on the services.");
        }

        _log = log;
        Clock = services.GetService<TimeProvider>() ?? TimeProvider.System;
        Outbox = new Outbox(Clock, log);
        _isolation = new Isolation(Clock, DropLocalEntries);

        // Subscribe in the background, because resolving ITopics starts the actor system, whose set-up may itself need a cache.
        // The start time is taken here, so that the subscription includes invalidations that are published meanwhile.
        var start = SubscriptionStart.At(DateTimeOffset.UtcNow);
        using (ExecutionContext.SuppressFlow())
        {
            _isolation.Begin(MemberWatcher.NotJoined);
            _isolation.Begin(NotSubscribed);
            _ = Task.Run(() => RunAsync(services, start));
        }
    }

    public TimeProvider Clock { get; }

    public Outbox Outbox { get; }

    /// <summary>Completes when the subscription has begun.</summary>
    public Task Subscribed => _subscribed.Task;

    public void Add(Backplane cache) => ImmutableInterlocked.Update(ref _caches, all => all.Remove(cache).Add(cache));

    public void Remove(Backplane cache) => ImmutableInterlocked.Update(ref _caches, all => all.Remove(cache));

    public void Dispose()
    {
        _isolation.Dispose();
        _disposed.Cancel();
    }

    private async Task RunAsync(IServiceProvider services, SubscriptionStart start)
    {
        try
        {
            var system = services.GetRequiredService<ActorSystem>();
            var topics = services.GetRequiredService<ITopics>();
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(ClusterPeer.Of(system).Peer.Stopped, _disposed.Token);
            Outbox.Open(topics);
            CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseClusterLeave, "publish-invalidations", FlushAsync);
            system.ActorOf(Props.Create(() => new MemberWatcher(_isolation, DropLocalEntries, _log)).WithDeploy(Deploy.Local));

            await using var subscription = (await SubscribeAsync(topics, start, stop.Token).ConfigureAwait(false)).ConfigureAwait(false);
            _isolation.End(NotSubscribed);
            _subscribed.SetResult();
            await Task.Delay(Timeout.Infinite, stop.Token).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            if (failure is not OperationCanceledException && !_disposed.IsCancellationRequested)
                _log.LogError(failure, "The caches of this node cannot exchange invalidations with other nodes");
        }

        // The process may outlive its actor system.
        Outbox.Close();
        _isolation.Begin("this node has stopped");
    }

    /// <summary>
    /// Subscribes to invalidations, and retries on failure. Only a subscription with a start position reads from the log, which recovers
    /// missed messages or reports a gap.
    /// </summary>
    private async Task<IAsyncDisposable> SubscribeAsync(ITopics topics, SubscriptionStart start, CancellationToken stop)
    {
        var options = new SubscriptionOptions<object> { Start = start, OnGap = OnGap };
        while (true)
        {
            try
            {
                return await topics.HandleAsync(Batch.Topic, options, (batch, _) => ReceiveAsync(batch.Message))
                    .WaitAsync(stop).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is not OperationCanceledException)
            {
                stop.ThrowIfCancellationRequested();
                _log.LogWarning(failure, "This node cannot subscribe to invalidations, and will try again");
                await Task.Delay(RetryDelay, Clock, stop).ConfigureAwait(false);
            }
        }
    }

    private async Task ReceiveAsync(object batch)
    {
        try
        {
            if (Batch.Read(batch as byte[] ?? throw new FormatException($"The message is a {batch.GetType()}.")) is not { } records)
            {
                DropLocalEntries("a node could not publish all its invalidations");
                return;
            }

            foreach (var (channel, message) in records)
            {
                foreach (var cache in _caches)
                {
                    if (cache.Channel == channel)
                        await cache.ReceiveAsync(message).ConfigureAwait(false);
                }
            }
        }
        catch (Exception failure)
        {
            DropLocalEntries($"a message on {Batch.Topic} is unreadable", failure);
        }
    }

    private void OnGap(SubscriptionGap gap) => DropLocalEntries($"invalidations may be lost: {gap}");

    private async Task<Done> FlushAsync()
    {
        await Outbox.Flushed.ConfigureAwait(false);
        return Done.Instance;
    }

    private void DropLocalEntries(string cause) => DropLocalEntries(cause, failure: null);

    private void DropLocalEntries(string cause, Exception? failure)
    {
        foreach (var cache in _caches)
            cache.DropLocalEntries(cause, failure);
    }
}
