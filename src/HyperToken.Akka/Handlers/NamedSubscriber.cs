using Akka.Actor;
using Akka.Event;
using HyperToken.Components;
using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Topics;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay.Topics;
using HyperToken.Overlay.Wire;
using HyperToken.Topics;

namespace HyperToken.Handlers;

/// <summary>A subscriber that receives its messages from this node's log.</summary>
/// <param name="peer">The peer.</param>
/// <param name="topics">Deserializes the topic's objects. Null if the subscription has no topic and receives the peer's broadcasts.</param>
/// <param name="key">The subscription.</param>
/// <param name="setup">The subscriber's configuration.</param>
internal sealed class NamedSubscriber(HyperTokenPeer peer, TopicsHandle? topics, SubscriptionKey key, SubscriberSetup setup)
    : Subscriber(peer, key, setup)
{
    public const int MaxNameLength = LogFrame.MaxNameLength;

    private Task _registered = Task.CompletedTask;
    private IActorRef _log = ActorRefs.Nobody;

    /// <inheritdoc cref="SubscriptionBegun.HadCursor"/>
    public bool HadCursor { get; private set; }

    /// <summary>
    /// Announces to publishers that a log wants the topic. They then broadcast it even if it is selective (normally sent only to nodes with
    /// subscribers).
    /// </summary>
    private Registration Registration => new(RegistrationKind.Named, Key.Topic, Key.Name);

    /// <exception cref="ArgumentException">The text cannot name a subscription or its topic.</exception>
    public static void CheckName(string text, string parameter)
    {
        ArgumentException.ThrowIfNullOrEmpty(text, parameter);
        if (text.Length > MaxNameLength)
            throw new ArgumentException(
                $"The {parameter} of a named subscription or a group can have at most {MaxNameLength} characters.", parameter);
    }

    public override async Task WaitUntilStartedAsync()
    {
        await base.WaitUntilStartedAsync().ConfigureAwait(false);
        await _registered.ConfigureAwait(false);
    }

    /// <summary>Handles a signal from the subscription. Runs in the log's actor.</summary>
    public void Handle(SubscriberSignal signal, IActorRef log)
    {
        _log = log;
        switch (signal)
        {
            case MessageDelivered delivered:
                Add(JobOf(delivered));
                break;
            case GapFound found:
                Add(NoticeOf(SubscriptionJobs.IdOf(found.Gap), SubscriptionGap.Of(Key, found.Gap)));
                break;
            case DeliveryWithdrawn withdrawn:
                Withdraw(new HostHandle(withdrawn.DeliveryNumber));
                break;
            case DeliveryRecalled recalled:
                Recall(new HostHandle(recalled.DeliveryNumber));
                break;
            case SubscriptionBegun begun:
                HadCursor = begun.HadCursor;
                OnBegun();
                break;
            case SubscriptionStopping:
                Stop();
                break;
            case SubscriptionEnded { Refusal: { } refusal }:
                Logging.GetLogger(Peer.Extension.System, this).Error("Subscription {Subscription} cannot begin: {Cause}", Key, refusal);
                OnRefused(new InvalidOperationException(refusal));
                break;
            case SubscriptionEnded:
                Close();
                break;
            default:
                UpdateWorker(static (worker, signal, now) => SubscriptionJobs.Apply(signal, worker, now), signal);
                break;
        }
    }

    public object? KeyOf(TopicMessage message) => topics?.Reader.Read(message) is { } read ? Setup.OrderingKeyOf(read.Content) : null;

    public override void Settle(Job job, Outcome outcome)
    {
        if (SubscriptionJobs.SignalOf(Key, job, outcome) is { } signal)
            _log.Tell(new ExternalSignal(signal), ActorRefs.NoSender);
    }

    protected override void Subscribe()
    {
        if (Peer.Log is { HasFile: false, Cluster: null } && !Key.IsTransient)
        {
            Peer.Extension.LimitLog.WarnOf(
                nameof(NamedSubscriber),
                "Named subscriptions outside a cluster lose their cursor when the process ends, unless hypertoken.log.path names a file.");
        }

        var (clock, self) = (Peer.Extension.Clock, new HostHandle(this));
        if (topics is not null)
            _registered = Peer.AskUnlessStoppedAsync(topics.Actor, new AddSubscriber(Registration, self));

        TellLog(new StartSubscription(Key, self, clock.Now, Setup.GetLookback(clock.WallClock))
        {
            Window = Setup.Window,
            Timeout = Setup.Rules.Timeout,
            OrderedBy = Setup.OrderBy is null ? HostHandle.None : self,
        });
    }

    /// <summary>Stops the subscription, unless it has another subscriber by now.</summary>
    protected override Task UnsubscribeAsync() =>
        Peer.StopSubscriptionsAsync(new StopSubscriptions(Key) { Subscriber = new HostHandle(this) });

    protected override void OnAbandoned() => TellLog(new SubscriberStopped(new HostHandle(this)));

    protected override void OnClosed()
    {
        topics?.Feeders.Remove(Feeder);
        topics?.Tell(new RemoveSubscriber(Registration, new HostHandle(this)));
    }

    private Job JobOf(MessageDelivered delivered)
    {
        var (broadcast, stamp) = (delivered.Message, ObjectStamp.Of(delivered.Message, delivered.At));
        var incoming = topics is null ? new Incoming(broadcast) { Stamp = stamp }
            : TopicMessage.TryRead(broadcast) is { } message
                && topics.Reader.Read(message) is { } read ? new Incoming(message, read) { Stamp = stamp }
            : null;
        if (incoming is not null)
            return SubscriptionJobs.Of(
                delivered, new HostHandle(incoming), Setup.OrderingKeyOf(incoming.Content), Peer.Extension.Clock.Now);

        var gap = new LogGap(broadcast.Origin, broadcast.Sequence, broadcast.Sequence, IsUnreadable: true) { Message = broadcast };
        return NoticeOf(new HostHandle(delivered.DeliveryNumber), SubscriptionGap.Of(Key, gap));
    }

    private Job NoticeOf(HostHandle id, SubscriptionGap gap) =>
        new(id, new HostHandle(new Incoming(gap))) { IsNotice = true, OrderingKey = Setup.OrderingKeyOf(gap) };
}
