using Akka.Actor;
using HyperToken.Components;
using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Topics;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay.Topics;
using HyperToken.Peers;
using HyperToken.Topics;

namespace HyperToken.Handlers;

/// <summary>
/// A subscriber that receives the objects published from now on. It cannot apply back-pressure to the network, so it drops objects while
/// its buffer is full.
/// </summary>
internal sealed class PlainSubscriber(HyperTokenPeer peer, TopicsHandle topics, Registration registration, SubscriberSetup setup)
    : Subscriber(peer, new SubscriptionKey(registration.Name, Name: ""), setup)
{
    private OverflowCounter? _overflowCounter;

    /// <summary>Accepts an object. Runs in the topics' actor.</summary>
    public void Deliver(TopicMessage message, (object Content, IActorRef? Sender) read)
    {
        if (Count < Setup.Window)
        {
            _overflowCounter = null;
            Add(new Incoming(message, read) { Stamp = topics.Writer.StampOf(message) }, isNotice: false);
            return;
        }

        topics.SlowSubscribers.OnDropped(registration.Name, Setup.Window);

        // Count the object in the gap that is still queued, or else queue a new gap.
        if (_overflowCounter?.TryIncrement() != true)
            Add(new Incoming(_overflowCounter = new OverflowCounter(registration.Name)), isNotice: true);
    }

    /// <summary>Drops a parked message, because only a named subscription or a group can store it.</summary>
    public override void Settle(Job job, Outcome outcome)
    {
        if (outcome.Kind == OutcomeKind.Parked)
            topics.SlowSubscribers.OnGivenUp(registration.Name, outcome.Cause);
    }

    protected override void Subscribe() =>
        _ = BeginAsync(Peer.AskAsync<PeerRequests.Done>(
            topics.Actor, new ExternalSignal(topics.PrepareSubscribeRequest(registration, this))));

    protected override Task UnsubscribeAsync() =>
        Peer.AskUnlessStoppedAsync(topics.Actor, new RemoveSubscriber(registration, new HostHandle(this)));

    protected override void OnAbandoned() => topics.Tell(new RemoveStoppedSubscriber(new HostHandle(this)));

    private void Add(Incoming incoming, bool isNotice) =>
        Add(new Job(new HostHandle(new object()), new HostHandle(incoming))
        {
            OrderingKey = Setup.OrderingKeyOf(incoming.Content),
            IsNotice = isNotice,
        });
}

/// <summary>Counts the objects that a plain subscriber has dropped in a row, until they are reported to the application.</summary>
internal sealed class OverflowCounter(string topic)
{
    private long _count = 1;

    /// <summary>Counts another dropped object. Returns false if the count has been reported already.</summary>
    public bool TryIncrement() => Interlocked.Increment(ref _count) > 0;

    /// <summary>Returns the gap to report, and makes the count negative, so that <c>TryIncrement</c> fails from now on.</summary>
    public SubscriptionGap Close() => new(topic, Name: "", Publisher: null, Interlocked.Exchange(ref _count, long.MinValue));
}
