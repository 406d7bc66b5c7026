using Akka.Actor;
using HyperToken.Log;
using HyperToken.Overlay;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Topics;
using HyperToken.Peers;

namespace HyperToken.Topics;

/// <content>The requests of the application.</content>
internal sealed partial class TopicActor
{
    private void OnRequest(object request, IActorRef caller)
    {
        switch (request)
        {
            case Subscribe { WithRecent: true } subscribe:
                RemoveLate(subscribe.To, subscribe.Subscriber);
                _host.Late.Add((subscribe, caller));
                _host.Peer.Actor.Tell(PeerRequests.Recall.Instance);
                break;
            case Subscribe subscribe:
                Add(subscribe, caller);
                break;
            case Unsubscribe unsubscribe:
                RemoveLate(unsubscribe.From, unsubscribe.Subscriber);
                Remove(unsubscribe.From, unsubscribe.Subscriber, () => Answer(caller));
                break;
            case NamedChanged named:
                OnNamedChanged(named, caller);
                break;
            case ListListeners { IsOfThisNode: true }:
                caller.Tell(Describe(Router.Registry.Of(_host.Context.Self)));
                break;
            case ListListeners list:
                Router.Start();
                When(() => KnowsListeners, Instant.Never, () => Router.AfterSync(() =>
                    caller.Tell(Describe(list.Topic is null ? Router.Registry.All : Router.Registry.SubscribersOf(list.Topic)))));
                break;
            case LeaveGroups:
                foreach (var (member, actor) in Subscriptions.Members.ToArray())
                    Remove(member, actor, static () => { });

                When(() => !Router.IsReady || (Router.Groups.Count == 0 && !Router.Members.Open.Any()), Now + NamedSubscription.StopLimit, () => Answer(caller));
                break;
            case Leave leave:
                When(() => _host.Queue.Count == 0, leave.Deadline, () => SayGoodbye(leave.Deadline, caller));
                break;
            default:
                Unhandled(request);
                break;
        }
    }

    private static void Answer(IActorRef caller) => caller.Tell(PeerRequests.Done.Instance);

    private static ListenerInfo[] Describe(IEnumerable<Listener> listeners) =>
        [.. listeners.Select(each => new ListenerInfo(each.Node.Id, each.Node.Name, each.Registration, each.Count))];

    private void Add(Subscribe subscribe, IActorRef caller)
    {
        var to = subscribe.To;
        if (subscribe.StartsRouter)
            Router.Start();

        Subscriptions.Add(to, subscribe.Subscriber, subscribe.Delivery);
        Context.Watch(subscribe.Subscriber);
        if (subscribe.Acknowledgement is var (message, receiver, sender))
            receiver.Tell(message, sender);
        if (caller.IsNobody())
            return;

        if (to.Kind == RegistrationKind.Member)
            When(() => Router.IsReady && Router.Groups.Find(to.Name, to.Label)?.IsAboutToBegin != true, Instant.Never, () => Router.AfterSync(() => Answer(caller)));
        else
            Router.AfterSync(() => Answer(caller));
    }

    /// <summary>A member of a group may still confirm what it has. After that time, others get it.</summary>
    private void Remove(Registration from, IActorRef subscriber, Action then)
    {
        if (Subscriptions.Remove(from, subscriber) is not { Kind: RegistrationKind.Member } member)
        {
            then();
            return;
        }

        When(() => !Router.Members.Open.Any(task => task.Member == member), Now + NamedSubscription.DrainLimit, () =>
        {
            Router.Members.OnStopped(member);
            then();
        });
    }

    private void RemoveLate(Registration to, IActorRef subscriber)
    {
        foreach (var late in _host.Late.FindAll(each => each.Request.To == to && each.Request.Subscriber.Equals(subscriber)))
        {
            _host.Late.Remove(late);
            Answer(late.Caller);
        }
    }

    private void OnNamedChanged(NamedChanged named, IActorRef caller)
    {
        _ = named.Runs ? _host.Named.Add((named.Registration, named.Subscriber)) : _host.Named.Remove((named.Registration, named.Subscriber));
        Router.Register(named.Registration, _host.Named.Any(each => each.Registration == named.Registration) ? 1 : 0);
        if (!caller.IsNobody())
            Router.AfterSync(() => Answer(caller));
    }

    /// <summary>The sync brings the subscriptions that this node has not heard of yet, so that they get its last objects too.</summary>
    private void SayGoodbye(Instant deadline, IActorRef caller)
    {
        var isSynced = false;
        Router.AfterSync(() => isSynced = true);
        When(() => isSynced, deadline, () =>
        {
            Router.Hurry();
            When(() => Router.IsAllAcknowledged, deadline, () =>
            {
                _host.Queue.Close("The peer has left its network, so nobody would get the message.");
                Router.Leave();
                Answer(caller);
            });
        });
    }

    /// <summary>Add an actor. Answered with <see cref="PeerRequests.Done"/> when the other nodes know.</summary>
    internal sealed record Subscribe(Registration To, IActorRef Subscriber) : INoSerializationVerificationNeeded
    {
        public TopicDelivery Delivery { get; init; }

        public bool WithRecent { get; init; }

        /// <summary>A message to send before the subscriber gets its first object.</summary>
        public (object Message, IActorRef Receiver, IActorRef Sender)? Acknowledgement { get; init; }

        /// <summary>Whether this request starts the router. Subscribers of topics and patterns wait until a publisher greets their node.</summary>
        public bool StartsRouter { get; init; } = To.Kind is not (RegistrationKind.Topic or RegistrationKind.Pattern);
    }

    /// <summary>Remove an actor. Answered with <see cref="PeerRequests.Done"/>.</summary>
    internal sealed record Unsubscribe(Registration From, IActorRef Subscriber) : INoSerializationVerificationNeeded;

    /// <summary>A named subscription begins or ends. Answered with <see cref="PeerRequests.Done"/> when the other nodes know.</summary>
    internal sealed record NamedChanged(Registration Registration, LogSubscriber Subscriber, bool Runs) : IInput;

    /// <summary>Answered with an array of <see cref="ListenerInfo"/>: those of one topic, or all.</summary>
    internal sealed record ListListeners(string? Topic, bool IsOfThisNode = false) : IInput;

    /// <summary>Answered with <see cref="PeerRequests.Done"/>.</summary>
    internal sealed record LeaveGroups : IInput;

    /// <summary>Answered with <see cref="PeerRequests.Done"/>.</summary>
    internal sealed record Leave(Instant Deadline) : IInput;
}
