using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Cluster.Tools.PublishSubscribe.Internal;
using Akka.Dispatch;
using Akka.Event;
using Akka.Routing;
using HyperToken.TopicHosts;
using HyperToken.Configuration;
using HyperToken.Messaging.Topics;
using HyperToken.Topics;

namespace HyperToken.Clustering.PubSub;

/// <summary>
/// Translates DistributedPubSub messages into calls to <see cref="HyperTokenTopics"/>. <c>Tell</c> has no back-pressure, so messages queue
/// in the mailbox while too many sends are pending, as in Akka.NET's own mediator. The actor stops with its peer.
/// </summary>
internal sealed partial class Mediator(Task<ClusterPeer> starting, DistributedPubSubSettings settings, PubSubMigrationStep migrationStep)
    : UntypedActor
{
    private const int MaxPendingSends = 512;

    private readonly ILoggingAdapter _log = Context.GetLogger();

    /// <summary>
    /// Akka.NET's own mediator, during a migration from DistributedPubSub. Otherwise it is <c>Nobody</c>, which discards messages.
    /// It gets a copy of each subscription. In the step <see cref="PubSubMigrationStep.Publish"/>, it also does all the sending.
    /// </summary>
    private readonly IActorRef _akkaMediator = migrationStep == PubSubMigrationStep.Off
        ? ActorRefs.Nobody
        : DistributedPubSub.Get(Context.System).Mediator;
    private readonly Dictionary<string, IActorRef> _registered = [];
    private readonly Queue<Task> _pendingSends = [];
    private AckPublisher _ackPublisher = null!;
    private MediatorRoutes _routes = null!;
    private HyperTokenTopics _topics = null!;

    private bool RoutesToAll => settings.RoutingLogic is BroadcastRoutingLogic;

    /// <summary>The route to the groups of DistributedPubSub, which routes and registrations call queues.</summary>
    private TopicRoute GroupRoute => RoutesToAll ? TopicRoute.AllOfEachQueue : TopicRoute.OneOfEachQueue;

    protected override void PreStart() => Self.Tell(new Start());

    protected override void OnReceive(object message)
    {
        if (message is Start || (_topics is null && !starting.IsFaulted))
        {
            ActorTaskScheduler.RunTask(() => StartAsync(message));
            return;
        }

        // From here on, _topics is null only if the peer has failed to start.
        if (_topics is null || IsMalformed(message))
            Context.System.DeadLetters.Tell(new DeadLetter(message, Sender, Self));
        else if (migrationStep == PubSubMigrationStep.Publish && message is IDistributedPubSubMessage or GetTopics or CountSubscribers)
            _akkaMediator.Forward(message);
        else
            Translate(message, Sender);
    }

    private static Registration RegistrationOf(string topic, string? group) =>
        string.IsNullOrEmpty(group)
            ? new Registration(RegistrationKind.Topic, topic)
            : new Registration(RegistrationKind.Queue, topic, group);

    private static bool IsMalformed(object message) =>
        message is Subscribe { Ref: null } or Unsubscribe { Ref: null } or Put { Ref: null } or Remove { Path: null };

    /// <summary>Returns the path under which to register an actor. A remotely deployed actor uses its path on the deploying node.</summary>
    private static string PathOf(IActorRef actor) => DeployedPath().Replace(actor.Path.ToStringWithoutAddress(), "$1");

    [GeneratedRegex("^/remote/.+(/user/.+)")]
    private static partial Regex DeployedPath();

    /// <summary>
    /// Waits for the peer to start, with the mailbox suspended. Then handles the first message, which may be an application's message that
    /// arrived before <see cref="Start"/>.
    /// </summary>
    private async Task StartAsync(object first)
    {
        try
        {
            if (_topics is null)
                Initialize((await starting).Topics);
        }
        catch (Exception failure)
        {
            _log.Error(failure, "The HyperToken peer of this node cannot start, so all messages to the mediator are dead letters");
        }

        if (first is not Start)
            OnReceive(first);
    }

    private void Initialize(HyperTokenTopics topics)
    {
        _topics = topics;
        _routes = new MediatorRoutes(topics, settings, Self);
        _ackPublisher = new AckPublisher(settings.MaxBufferedMessagePerTopic, _routes);
        topics.Handle.Mediator = Self;
        topics.Peer.Node.TellTopics(static running => running.StartRouter());
        Context.Watch(topics.Peer.Actor);
        Context.ActorOf(Props.Create<MigrationWatch>(topics.Peer, migrationStep).WithDeploy(Deploy.Local), "migration");
    }

    private void Translate(object message, IActorRef sender)
    {
        if (CommandOf(message, sender) is { } command)
            Send(command);
        else if (_pendingSends.Count > 0 && message is Subscribe or Unsubscribe or Put or Remove or TopicsHandle.FlushMediator)
            ActorTaskScheduler.RunTask(() => TranslateAfterPendingAsync(message, sender));
        else
            Manage(message, sender);
    }

    private MediatorCommand? CommandOf(object message, IActorRef sender) => message switch
    {
        Publish publish => new(publish, publish.SendOneMessageToEachGroup ? GroupRoute : TopicRoute.Topic, publish.Topic, sender),
        PublishWithAck withAck =>
            new(withAck, withAck.SendOneMessageToEachGroup ? GroupRoute : TopicRoute.TopicIfSubscribed, withAck.Topic, sender),
        Send { LocalAffinity: true } send =>
            new(send, RoutesToAll ? TopicRoute.OwnActorOrAll : TopicRoute.OwnActorOrOne, send.Path, sender),
        Send send => new(send, RoutesToAll ? TopicRoute.AllActors : TopicRoute.OneActor, send.Path, sender),
        SendToAll send => new(send, send.ExcludeSelf ? TopicRoute.OtherNodesActors : TopicRoute.AllActors, send.Path, sender),
        _ => null,
    };

    private void Send(MediatorCommand command)
    {
        // Sends must not overlap while the node joins, so suspend the mailbox for each one.
        if (_routes.IsJoining)
        {
            ActorTaskScheduler.RunTask(() => SendAsync(command));
            return;
        }

        _pendingSends.Enqueue(SendAsync(command));
        while (_pendingSends.TryPeek(out var oldest) && oldest.IsCompleted)
            _pendingSends.Dequeue();

        // Further sends could be rejected as busy. Tasks complete in any order, so wait for every task in the older half.
        if (_pendingSends.Count >= Math.Clamp(_topics.Peer.Settings.Publish.MaxWaiting, 1, MaxPendingSends))
        {
            var older = Task.WhenAll(Enumerable.Range(0, (_pendingSends.Count + 1) / 2).Select(_ => _pendingSends.Dequeue()));
            ActorTaskScheduler.RunTask(() => older);
        }
    }

    private Task SendAsync(MediatorCommand command) =>
        command.Original is PublishWithAck ? _ackPublisher.PublishAsync(command) : _routes.SendAsync(command);

    /// <summary>Finishes pending sends first, so that a change of subscribers does not affect earlier messages.</summary>
    private async Task TranslateAfterPendingAsync(object message, IActorRef sender)
    {
        await Task.WhenAll(_pendingSends);
        _pendingSends.Clear();
        Translate(message, sender);
    }

    private void Manage(object message, IActorRef sender)
    {
        switch (message)
        {
            case Subscribe { Group.Length: > 0 } subscribe when _routes.RefuseGroups(subscribe.Topic) is { } reason:
                sender.Tell(new Status.Failure(new InvalidOperationException(reason)));
                break;
            case Subscribe subscribe:
                AddSubscriber(subscribe, sender);
                _akkaMediator.Tell(subscribe, ActorRefs.Nobody);
                break;
            case Unsubscribe unsubscribe:
                _akkaMediator.Tell(unsubscribe, ActorRefs.Nobody);
                _ = _topics.RemoveAsync(RegistrationOf(unsubscribe.Topic, unsubscribe.Group), unsubscribe.Ref)
                    .PipeTo(sender, Self, success: () => new UnsubscribeAck(unsubscribe));
                break;
            case Put { Ref.Path.Address.HasGlobalScope: true } put:
                _log.Warning("A registered actor must be local: {Actor}", put.Ref);
                break;
            case Put put:
                _akkaMediator.Tell(put);
                Register(PathOf(put.Ref), put.Ref);
                break;
            case Remove remove:
                _akkaMediator.Tell(remove);
                Unregister(remove.Path);
                break;
            case Terminated { ActorRef: var gone } when gone.Equals(_topics.Peer.Actor):
                Context.Stop(Self);
                break;
            case Terminated { ActorRef: var gone }:
                if (gone.Equals(_registered.GetValueOrDefault(PathOf(gone))))
                    _registered.Remove(PathOf(gone));
                break;
            case GetTopics:
                _ = ListTopicsAsync().PipeTo(sender, Self);
                break;
            case CountSubscribers count:
                _ = CountAsync(count.Topic).PipeTo(sender, Self);
                break;
            case TopicsHandle.FlushMediator:
                sender.Tell(Akka.Done.Instance);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void AddSubscriber(Subscribe subscribe, IActorRef sender)
    {
        var self = Self;
        _topics.Handle.Subscribe(RegistrationOf(subscribe.Topic, subscribe.Group), subscribe.Ref, (topics, request) =>
        {
            // Sent from the topics' actor, so that it precedes the subscriber's first object.
            topics.Subscribe(request, onSubscribed: null);
            sender.Tell(new SubscribeAck(subscribe), self);
        });
    }

    private void Register(string path, IActorRef actor)
    {
        if (!actor.Equals(_registered.GetValueOrDefault(path)))
            Unregister(path);

        _registered[path] = Context.Watch(actor);
        _topics.Register(path, _registered[path]);
    }

    private void Unregister(string path)
    {
        if (_registered.Remove(path, out var removed))
            _ = _topics.UnregisterAsync(path, Context.Unwatch(removed));
    }

    private async Task<CurrentTopics> ListTopicsAsync()
    {
        var listing = _routes.IsOutsideCluster ? _topics.Peer.Messaging.ListOwnListenersAsync() : _topics.ListenersAsync(topic: null);
        var registrations = (await listing.ConfigureAwait(false)).Select(each => each.Registration);
        return new(registrations.Where(each => each.Kind is RegistrationKind.Topic or RegistrationKind.Queue)
            .Select(each => each.Name).ToImmutableHashSet());
    }

    /// <summary>Counts a topic's subscribers as Akka.NET does: only those of this node, and none in groups.</summary>
    private async Task<int> CountAsync(string topic) =>
        (await _topics.Peer.Messaging.ListOwnListenersAsync().ConfigureAwait(false))
        .Where(each => each.Registration == RegistrationOf(topic, group: null)).Sum(each => each.Count);

    private sealed record Start : INoSerializationVerificationNeeded;
}
