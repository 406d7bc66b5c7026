using Akka.Actor;
using HyperToken.Overlay;
using HyperToken.Overlay.Topics;
using HyperToken.Peers;

namespace HyperToken.Topics;

/// <summary>Delivers the objects that other nodes publish to the subscribers on this one. It stops with its peer.</summary>
internal sealed class TopicActor : UntypedActor, IWithTimers
{
    /// <summary>Longer than a peer needs to fetch what it has missed while it was cut off.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    /// <summary>Longer than a node needs to join, and to fetch what it has missed meanwhile.</summary>
    private static readonly TimeSpan NewFor = TimeSpan.FromSeconds(30);

    private readonly TopicInbox _inbox;
    private readonly PeerClock _clock;
    private readonly IActorRef _peer;
    private readonly TopicSubscriptions _subscriptions;
    private readonly TopicReader _reader;
    private readonly Action<TopicMessage> _deliverInOrder;
    private DeadlineTimer _timer = null!;

    /// <param name="peer">The peer that hears the other nodes.</param>
    /// <param name="clock">Counts from the start of the topics on this node.</param>
    /// <param name="subscriptions">Who has subscribed.</param>
    /// <param name="reader">Makes objects of the messages.</param>
    /// <param name="catchesUp">Whether the peer fetches messages from before its time. The subscribers get them then, even if later ones were faster.</param>
    public TopicActor(IActorRef peer, PeerClock clock, TopicSubscriptions subscriptions, TopicReader reader, bool catchesUp)
    {
        _inbox = new TopicInbox(Patience, newUntil: catchesUp ? Instant.Zero : Instant.Zero + NewFor);
        _clock = clock;
        _peer = peer;
        _subscriptions = subscriptions;
        _reader = reader;
        _deliverInOrder = message => Deliver(message, TopicDelivery.InOrder);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        _timer = new DeadlineTimer(Timers, _clock);
        Context.Watch(_peer);
        foreach (var subscriber in _subscriptions.Subscribers)
            Context.Watch(subscriber);
        if (_subscriptions.Late.Count > 0)
            _peer.Tell(PeerRequests.Recall.Instance);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case MessagesReceived batch:
                Hear(batch);
                break;
            case Published published:
                Tell(published.Message, _subscriptions.Of(published.Topic, TopicDelivery.InOrder), published.Sender);
                Tell(published.Message, _subscriptions.Of(published.Topic, TopicDelivery.AtOnce), published.Sender);
                break;
            case Subscribe { WithRecent: true } subscribe:
                _subscriptions.AddLate(subscribe);
                _peer.Tell(PeerRequests.Recall.Instance);
                break;
            case Subscribe subscribe:
                Add(subscribe);
                Sender.Tell(PeerRequests.Done.Instance);
                break;
            case PeerRequests.RecentBroadcasts recent:
                AddLate(recent);
                break;
            case Status.Failure:
                // The peer has crashed instead of answering.
                AddLate(new PeerRequests.RecentBroadcasts([]));
                break;
            case Unsubscribe unsubscribe:
                _subscriptions.Remove(unsubscribe.Topic, unsubscribe.Subscriber);
                Sender.Tell(PeerRequests.Done.Instance);
                break;
            case Terminated { ActorRef: var gone } when gone.Equals(_peer):
                Context.Stop(Self);
                break;
            case Terminated { ActorRef: var gone }:
                _subscriptions.Remove(gone);
                break;
            case Tick:
                _timer.Fired();
                _inbox.Advance(_clock.Now, _deliverInOrder);
                _timer.Arm(_inbox.NextDeadline);
                break;
            case IPeerEvent:
                // The peer tells its companions everything. This event is no message.
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Hear(MessagesReceived batch)
    {
        var (now, isWantedAtOnce) = (_clock.Now, _subscriptions.Have(TopicDelivery.AtOnce));
        foreach (var (body, _) in batch.Messages)
        {
            if (body.Target is not null)
                continue;
            if (isWantedAtOnce && TopicMessage.TryRead(body) is { } arrived)
                Deliver(arrived, TopicDelivery.AtOnce);

            _inbox.Hear(body, now, _deliverInOrder);
        }

        _timer.Arm(_inbox.NextDeadline);
    }

    private void Deliver(TopicMessage message, TopicDelivery delivery)
    {
        if (_subscriptions.Of(message.Topic, delivery) is { Count: > 0 } subscribers)
            Tell(message, subscribers);
    }

    private void Tell(TopicMessage message, IReadOnlyList<IActorRef> subscribers)
    {
        if (_reader.Read(message) is var (content, sender))
            Tell(content, subscribers, sender);
    }

    private static void Tell(object content, IReadOnlyList<IActorRef> subscribers, IActorRef? sender)
    {
        for (var i = 0; i < subscribers.Count; i++)
            subscribers[i].Tell(content, sender);
    }

    private void Add(Subscribe subscribe)
    {
        _subscriptions.Add(subscribe.Topic, subscribe.Subscriber, subscribe.Delivery);
        Context.Watch(subscribe.Subscriber);
    }

    /// <summary>
    /// Begins the subscriptions that waited for what the peer still keeps. The peer sends it in order with the messages that arrive, so none is missing in
    /// between, or comes twice.
    /// </summary>
    private void AddLate(PeerRequests.RecentBroadcasts recent)
    {
        if (_subscriptions.Late.Count == 0)
            return;

        var broadcasts = recent.Envelopes.SelectMany(envelope => envelope.OpenAll()).ToArray();
        foreach (var late in _subscriptions.Late)
        {
            foreach (var message in _inbox.Replay(broadcasts, withWaiting: late.Delivery == TopicDelivery.AtOnce).Where(message => message.Topic == late.Topic))
                Tell(message, [late.Subscriber]);

            Add(late);
        }

        _subscriptions.Late.Clear();
    }

    /// <summary>Deliver an object that this node itself has published.</summary>
    internal sealed record Published(string Topic, object Message, IActorRef? Sender) : INoSerializationVerificationNeeded;

    /// <summary>Add a subscriber. Answered with <see cref="PeerRequests.Done"/>, unless it wants recent messages first.</summary>
    internal sealed record Subscribe(string Topic, IActorRef Subscriber, TopicDelivery Delivery, bool WithRecent) : INoSerializationVerificationNeeded;

    /// <summary>Remove a subscriber. Answered with <see cref="PeerRequests.Done"/>.</summary>
    internal sealed record Unsubscribe(string Topic, IActorRef Subscriber) : INoSerializationVerificationNeeded;
}
