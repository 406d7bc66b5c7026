using Akka.Actor;

namespace HyperToken.Handlers;

/// <summary>
/// Puts one message at a time into an actor's mailbox, between two probes. A probe is Akka.NET's <see cref="Identify"/>, which an actor
/// answers by itself when it has dealt with all earlier messages. So the answers say when it begins with the message, and when it is free.
/// </summary>
/// <remarks>
/// Routers, stashes, forwarders and some priority mailboxes answer early. They get messages up to the limit of unconfirmed ones.
/// </remarks>
internal sealed class ActorFeeder(Subscriber subscriber, IActorRef actor)
{
    private static readonly Identify Question = new(messageId: null);

    /// <summary>Other references may never answer, or may show the probe to the application.</summary>
    private readonly bool _hasMailbox = actor is ActorRefWithCell;
    private volatile Receipt? _begun;
    private int _calls;

    public Subscriber Subscriber => subscriber;

    public IActorRef Actor => actor;

    /// <summary>Tells the actor what is ready for it. A call during another one leaves that to the first, which keeps the order.</summary>
    public void Feed()
    {
        if (Interlocked.Increment(ref _calls) > 1)
            return;

        for (var calls = 1; calls > 0; calls = Interlocked.Add(ref _calls, -calls))
        {
            while (subscriber.TryTake(passed: null) is { } receipt)
                Tell(receipt);
        }
    }

    /// <summary>The actor has subscribed again, as it does in its constructor after a crash. Its mailbox is as it was.</summary>
    public void OnSubscribedAgain()
    {
        const string Cause = "The actor has restarted, or has subscribed again, before it confirmed the message.";
        subscriber.Do(static (worker, _, now) => worker.FailHeld(Cause, now), 0);
        if (actor.Equals(ActorCell.GetCurrentSelfOrNoSender()))
            _begun?.Fail(Cause, pause: null);
    }

    public void OnActorStopped()
    {
        _begun?.Fail("The actor has stopped while it handled the message.", pause: null);
        subscriber.Abandon();
    }

    /// <summary>Sends the second probe of an overdue message again, because a bounded mailbox may have dropped it.</summary>
    public void ProbeAgain(Receipt receipt)
    {
        if (receipt.Attempt.IsRunning && _hasMailbox)
            actor.Tell(Question, new Probe(this, receipt, isLast: true));
    }

    private void Tell(Receipt receipt)
    {
        if (receipt.Gap is { } gap)
        {
            actor.Tell(gap, ActorRefs.NoSender);
            return;
        }

        if (_hasMailbox)
            actor.Tell(Question, new Probe(this, receipt, isLast: false));

        actor.Tell(Confirmable.Of(receipt), receipt.Incoming.Sender);
        if (_hasMailbox)
            actor.Tell(Question, new Probe(this, receipt, isLast: true));
        else
            receipt.Pass();
    }

    private void OnAnswer(Receipt receipt, bool isLast, bool isAlive)
    {
        if (!isAlive)
        {
            OnActorStopped();
        }
        else if (isLast)
        {
            Interlocked.CompareExchange(ref _begun, null, receipt);
            receipt.Pass();
        }
        else
        {
            (_begun = receipt).Extend();
        }
    }

    /// <summary>
    /// The sender of a probe. The answer reaches it in the actor's own thread, so the next message follows without a pause.
    /// </summary>
    private sealed class Probe(ActorFeeder feeder, Receipt receipt, bool isLast) : MinimalActorRef
    {
        public override ActorPath Path => feeder.Subscriber.Peer.Extension.System.DeadLetters.Path;

        public override IActorRefProvider Provider => ((ExtendedActorSystem)feeder.Subscriber.Peer.Extension.System).Provider;

        protected override void TellInternal(object message, IActorRef sender)
        {
            if (message is ActorIdentity answer)
                feeder.OnAnswer(receipt, isLast, isAlive: answer.Subject is not null);
        }
    }
}
