using Akka.Actor;
using HyperToken.Metrics;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Topics;
using HyperToken.Overlay.Wiring;
using HyperToken.Publishing;

namespace HyperToken.Topics;

/// <content>Objects and questions for the subscribers of a topic.</content>
public sealed partial class HyperTokenTopics
{
    private static readonly TimeSpan AskLimit = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Publishes an object. The task completes at once while the send buffer has capacity. It waits under back-pressure, and until the
    /// object is in the node's log file, if there is one.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="message">The object.</param>
    /// <param name="sender">The sender that subscribers see; by default the actor that calls this, as with <c>Tell</c>.</param>
    /// <exception cref="PeerBusyException">The object was not published: see <see cref="HyperTokenPeer.BroadcastAsync(string, ReadOnlyMemory{byte})"/>.</exception>
    /// <exception cref="PeerUnavailableException">The peer has stopped, as it does when the node shuts down.</exception>
    /// <exception cref="Storage.LogFileException">The object was sent, but the log file cannot be written.</exception>
    /// <exception cref="ArgumentException">The object is longer than <c>hypertoken.broadcast.max-payload</c>.</exception>
    public Task PublishAsync(string topic, object message, IActorRef? sender = null)
    {
        sender ??= ActorCell.GetCurrentSelfOrNoSender();
        return IsSelective(topic)
            ? RouteAsync(TopicRoute.Topic, topic, message, sender, mayEndEarly: !Peer.Settings.Peer.HasLogFile)
            : BroadcastAsync(topic, message, sender, static payload => new PlainPublication(TopicMessage.MessageType, payload));
    }

    /// <summary>Publishes an object, and counts the nodes that have it. It goes to all nodes, even if its topic is selective.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="message">The object.</param>
    /// <param name="limit">How long to wait for the nodes: more than zero, and less than <c>hypertoken.ask-timeout</c>.</param>
    /// <param name="sender">The sender that subscribers see; by default the actor that calls this, as with <c>Tell</c>.</param>
    /// <returns>How many other nodes are known to have the object, and whether all have reported.</returns>
    /// <exception cref="PeerBusyException">The object was not published: see <see cref="HyperTokenPeer.BroadcastAsync(string, ReadOnlyMemory{byte})"/>.</exception>
    public Task<ReachKnown> PublishAcknowledgedAsync(string topic, object message, TimeSpan limit, IActorRef? sender = null) =>
        BroadcastAsync(topic, message, sender ?? ActorCell.GetCurrentSelfOrNoSender(), payload => new AcknowledgedPublication(TopicMessage.MessageType, payload, Peer.CheckReachLimit(limit)));

    /// <summary>Publishes an object. The task completes when enough nodes have it in their log files.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="message">The object.</param>
    /// <param name="copies">The number of files, 1 to 8. This node's own counts.</param>
    /// <param name="limit">How long to wait for them, at most an hour.</param>
    /// <inheritdoc cref="HyperTokenPeer.BroadcastStoredAsync" path="/exception"/>
    public Task PublishStoredAsync(string topic, object message, int copies, TimeSpan limit) => BroadcastAsync(
        topic, message, ActorCell.GetCurrentSelfOrNoSender(), payload => new PlainPublication(TopicMessage.MessageType, payload) { OnDisk = HyperTokenPeer.CheckCopies(copies, limit) });

    /// <summary>Publishes a request, and waits up to 5 seconds for the first response.</summary>
    /// <inheritdoc cref="AskAsync{T}(string, object, TimeSpan)"/>
    public Task<T> AskAsync<T>(string topic, object question) => AskAsync<T>(topic, question, AskLimit);

    /// <summary>
    /// Publishes a request, and returns the first response. Subscribers respond with <c>Sender.Tell</c>, so Akka.Remote must connect their
    /// nodes.
    /// </summary>
    /// <typeparam name="T">The type of the response. Responses of other types are ignored.</typeparam>
    /// <param name="topic">The topic.</param>
    /// <param name="question">The object that subscribers receive.</param>
    /// <param name="limit">How long to wait, at most an hour.</param>
    /// <exception cref="AskTimeoutException">No response arrived in time. The message says if one was too long or unreadable.</exception>
    public async Task<T> AskAsync<T>(string topic, object question, TimeSpan limit)
    {
        var answers = await PublishQuestionAsync<T>(topic, question, limit).ConfigureAwait(false);
        await Task.WhenAny(answers.First, answers.All).ConfigureAwait(false);
        return answers.First.IsCompleted
            ? await answers.First.ConfigureAwait(false)
            : throw new AskTimeoutException(
                $"No subscriber of '{topic}' has answered with a {typeof(T).Name} within {limit.TotalSeconds} s.{answers.Remarks}");
    }

    /// <summary>Publishes a request, and returns all responses within the time-out, in order of arrival. There may be none.</summary>
    /// <inheritdoc cref="AskAsync{T}(string, object, TimeSpan)" path="/*[self::param or self::typeparam]"/>
    public async Task<IReadOnlyList<T>> AskAllAsync<T>(string topic, object question, TimeSpan limit) =>
        await (await PublishQuestionAsync<T>(topic, question, limit).ConfigureAwait(false)).All.ConfigureAwait(false);

    /// <summary>Sends an object only to the nodes with subscribers. Returns their number, unless the call may complete early.</summary>
    internal Task<int> RouteAsync(
        TopicRoute route, string name, object message, IActorRef? sender, bool mayEndEarly = false, RoutePart? part = null)
    {
        if (route is TopicRoute.Topic or TopicRoute.TopicIfHeard && part is null && Handle.Overflowed.IsCompleted)
            return PublishToAllAsync();

        using var span = MessageTraces.StartPublish(name, Peer.Id);
        var payload = Handle.Writer.Write(name, message, sender, isSelective: true);
        return QueueAsync(new RoutedPublication(route, name, message, sender, payload) { MayEndEarly = mayEndEarly, Part = part });

        async Task<int> PublishToAllAsync()
        {
            await PublishAsync(name, message, sender ?? ActorRefs.Nobody).ConfigureAwait(false);
            return SessionTable.MaxNodes;
        }
    }

    private bool IsSelective(string topic)
    {
        var patterns = Peer.Settings.SelectiveTopics;
        for (var i = 0; i < patterns.Count; i++)
        {
            if (TopicPattern.Matches(patterns[i], topic))
                return !Handle.Overflowed.IsCompleted;
        }

        return false;
    }

    /// <summary>The subscribers of a selective topic still get the object through their sessions, in order with the others.</summary>
    private Task<TResult> BroadcastAsync<TResult>(string topic, object message, IActorRef? sender, Func<byte[], Publication<TResult>> publicationOf)
    {
        using var span = MessageTraces.StartPublish(topic, Peer.Id);
        var isSelective = IsSelective(topic);
        var broadcast = publicationOf(Handle.Writer.Write(topic, message, sender, isSelective));
        (broadcast.IsPatient, broadcast.OwnsPayload) = (isSelective, true);
        broadcast.Echo = isSelective
            ? null
            : new OwnObjectBroadcast(topic, new HostRef(new OwnObject(topic, message, sender, broadcast.Payload)));
        return isSelective ? RouteFirstAsync() : Peer.PublishAsync(broadcast);

        async Task<TResult> RouteFirstAsync()
        {
            await QueueAsync(new RoutedPublication(TopicRoute.Topic, topic, message, sender, broadcast.Payload) { Broadcast = broadcast }).ConfigureAwait(false);
            return await broadcast.Task.ConfigureAwait(false);
        }
    }

    private Task<int> QueueAsync(RoutedPublication publication)
    {
        if (OwnMessages.RefusalOf(publication.Payload, Peer.Settings.Peer.Broadcast.MaxPayloadBytes) is { } refusal)
            publication.Fail(refusal);
        else
            Handle.Queue.Add(publication);

        return publication.Task;
    }

    private async Task<Answers<T>> PublishQuestionAsync<T>(string topic, object question, TimeSpan limit)
    {
        var answers = new Answers<T>((ExtendedActorSystem)Peer.Extension.System, Handle.Reader, limit);
        await PublishAsync(topic, question, answers).ConfigureAwait(false);
        return answers;
    }
}
