using Akka.Actor;
using HyperToken.Messaging.Handlers;

namespace HyperToken.TopicHosts;

/// <summary>
/// Puts one message at a time into an actor's mailbox, between two probes. A probe is Akka.NET's <see cref="Identify"/>, which an actor
/// answers automatically once it has processed all earlier messages. So the two replies show when the actor starts on the message and when
/// it has finished.
/// </summary>
/// <remarks>
/// Routers, stashes, forwarders and some priority mailboxes answer early. They are limited only by the maximum number of unconfirmed
/// messages.
/// </remarks>
internal sealed class ActorFeeder(SubscriberHost subscriber, IActorRef actor)
{
    private static readonly Identify ProbeRequest = new(messageId: null);

    /// <summary>
    /// Whether the actor can be probed. A reference without a mailbox may never answer, or may show the probe to the application.
    /// </summary>
    private readonly bool _hasMailbox = actor is ActorRefWithCell;
    private volatile Attempt? _inProgress;
    private int _pendingFeedCalls;

    public SubscriberHost Subscriber => subscriber;

    public IActorRef Actor => actor;

    /// <summary>
    /// Sends the actor all messages that are ready. A concurrent call leaves the work to the call in progress, which preserves the order.
    /// </summary>
    public void Feed()
    {
        if (Interlocked.Increment(ref _pendingFeedCalls) > 1)
            return;

        // Each pass serves the calls counted before it began. Calls that arrive during a pass cause another one.
        for (var calls = 1; calls > 0; calls = Interlocked.Add(ref _pendingFeedCalls, -calls))
        {
            while (subscriber.TryTake() is { } attempt)
                Tell(attempt);
        }
    }

    /// <summary>
    /// Fails the messages that the actor has taken but not confirmed, because it has subscribed again, as its constructor does after a
    /// crash. Its mailbox is unchanged.
    /// </summary>
    public void OnSubscribedAgain()
    {
        const string Cause = "The actor has restarted, or has subscribed again, before it confirmed the message.";
        subscriber.Core.FailHeld(Cause);

        // The message in progress fails only if the actor itself subscribes. Another caller may find the actor still working on it.
        if (actor.Equals(ActorCell.GetCurrentSelfOrNoSender()))
            FailInProgress(Cause);
    }

    public void OnActorStopped()
    {
        FailInProgress("The actor has stopped while it handled the message.");
        subscriber.Core.Abandon();
    }

    /// <summary>Sends the second probe of an overdue message again, because a bounded mailbox may have dropped it.</summary>
    public void ProbeAgain(Attempt attempt)
    {
        if (attempt.IsRunning && _hasMailbox)
            actor.Tell(ProbeRequest, new Probe(this, attempt, isAfterMessage: true));
    }

    private void FailInProgress(string cause)
    {
        if (_inProgress is { } attempt)
            subscriber.Core.Fail(attempt, cause, pause: null);
    }

    private void Tell(Attempt attempt)
    {
        if (!subscriber.Core.TryRead(attempt))
            return;
        if (attempt.Job.Gap is { } gap)
        {
            actor.Tell(SubscriptionGap.Of(subscriber.Key, gap), ActorRefs.NoSender);
            return;
        }

        if (_hasMailbox)
            actor.Tell(ProbeRequest, new Probe(this, attempt, isAfterMessage: false));

        actor.Tell(Confirmable.Of(subscriber, attempt), attempt.Job.Object.Sender as IActorRef);
        if (_hasMailbox)
            actor.Tell(ProbeRequest, new Probe(this, attempt, isAfterMessage: true));
        else
            subscriber.Core.OnSubscriberMovedOn(attempt);
    }

    private void OnProbeReply(Attempt attempt, bool isAfterMessage, bool isAlive)
    {
        if (!isAlive)
        {
            OnActorStopped();
        }
        else if (isAfterMessage)
        {
            Interlocked.CompareExchange(ref _inProgress, null, attempt);
            subscriber.Core.OnSubscriberMovedOn(attempt);
        }
        else
        {
            _inProgress = attempt;
            subscriber.Core.RestartTimeout(attempt);
        }
    }

    /// <summary>
    /// The sender of a probe. It receives the reply on the actor's own thread, so the next message follows without a pause.
    /// </summary>
    private sealed class Probe(ActorFeeder feeder, Attempt attempt, bool isAfterMessage) : MinimalActorRef
    {
        public override ActorPath Path => feeder.Subscriber.Context.Runtime.System.DeadLetters.Path;

        public override IActorRefProvider Provider => ((ExtendedActorSystem)feeder.Subscriber.Context.Runtime.System).Provider;

        protected override void TellInternal(object message, IActorRef sender)
        {
            if (message is ActorIdentity answer)
                feeder.OnProbeReply(attempt, isAfterMessage, isAlive: answer.Subject is not null);
        }
    }
}
