using Akka.Actor;
using Akka.Event;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Topics;
using HyperToken.Overlay.Wire.Messages;
using HyperToken.Peers;
using HyperToken.Publishing;

namespace HyperToken.Topics;

/// <summary>Delivers objects to the actors of this node, and runs its <see cref="TopicRouter"/>. It stops with its peer.</summary>
internal sealed partial class TopicActor : UntypedActor, IWithTimers
{
    /// <summary>Longer than a peer needs to fetch what it has missed while it was cut off.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    /// <summary>Longer than a node needs to join, and to fetch what it has missed meanwhile.</summary>
    private static readonly TimeSpan NewFor = TimeSpan.FromSeconds(30);

    private readonly TopicHost _host;
    private readonly TopicInbox _inbox;
    private readonly Action<TopicMessage> _deliverInOrder;
    private DeadlineTimer _timer = null!;

    public TopicActor(TopicHost host)
    {
        // A peer that catches up fetches messages from before its time. Subscribers get them then, even if later ones were faster.
        _inbox = new TopicInbox(Patience, newUntil: host.Peer.Settings.Peer.Broadcast.CatchUp ? Instant.Zero : host.StartedAt + NewFor);
        _host = host;
        _deliverInOrder = message => Subscriptions.Deliver(message, TopicDelivery.InOrder);
        host.Actor = Self;
    }

    /// <summary>A message that may come after the topics have stopped.</summary>
    internal interface IInput : IDeadLetterSuppression, INoSerializationVerificationNeeded;

    public ITimerScheduler Timers { get; set; } = null!;

    private TopicSubscriptions Subscriptions => _host.Subscriptions;

    private TopicRouter Router => _host.Router;

    private Instant Now => _host.Context.Now;

    protected override void PreStart()
    {
        _timer = new DeadlineTimer(Timers, _host.Clock);
        Context.Watch(_host.Peer.Actor);
        foreach (var subscriber in Subscriptions.Actors)
            Context.Watch(subscriber);
        if (_host.Late.Count > 0)
            _host.Peer.Actor.Tell(PeerRequests.Recall.Instance);
        if (Router.IsStarted || !_host.Queue.TrySleep(Self) || _host.Peer.Settings.SelectiveTopics.Count > 0)
            Self.Tell(PublishQueue.Filled.Instance);
    }

    /// <summary>Keeps the queue open, which <see cref="PostStop"/> would close.</summary>
    protected override void PreRestart(Exception reason, object message)
    {
    }

    protected override void PostStop() => _host.Queue.Close($"Peer {_host.Peer.Id.ShortId} has stopped.");

    protected override void OnReceive(object message)
    {
        _host.Context.Now = _host.Clock.Now;
        switch (message)
        {
            case MessagesReceived batch:
                Hear(batch);
                return;
            case Published published:
                Subscriptions.Tell(published.Topic, published.Message, published.Sender, delivery: null);
                return;
            case Woken woken:
                Advance(woken);
                return;
            case PacketArrived arrived:
                Router.OnPacket(arrived.From, arrived.Packet);
                break;
            case PublishQueue.Filled:
                Router.Start();
                break;
            case Confirmed confirmed:
                Router.Members.Confirm(confirmed.Task);
                break;
            case GroupNews news:
                news.Apply();
                break;
            case MembershipChanged { Change: MembershipChange.LinkOpened } opened when Router.IsStarted:
                _host.OnNeighbour(opened.Contact.Id, isNewLink: true);
                break;
            case PeerRequests.RecentBroadcasts recent:
                AddLate(recent);
                break;
            case Status.Failure:
                // The peer has crashed instead of answering.
                AddLate(new PeerRequests.RecentBroadcasts([]));
                break;
            case Terminated { ActorRef: var gone } when gone.Equals(_host.Peer.Actor):
                Context.Stop(Self);
                return;
            case Terminated { ActorRef: var gone }:
                Subscriptions.Remove(gone);
                break;
            case Tick:
                _timer.Fired();
                _inbox.Advance(Now, _deliverInOrder);
                _timer.Arm(_inbox.NextDeadline);
                break;
            case IPeerEvent:
                // The peer tells its companions everything. This event is no message.
                return;
            default:
                OnRequest(message, Sender);
                break;
        }

        Wake();
    }

    private void Hear(MessagesReceived batch)
    {
        foreach (var (body, _) in batch.Messages)
        {
            if (body.Target is not null)
                continue;

            if (TopicMessage.IsOfSelectiveTopic(body))
            {
                Router.OnSelectiveBroadcast(body.Origin);
                Wake();
            }
            else if (Subscriptions.IsWantedAtOnce && TopicMessage.TryRead(body) is { } arrived)
            {
                Subscriptions.Deliver(arrived, TopicDelivery.AtOnce);
            }

            _inbox.Hear(body, Now, _deliverInOrder);
        }

        _timer.Arm(_inbox.NextDeadline);
    }

    /// <summary>
    /// Begins the subscriptions that waited for what the peer still keeps. The peer sends it in order with the messages that arrive, so none is missing in
    /// between, or comes twice.
    /// </summary>
    private void AddLate(PeerRequests.RecentBroadcasts recent)
    {
        if (_host.Late.Count == 0)
            return;

        var broadcasts = recent.Envelopes.SelectMany(envelope => envelope.OpenAll()).ToArray();
        foreach (var (late, caller) in _host.Late)
        {
            foreach (var message in _inbox.Replay(broadcasts, withWaiting: late.Delivery == TopicDelivery.AtOnce).Where(message => late.To.Covers(message.Topic)))
            {
                if (_host.Reader.Read(message) is var (content, sender))
                    late.Subscriber.Tell(content, sender);
            }

            Add(late, caller);
        }

        _host.Late.Clear();
    }

    /// <summary>Deliver an object that this node itself has broadcast.</summary>
    internal sealed record Published(string Topic, object Message, IActorRef? Sender) : INoSerializationVerificationNeeded;

    internal sealed record PacketArrived(PeerId From, SessionPacket Packet) : IInput;

    /// <summary>A member of a group has handled a message.</summary>
    internal sealed record Confirmed(OpenTask Task) : IInput;

    /// <summary>The log has something for the dispatcher of a group.</summary>
    internal sealed record GroupNews(Action Apply) : IInput;
}
