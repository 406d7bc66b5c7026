using Akka.Actor;
using HyperToken.Metrics;
using HyperToken.Overlay.Payloads;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Topics;
using HyperToken.Overlay.Wiring;
using HyperToken.Peers;
using HyperToken.Publishing;

namespace HyperToken.Topics;

/// <summary>
/// Serializes outgoing objects on the caller's thread, and queues each either as a broadcast or for routing to the nodes with
/// subscribers. Any thread may call it.
/// </summary>
internal sealed class TopicPublisher(HyperTokenPeer peer, TopicsHandle handle)
{
    public Task PublishAsync(string topic, object message, IActorRef? sender)
    {
        sender ??= ActorCell.GetCurrentSelfOrNoSender();
        return IsSelective(topic)
            ? RouteAsync(TopicRoute.Topic, topic, message, sender, mayCompleteBeforeRouting: !peer.Settings.Peer.HasLogFile)
            : BroadcastAsync(topic, message, sender, static payload => new PlainPublication(TopicMessage.MessageType, payload));
    }

    public Task<ReachKnown> PublishAcknowledgedAsync(string topic, object message, TimeSpan limit, IActorRef? sender) => BroadcastAsync(
        topic, message, sender ?? ActorCell.GetCurrentSelfOrNoSender(),
        payload => new AcknowledgedPublication(TopicMessage.MessageType, payload, peer.Sender.CheckReachTimeout(limit)));

    public Task PublishStoredAsync(string topic, object message, int copies, TimeSpan limit) => BroadcastAsync(
        topic, message, ActorCell.GetCurrentSelfOrNoSender(),
        payload => new PlainPublication(TopicMessage.MessageType, payload) { RequiredDiskCopies = PeerSender.CheckCopies(copies, limit) });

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
        var nodes = await RouteAsync(route, name, message, sender, options.EndsWhenAccepted).ConfigureAwait(false);
        return nodes > 0 || options.EndsWhenAccepted;
    }

    /// <summary>
    /// Sends an object only to the nodes with subscribers. Returns their number, unless the call may complete before routing. In a network
    /// too large to track subscribers, it broadcasts a topic's object and returns <c>SessionTable.MaxNodes</c>.
    /// </summary>
    public Task<int> RouteAsync(
        TopicRoute route, string name, object message, IActorRef? sender, bool mayCompleteBeforeRouting = false, RouteScope? scope = null)
    {
        if (route is TopicRoute.Topic or TopicRoute.TopicIfSubscribed && scope is null && handle.TooManyNodes.IsCompleted)
            return PublishToAllAsync();

        using var span = MessageTraces.StartPublish(name, peer.Id);
        var payload = handle.Writer.Write(name, message, sender, isSelective: true);
        return QueueAsync(new RoutedPublication(route, name, message, sender, payload)
        {
            MayCompleteBeforeRouting = mayCompleteBeforeRouting,
            Scope = scope,
        });

        async Task<int> PublishToAllAsync()
        {
            // PublishAsync would replace a null sender with the calling actor.
            await PublishAsync(name, message, sender ?? ActorRefs.Nobody).ConfigureAwait(false);
            return SessionTable.MaxNodes;
        }
    }

    private bool IsSelective(string topic)
    {
        var patterns = peer.Settings.SelectiveTopics;
        for (var i = 0; i < patterns.Count; i++)
        {
            if (TopicPattern.Matches(patterns[i], topic))
                return !handle.TooManyNodes.IsCompleted;
        }

        return false;
    }

    /// <summary>
    /// Broadcasts an object. If its topic is selective (sent only to nodes with subscribers), it is first routed to those nodes, so that it
    /// stays in order with the topic's other objects.
    /// </summary>
    private Task<TResult> BroadcastAsync<TResult>(
        string topic, object message, IActorRef? sender, Func<byte[], Publication<TResult>> publicationOf)
    {
        using var span = MessageTraces.StartPublish(topic, peer.Id);
        var isSelective = IsSelective(topic);
        var broadcast = publicationOf(handle.Writer.Write(topic, message, sender, isSelective));
        (broadcast.WaitsIndefinitely, broadcast.OwnsPayload) = (isSelective, true);
        broadcast.SignalForTopics = isSelective
            ? null
            : new OwnObjectBroadcast(topic, new HostHandle(new OwnObject(topic, message, sender, broadcast.Payload)));
        return isSelective ? RouteFirstAsync() : peer.Sender.PublishAsync(broadcast);

        async Task<TResult> RouteFirstAsync()
        {
            await QueueAsync(new RoutedPublication(TopicRoute.Topic, topic, message, sender, broadcast.Payload) { Broadcast = broadcast })
                .ConfigureAwait(false);
            return await broadcast.Task.ConfigureAwait(false);
        }
    }

    private Task<int> QueueAsync(RoutedPublication publication)
    {
        if (MessageFactory.ValidateLength(publication.Payload, peer.Settings.Peer.Broadcast.MaxPayloadBytes) is { } refusal)
            publication.Fail(refusal);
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
