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
            _patient ??= new PatientPublisher(_topics, settings.MaxBufferedMessagePerTopic, (publish, sender) => RouteAsync(publish, RouteOf(publish.SendOneMessageToEachGroup), publish.Topic, sender));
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
                Await(RouteAsync(publish, RouteOf(publish.SendOneMessageToEachGroup), publish.Topic, sender));
                break;
            case PublishWithAck publish:
                _patient.Publish(publish, sender);
                break;
            case Send send:
                Await(RouteAsync(send, send.LocalAffinity ? Route.OwnActorOrOne : RoutesToAll ? Route.AllActors : Route.OneActor, send.Path, sender));
                break;
            case SendToAll send:
                Await(RouteAsync(send, send.ExcludeSelf ? Route.OtherNodesActors : Route.AllActors, send.Path, sender));
                break;
            case Subscribe subscribe:
                Answer(sender, Task.WhenAll(AddAsync(RegistrationOf(subscribe.Topic, subscribe.Group), subscribe.Ref), AlsoAskOriginalAsync(subscribe)), new SubscribeAck(subscribe));
                break;
            case Unsubscribe unsubscribe:
                _original.Tell(unsubscribe, ActorRefs.Nobody);
                Answer(sender, _topics.RemoveAsync(RegistrationOf(unsubscribe.Topic, unsubscribe.Group), unsubscribe.Ref), new UnsubscribeAck(unsubscribe));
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

    private Route RouteOf(bool isForGroups) => !isForGroups ? Route.Topic : RoutesToAll ? Route.AllOfEachQueue : Route.OneOfEachQueue;

    private Task AddAsync(Registration to, IActorRef subscriber) => _topics.RequestAsync(new TopicActor.Subscribe(to, subscriber) { StartsRouter = true });

    private Task AlsoAskOriginalAsync(Subscribe subscribe) => _original.IsNobody() ? Task.CompletedTask : _original.Ask(subscribe, _topics.Peer.Settings.AskTimeout);

    private void Answer(IActorRef sender, Task request, object answer) => _ = request.PipeTo(sender, Self, success: () => answer);

    /// <summary>Returns whether the object is on its way. Any thread may call it.</summary>
    private async Task<bool> RouteAsync(IWrappedMessage command, Route route, string name, IActorRef sender)
    {
        try
        {
            var receivers = await _topics.RouteAsync(route, name, command.Message, sender.Equals(_deadLetters) ? null : sender).ConfigureAwait(false);
            if (receivers == 0 && settings.SendToDeadLettersWhenNoSubscribers)
                _deadLetters.Tell(new DeadLetter(command, sender, _self), sender);

            return receivers > 0;
        }
        catch (Exception failure)
        {
            _topics.Peer.Extension.Limits.WarnOf($"mediator {failure.GetType()}", $"A {command.Message?.GetType()} for '{name}' is a dead letter: {failure.Message}");
            _deadLetters.Tell(new DeadLetter(command, sender, _self), sender);
            return false;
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

    private async Task<CurrentTopics> ListTopicsAsync() => new((await _topics.ListenersAsync().ConfigureAwait(false))
        .Select(each => each.Registration).Where(each => each.Kind is RegistrationKind.Topic or RegistrationKind.Queue).Select(each => each.Name).ToImmutableHashSet());

    /// <summary>Akka.NET counts only the subscribers of this node.</summary>
    private async Task<int> CountAsync(string topic) =>
        (await _topics.SubscribersAsync(topic).ConfigureAwait(false)).Where(each => each.Peer == _topics.Peer.Id).Sum(each => each.Count);

    private sealed record Start : INoSerializationVerificationNeeded;
}
