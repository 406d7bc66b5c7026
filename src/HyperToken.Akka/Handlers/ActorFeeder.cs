using Akka.Actor;

namespace HyperToken.Handlers;

/// <summary>
/// Puts one message at a time into an actor's mailbox, between two probes. A probe is Akka.NET's <see cref="Identify"/>, which an actor
/// answers automatically once it has processed all earlier messages. So the two replies show when the actor starts on the message and when
/// it has finished.
/// </summary>
/// <remarks>
/// Routers, stashes, forwarders and some priority mailboxes answer early. They are limited only by the maximum number of unconfirmed
/// messages.
/// </remarks>
internal sealed class ActorFeeder(Subscriber subscriber, IActorRef actor)
{
    private static readonly Identify ProbeRequest = new(messageId: null);

    /// <summary>
    /// Whether the actor can be probed. A reference without a mailbox may never answer, or may show the probe to the application.
    /// </summary>
    private readonly bool _hasMailbox = actor is ActorRefWithCell;
    private volatile Receipt? _inProgress;
    private int _pendingFeedCalls;

    public Subscriber Subscriber => subscriber;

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
            while (subscriber.TryTake(previous: null) is { } receipt)
                Tell(receipt);
        }
    }

    /// <summary>
    /// Fails the messages that the actor has taken but not confirmed, because it has subscribed again, as its constructor does after a
    /// crash. Its mailbox is unchanged.
    /// </summary>
    public void OnSubscribedAgain()
    {
        const string Cause = "The actor has restarted, or has subscribed again, before it confirmed the message.";
        subscriber.UpdateWorker(static (worker, _, now) => worker.FailHeld(Cause, now), state: 0);

        // The message in progress fails only if the actor itself subscribes. Another caller may find the actor still working on it.
        if (actor.Equals(ActorCell.GetCurrentSelfOrNoSender()))
            _inProgress?.Fail(Cause, pause: null);
    }

    public void OnActorStopped()
    {
        _inProgress?.Fail("The actor has stopped while it handled the message.", pause: null);
        subscriber.Abandon();
    }

    /// <summary>Sends the second probe of an overdue message again, because a bounded mailbox may have dropped it.</summary>
    public void ProbeAgain(Receipt receipt)
    {
        if (receipt.Attempt.IsRunning && _hasMailbox)
            actor.Tell(ProbeRequest, new Probe(this, receipt, isAfterMessage: true));
    }

    private void Tell(Receipt receipt)
    {
        if (!receipt.TryRead())
            return;
        if (receipt.Gap is { } gap)
        {
            actor.Tell(gap, ActorRefs.NoSender);
            return;
        }

        if (_hasMailbox)
            actor.Tell(ProbeRequest, new Probe(this, receipt, isAfterMessage: false));

        actor.Tell(Confirmable.Of(receipt), receipt.Incoming.Sender);
        if (_hasMailbox)
            actor.Tell(ProbeRequest, new Probe(this, receipt, isAfterMessage: true));
        else
            receipt.OnSubscriberMovedOn();
    }

    private void OnProbeReply(Receipt receipt, bool isAfterMessage, bool isAlive)
    {
        if (!isAlive)
        {
            OnActorStopped();
        }
        else if (isAfterMessage)
        {
            Interlocked.CompareExchange(ref _inProgress, null, receipt);
            receipt.OnSubscriberMovedOn();
        }
        else
        {
            (_inProgress = receipt).RestartTimeout();
        }
    }

    /// <summary>
    /// The sender of a probe. It receives the reply on the actor's own thread, so the next message follows without a pause.
    /// </summary>
    private sealed class Probe(ActorFeeder feeder, Receipt receipt, bool isAfterMessage) : MinimalActorRef
    {
        public override ActorPath Path => feeder.Subscriber.Peer.Extension.System.DeadLetters.Path;

        public override IActorRefProvider Provider => ((ExtendedActorSystem)feeder.Subscriber.Peer.Extension.System).Provider;

        protected override void TellInternal(object message, IActorRef sender)
        {
            if (message is ActorIdentity answer)
                feeder.OnProbeReply(receipt, isAfterMessage, isAlive: answer.Subject is not null);
        }
    }
}
