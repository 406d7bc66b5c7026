using Akka.Actor;
using HyperToken.FanOut;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Topics;
using HyperToken.Overlay.Peer;
using HyperToken.TopicHosts;

namespace HyperToken.Topics;

/// <summary>
/// Serializes outgoing objects on the caller's thread, and queues each as a broadcast, for routing to the nodes with subscribers, or
/// for the replicas of its durable topic. Any thread may call it.
/// </summary>
internal sealed class TopicPublisher(HyperTokenPeer peer, TopicsHandle handle)
{
    public Task PublishAsync(string topic, object message, IActorRef? sender) =>
        PublishAsync(topic, message, new PublishOptions { Sender = sender }, CancellationToken.None);

    public Task PublishAsync(string topic, object message, in PublishOptions options, CancellationToken stop)
    {
        if (stop.IsCancellationRequested)
            return Task.FromCanceled(stop);

        return MessageTraces.TracePublish(
            topic, peer.Id, (Self: this, topic, message, options, stop),
            static call => call.Self.WriteAndPublishAsync(call.topic, call.message, call.options, call.stop));
    }

    public Task<ReachKnown> PublishAcknowledgedAsync(string topic, object message, TimeSpan limit, IActorRef? sender) =>
        MessageTraces.TracePublish(topic, peer.Id, this, self => self.WriteAndCountAsync(topic, message, limit, sender));

    public Task PublishStoredAsync(string topic, object message, int copies, TimeSpan limit) =>
        MessageTraces.TracePublish(topic, peer.Id, this, self => self.WriteAndStoreAsync(topic, message, copies, limit));

    public async Task<T> AskAsync<T>(string topic, object question, TimeSpan limit)
    {
        var answers = await PublishRequestAsync<T>(topic, question, limit).ConfigureAwait(false);
        await Task.WhenAny(answers.First, answers.All).ConfigureAwait(false);
        return answers.First.IsCompleted
            ? await answers.First.ConfigureAwait(false)
            : throw new AskTimeoutException(
                $"No subscriber of '{topic}' has answered with a {typeof(T).Name} within {limit.TotalSeconds} s.{answers.TimeoutDetails}");
    }

    public async Task<IReadOnlyList<T>> AskAllAsync<T>(string topic, object question, TimeSpan limit) =>
        await (await PublishRequestAsync<T>(topic, question, limit).ConfigureAwait(false)).All.ConfigureAwait(false);

    public async Task<bool> SendAsync(TopicRoute route, string name, object message, SendOptions options)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var sender = options.Sender ?? ActorCell.GetCurrentSelfOrNoSender();
        var nodes = await RouteAsync(route, name, message, sender, options).ConfigureAwait(false);
        return nodes > 0 || options.EndsWhenAccepted;
    }

    /// <summary>
    /// Sends an object only to the nodes with subscribers. Returns their number, unless the call may complete before routing. In a network
    /// too large to track subscribers, it broadcasts a topic's object and returns <c>SessionTable.MaxNodes</c>.
    /// </summary>
    public Task<int> RouteAsync(
        TopicRoute route, string name, object message, IActorRef? sender, SendOptions options = default, RouteScope? scope = null)
    {
        if (!handle.Node.Routes.Of(route, name, scope).IsSelective)
            return PublishToAllAsync();

        return MessageTraces.TracePublish(
            name, peer.Id, (Self: this, route, name, message, sender, options, scope),
            static call => call.Self.WriteAndRouteAsync(call.route, call.name, call.message, call.sender, call.options, call.scope));

        async Task<int> PublishToAllAsync()
        {
            // PublishAsync would replace a null sender with the calling actor.
            await PublishAsync(name, message, sender ?? ActorRefs.Nobody).ConfigureAwait(false);
            return SessionTable.MaxNodes;
        }
    }

    private Task WriteAndPublishAsync(string topic, object message, in PublishOptions options, CancellationToken stop)
    {
        var own = Write(topic, message, options, out var route);
        return (peer.Sender.Gate.IsOpen ? FollowRouteAsync(own, route, stop) : FollowRouteAfterJoinAsync(own, route, stop)).WaitAsync(stop);
    }

    private Task FollowRouteAfterJoinAsync(OwnObject own, PublishRoute route, CancellationToken stop) =>
        peer.Sender.Gate.PassAsync(() => FollowRouteAsync(own, Renew(route, own), stop), stop).Unwrap();

    /// <summary>A node learns of other nodes' durable topics as it joins, which changes the route of an object that has waited.</summary>
    private PublishRoute Renew(PublishRoute route, OwnObject own) => route with { Durable = handle.Node.Routes.Of(own.Topic).Durable };

    private Task FollowRouteAsync(OwnObject own, PublishRoute route, CancellationToken stop) => route.FirstStop switch
    {
        FirstStop.Log => QueueForLogAsync(own, route, stop),
        FirstStop.Topics => QueueAsync(new RoutedPublication(TopicRoute.Topic, own)
        {
            MayCompleteBeforeRouting = !peer.Settings.Peer.StoresBroadcasts,
            Cancellation = stop,
        }),
        _ => BroadcastAsync(own, route, new PlainPublication(TopicMessage.MessageType, own.Payload) { Cancellation = stop }),
    };

    private Task<ReachKnown> WriteAndCountAsync(string topic, object message, TimeSpan limit, IActorRef? sender)
    {
        var own = Write(topic, message, new PublishOptions { Sender = sender }, out var route);
        var reachTimeout = peer.Sender.CheckReachTimeout(limit);
        return CountAsync(peer.Sender.Gate.PassAsync(Publish).Unwrap());

        Task<ReachKnown> Publish() => Renew(route, own).Durable is { } durable
            ? DurablePublication.CountAsync(durable, own, Broadcast, handle.Counts, QueueAsync)
            : Broadcast();

        Task<ReachKnown> Broadcast() =>
            BroadcastAsync(own, route, new AcknowledgedPublication(TopicMessage.MessageType, own.Payload, reachTimeout));

        // A node that was expelled meanwhile has lost its neighbours, and would take itself for the whole network.
        async Task<ReachKnown> CountAsync(Task<ReachKnown> counting)
        {
            var reach = await counting.ConfigureAwait(false);
            return peer.LifeCycle.ExpulsionReason is null ? reach : reach with { IsComplete = false };
        }
    }

    private Task WriteAndStoreAsync(string topic, object message, int copies, TimeSpan limit)
    {
        var own = Write(topic, message, options: default, out var route);
        var inFiles = PeerMessaging.CheckCopies(copies, limit);
        return peer.Sender.Gate.PassAsync(Publish).Unwrap();

        Task Publish() => Renew(route, own).Durable is { } durable
            ? QueueAsync(new DurablePublication(durable, own, StoreAsync, handle.Counts) { RequiredDiskCopies = inFiles })
            : StoreAsync();

        Task StoreAsync() =>
            BroadcastAsync(own, route, new PlainPublication(TopicMessage.MessageType, own.Payload) { RequiredDiskCopies = inFiles });
    }

    private Task<int> WriteAndRouteAsync(
        TopicRoute route, string name, object message, IActorRef? sender, SendOptions options, RouteScope? scope)
    {
        var durable = handle.Node.Routes.Of(route, name, scope).Durable;
        var payload = handle.Writer.Write(name, message, sender, isSelective: true, isDurable: durable is not null);
        var own = new OwnObject(name, new ReadObject(message, sender), payload);
        var routed = new RoutedPublication(route, own)
        {
            MayCompleteBeforeRouting = options.EndsWhenAccepted,
            WaitsIndefinitely = options.WaitsIndefinitely,
            Scope = scope,
        };
        if (durable is not null)
            return RouteDurablyAsync(durable, own, routed);
        if (route == TopicRoute.Topic)
            handle.Counts.Add(name);

        return QueueAsync(routed);
    }

    private OwnObject Write(string topic, object message, in PublishOptions options, out PublishRoute route)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        route = handle.Node.Routes.Of(topic);
        var sender = options.Sender ?? ActorCell.GetCurrentSelfOrNoSender();
        var payload = handle.Writer.Write(topic, message, sender, route.IsSelective, options, isDurable: route.Durable is not null);
        handle.OnPublished(topic);
        if (route.Durable is null)
            handle.Counts.Add(topic);

        return new OwnObject(topic, new ReadObject(message, sender), payload);
    }

    // These two are methods of their own, so that other topics do not pay for their closures.
    private Task<int> QueueForLogAsync(OwnObject own, PublishRoute route, CancellationToken stop) =>
        QueueAsync(new DurablePublication(route.Durable!, own, () => FollowRouteAsync(own, route.Fallback, stop), handle.Counts)
        {
            Cancellation = stop,
        });

    private Task<int> RouteDurablyAsync(DurableDeclaration durable, OwnObject own, RoutedPublication ordinary) =>
        QueueAsync(new DurablePublication(durable, own, () => QueueAsync(ordinary), handle.Counts));

    /// <summary>
    /// Broadcasts an object. If its topic is selective (sent only to nodes with subscribers), it is first routed to those nodes, so that it
    /// stays in order with the topic's other objects.
    /// </summary>
    private Task<TResult> BroadcastAsync<TResult>(OwnObject own, PublishRoute route, Publication<TResult> broadcast)
    {
        if (peer.Sender.RefusalIfExpelled() is { } refusal)
            return Task.FromException<TResult>(refusal);

        broadcast.WaitsIndefinitely = route.IsSelective;
        broadcast.OwnsPayload = true;
        broadcast.Token = route.IsSelective ? null : own;
        return route.IsSelective ? RouteFirstAsync(own, broadcast) : peer.Sender.PublishAsync(broadcast);
    }

    private async Task<TResult> RouteFirstAsync<TResult>(OwnObject own, Publication<TResult> broadcast)
    {
        await QueueAsync(new RoutedPublication(TopicRoute.Topic, own) { Broadcast = broadcast }).ConfigureAwait(false);
        return await broadcast.Task.ConfigureAwait(false);
    }

    private Task<int> QueueAsync(Publication<int> publication)
    {
        var maxBytes = peer.Settings.Peer.Broadcast.MaxPayloadBytes;
        if (((Exception?)peer.Sender.RefusalIfExpelled() ?? MessageFactory.ValidateLength(publication.Payload, maxBytes)) is { } refusal)
            publication.Fail(refusal);
        else if (publication is DurablePublication durable)
            return peer.Log.PublishAsync(durable, handle.Node);
        else
            handle.Queue.Add(publication);

        return publication.Task;
    }

    private async Task<ResponseCollector<T>> PublishRequestAsync<T>(string topic, object question, TimeSpan limit)
    {
        var answers = new ResponseCollector<T>((ExtendedActorSystem)peer.Extension.System, handle.Reader, limit);
        await PublishAsync(topic, question, answers).ConfigureAwait(false);
        return answers;
    }
}
