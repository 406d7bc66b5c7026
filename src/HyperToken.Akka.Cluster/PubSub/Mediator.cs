using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Cluster.Tools.PublishSubscribe.Internal;
using Akka.Dispatch;
using Akka.Event;
using Akka.Routing;
using HyperToken.Configuration;
using HyperToken.Overlay.Topics;
using HyperToken.Topics;

namespace HyperToken.Clustering;

/// <summary>
/// Translates the messages of DistributedPubSub into calls of the topics. Its senders cannot be made to wait, so their messages wait in
/// its mailbox while the topics have no room, as they do in Akka.NET's own mediator.
/// </summary>
internal sealed class Mediator(Task<ClusterPeer> starting, DistributedPubSubSettings settings, PubSubUse use) : UntypedActor
{
    private const int MaxOpen = 512;

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly IActorRef _original = use == PubSubUse.Off ? ActorRefs.Nobody : DistributedPubSub.Get(Context.System).Mediator;
    private readonly IActorRef _deadLetters = Context.System.DeadLetters;
    private readonly IActorRef _self = Context.Self;
    private readonly Dictionary<string, IActorRef> _put = [];
    private readonly Queue<Task> _open = [];
    private PatientPublisher _patient = null!;
    private HyperTokenTopics _topics = null!;

    private bool RoutesToAll => settings.RoutingLogic is BroadcastRoutingLogic;

    private TopicRoute GroupRoute => RoutesToAll ? TopicRoute.AllOfEachQueue : TopicRoute.OneOfEachQueue;

    protected override void PreStart() => Self.Tell(new Start());

    protected override void OnReceive(object message)
    {
        if (message is Start || (_topics is null && !starting.IsFaulted))
        {
            ActorTaskScheduler.RunTask(() => StartAsync(message));
            return;
        }

        if (_topics is null)
            _deadLetters.Tell(new DeadLetter(message, Sender, Self));
        else if (use == PubSubUse.Publish && message is IDistributedPubSubMessage or GetTopics or CountSubscribers)
            _original.Forward(message);
        else
            Translate(message, Sender);
    }

    private static Registration RegistrationOf(string topic, string? group) =>
        string.IsNullOrEmpty(group) ? new Registration(RegistrationKind.Topic, topic) : new Registration(RegistrationKind.Queue, topic, group);

    /// <summary>The mailbox waits meanwhile. A message of the application may be in it ahead of <see cref="Start"/>.</summary>
    private async Task StartAsync(object first)
    {
        try
        {
            _topics ??= (await starting).Topics;
            _patient ??= new PatientPublisher(settings.MaxBufferedMessagePerTopic, (publish, sender) =>
                TryRouteAsync(publish, publish.SendOneMessageToEachGroup ? GroupRoute : TopicRoute.TopicIfHeard, publish.Topic, sender));
        }
        catch (Exception failure)
        {
            _log.Error(failure, "The HyperToken peer of this node cannot start, so all messages to the mediator are dead letters");
        }

        if (first is not Start)
            OnReceive(first);
    }

    private void Translate(object message, IActorRef sender)
    {
        switch (message)
        {
            case Publish publish:
                Await(RouteAsync(publish, publish.SendOneMessageToEachGroup ? GroupRoute : TopicRoute.Topic, publish.Topic, sender));
                break;
            case PublishWithAck publish:
                Await(_patient.PublishAsync(publish, sender));
                break;
            case Send send:
                Await(RouteAsync(send, send.LocalAffinity ? TopicRoute.OwnActorOrOne : RoutesToAll ? TopicRoute.AllActors : TopicRoute.OneActor, send.Path, sender));
                break;
            case SendToAll send:
                Await(RouteAsync(send, send.ExcludeSelf ? TopicRoute.OtherNodesActors : TopicRoute.AllActors, send.Path, sender));
                break;
            case Subscribe subscribe:
                var request =
                    _topics.Handle.Subscription(RegistrationOf(subscribe.Topic, subscribe.Group), subscribe.Ref)
                        with { StartsRouter = true };
                _topics.Actor.Tell(new TopicHost.AcknowledgedRequest(request, new SubscribeAck(subscribe), sender, Self));
                _original.Tell(subscribe, ActorRefs.Nobody);
                break;
            case Unsubscribe or Remove when _open.Count > 0:
                ActorTaskScheduler.RunTask(() => TranslateAfterOpenAsync(message, sender));
                break;
            case Unsubscribe unsubscribe:
                _original.Tell(unsubscribe, ActorRefs.Nobody);
                _ = _topics.RemoveAsync(RegistrationOf(unsubscribe.Topic, unsubscribe.Group), unsubscribe.Ref).PipeTo(sender, Self, success: () => new UnsubscribeAck(unsubscribe));
                break;
            case Put { Ref.Path.Address.HasGlobalScope: true } put:
                _log.Warning("A registered actor must be local: {Actor}", put.Ref);
                break;
            case Put put:
                _original.Tell(put);
                _topics.Register(_put[put.Ref.Path.ToStringWithoutAddress()] = Context.Watch(put.Ref));
                break;
            case Remove remove:
                _original.Tell(remove);
                if (_put.Remove(remove.Path, out var removed))
                    _ = _topics.UnregisterAsync(remove.Path, Context.Unwatch(removed));
                break;
            case Terminated { ActorRef: var gone }:
                if (gone.Equals(_put.GetValueOrDefault(gone.Path.ToStringWithoutAddress())))
                    _put.Remove(gone.Path.ToStringWithoutAddress());
                break;
            case GetTopics:
                _ = ListTopicsAsync().PipeTo(sender, Self);
                break;
            case CountSubscribers count:
                _ = CountAsync(count.Topic).PipeTo(sender, Self);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>A receiver that leaves still gets the objects that were told to the mediator before.</summary>
    private async Task TranslateAfterOpenAsync(object message, IActorRef sender)
    {
        await Task.WhenAll(_open);
        _open.Clear();
        Translate(message, sender);
    }

    private async Task RouteAsync(IWrappedMessage command, TopicRoute route, string name, IActorRef sender)
    {
        if (await TryRouteAsync(command, route, name, sender).ConfigureAwait(false) == 0 && settings.SendToDeadLettersWhenNoSubscribers)
            _deadLetters.Tell(new DeadLetter(command, sender, _self), sender);
    }

    /// <summary>Returns the number of nodes that get the object, or null after a failure. Any thread may call it.</summary>
    private async Task<int?> TryRouteAsync(IWrappedMessage command, TopicRoute route, string name, IActorRef sender)
    {
        try
        {
            return await _topics.RouteAsync(route, name, command.Message, sender.Equals(_deadLetters) ? null : sender).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            _topics.Peer.Extension.Limits.WarnOf($"mediator {failure.GetType()}", $"A {command.Message?.GetType()} for '{name}' is a dead letter: {failure.Message}");
            _deadLetters.Tell(new DeadLetter(command, sender, _self), sender);
            return null;
        }
    }

    private void Await(Task routing)
    {
        _open.Enqueue(routing);
        while (_open.TryPeek(out var oldest) && oldest.IsCompleted)
            _open.Dequeue();

        if (_open.Count >= Math.Min(MaxOpen, _topics.Peer.Settings.Publish.MaxWaiting) && _open.Count > 0)
            ActorTaskScheduler.RunTask(() => _open.ElementAt(_open.Count / 2));
    }

    private async Task<CurrentTopics> ListTopicsAsync() =>
        new((await _topics.ListenersAsync(new ListListeners(Topic: null)).ConfigureAwait(false))
        .Select(each => each.Registration).Where(each => each.Kind is RegistrationKind.Topic or RegistrationKind.Queue).Select(each => each.Name).ToImmutableHashSet());

    /// <summary>Akka.NET counts only the subscribers of this node.</summary>
    private async Task<int> CountAsync(string topic) =>
        (await _topics.SubscribersAsync(topic).ConfigureAwait(false)).Where(each => each.Peer == _topics.Peer.Id).Sum(each => each.Count);

    private sealed record Start : INoSerializationVerificationNeeded;
}
