using Akka;
using Akka.Actor;
using Akka.Event;
using HyperToken.Components;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Topics;
using HyperToken.Overlay.Wire;
using HyperToken.Overlay.Wiring;
using HyperToken.Topics;

namespace HyperToken.Log;

/// <summary>Hands the messages of a named subscription to an actor: one of the application, or the source of a stream.</summary>
/// <param name="peer">The peer.</param>
/// <param name="topics">Reads the objects of the subscription's topic. Null if it has none, and gets the peer's broadcasts.</param>
/// <param name="key">The subscription.</param>
/// <param name="actor">The actor.</param>
/// <param name="isStream">Whether it is the source of a stream, which loses nothing and has to be completed.</param>
internal sealed class LogSubscriber(HyperTokenPeer peer, TopicsHandle? topics, SubscriptionKey key, IActorRef actor, bool isStream)
{
    public const int MaxNameLength = LogFrame.MaxNameLength;

    private readonly ILoggingAdapter _log = Logging.GetLogger(peer.Extension.System, typeof(LogSubscriber));
    private readonly TaskCompletionSource<Exception?> _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _registered = Task.CompletedTask;
    private volatile bool _isStopping;

    public IActorRef Actor => actor;

    public bool HasEnded { get; private set; }

    /// <summary>Tells publishers that a log wants the topic, so that they broadcast it even if it is selective.</summary>
    private Registration Registration => new(RegistrationKind.Named, key.Topic, key.Name);

    /// <exception cref="ArgumentException">The text cannot name a subscription or its topic.</exception>
    public static void CheckName(string text, string parameter)
    {
        ArgumentException.ThrowIfNullOrEmpty(text, parameter);
        if (text.Length > MaxNameLength)
            throw new ArgumentException($"The {parameter} of a named subscription or a group can have at most {MaxNameLength} characters.", parameter);
    }

    public LogSubscriber Subscribe(SubscriptionStart start)
    {
        if (peer.Log is { HasFile: false, Cluster: null })
        {
            peer.Extension.Limits.WarnOf(
                nameof(LogSubscriber),
                "Named subscriptions outside a cluster forget their place when the process ends, unless hypertoken.log.path names a file.");
        }

        var clock = peer.Extension.Clock;
        var request = new StartSubscription(
            key, new HostRef(this), clock.Now, Ago: clock.Calendar.GetUtcNow() - start.Time ?? TimeSpan.Zero);
        if (topics is not null)
            _registered = peer.AskUnlessStoppedAsync(topics.Actor, new AddSubscriber(Registration, new HostRef(this)));

        peer.Actor.Tell(new NodeMessage(new LogRequest(request with { MayLoseMessages = !isStream })), ActorRefs.NoSender);
        return this;
    }

    /// <summary>Ends when the cursor is saved for the first time. In a cluster that takes until the node has joined.</summary>
    public async Task BegunAsync()
    {
        using var stopped = peer.Stopped.Register(() => OnEnded(refusal: null));
        if (await _begun.Task.ConfigureAwait(false) is { } failure)
            throw failure;

        await _registered.ConfigureAwait(false);
    }

    /// <summary>Ends the subscription in order, unless it has another subscriber by now.</summary>
    public Task StopAsync() => peer.StopSubscriptionsAsync(new StopSubscriptions(key) { Subscriber = new HostRef(this) });

    /// <summary>Takes a signal of the subscription, in the log's actor.</summary>
    public void Handle(SubscriberSignal signal, IActorRef log)
    {
        switch (signal)
        {
            case MessageDelivered delivered:
                Deliver(delivered, log);
                break;
            case GapFound found:
                actor.Tell(SubscriptionGap.Of(key, found.Gap), ActorRefs.NoSender);
                break;
            case SubscriptionBegun:
                _begun.TrySetResult(null);
                break;
            case SubscriptionStopping:
                _isStopping = true;
                break;
            case SubscriptionEnded ended:
                OnEnded(ended.Refusal);
                break;
        }
    }

    private void Deliver(MessageDelivered delivered, IActorRef log)
    {
        var (message, receipt) = (delivered.Message, new Receipt(key, delivered.Delivery, log));
        var read = topics is null
            ? (message, ActorRefs.NoSender)
            : TopicMessage.TryRead(message) is { } written ? topics.Reader.Read(written) : null;
        if (read is not var (content, sender))
        {
            actor.Tell(new SubscriptionGap(key.Topic, key.Name, message.Origin, Count: 1) { IsUnreadable = true }, ActorRefs.NoSender);
            receipt.Settle(DeliveryOutcome.Unreadable);
            return;
        }

        var received = Confirmable.Of(content, delivered.MayBeRepeated, receipt.Confirm);
        actor.Tell(isStream ? new Buffered(this, receipt, received) : received, sender);
    }

    private void OnEnded(string? refusal)
    {
        (HasEnded, _isStopping) = (true, true);
        topics?.Tell(new RemoveSubscriber(Registration, new HostRef(this)));
        if (refusal is not null)
            _log.Error("Subscription {Subscription} cannot begin: {Cause}", key, refusal);

        Exception cause = refusal is not null ? new InvalidOperationException(refusal) : new PeerUnavailableException(
            $"Subscription {key} has ended before it began: the peer or the subscriber has stopped, or another subscriber has its name.");
        _begun.TrySetResult(cause);
        if (isStream)
            actor.Tell(refusal is null ? new Status.Success(Done.Instance) : new Status.Failure(cause), ActorRefs.NoSender);
    }

    /// <summary>Tells the log what has become of one delivery. Any thread may call it.</summary>
    internal sealed class Receipt(SubscriptionKey key, long delivery, IActorRef log)
    {
        public void Confirm() => Settle(DeliveryOutcome.Confirmed);

        public void Settle(DeliveryOutcome outcome) =>
            log.Tell(new NodeMessage(new DeliverySettled(key, delivery, outcome)), ActorRefs.NoSender);
    }

    /// <summary>A message in the buffer of a stream's source.</summary>
    internal sealed class Buffered(LogSubscriber subscriber, Receipt receipt, Confirmable message) : INoSerializationVerificationNeeded
    {
        /// <summary>Returns null once the subscription stops: the message might not be confirmed in time, and would be handled twice.</summary>
        public Confirmable? Take()
        {
            if (!subscriber._isStopping)
                return message;

            receipt.Settle(DeliveryOutcome.Returned);
            return null;
        }
    }
}
