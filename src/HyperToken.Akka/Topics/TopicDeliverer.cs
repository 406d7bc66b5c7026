using Akka.Actor;
using HyperToken.Components;
using HyperToken.Metrics;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Topics;
using HyperToken.Overlay.Wiring;
using HyperToken.Peers;

namespace HyperToken.Topics;

/// <summary>Deserializes objects, and tells them to the actors that the core has chosen. It runs in the topics' actor.</summary>
internal sealed class TopicDeliverer(TopicReader reader, PeerId self, PeerClock clock) : ITopicOutput
{
    public TopicReader Reader => reader;

    /// <summary>The actor that takes confirmations.</summary>
    public IActorRef Topics { get; set; } = ActorRefs.Nobody;

    public void Deliver(TopicMessage message, ReadOnlySpan<HostRef> receivers)
    {
        if (reader.Read(message) is not var (content, sender))
            return;

        using var span = MessageTraces.StartReceive(message, self);
        foreach (var receiver in receivers)
            ActorOf(receiver).Tell(content, sender);
    }

    public void DeliverOwn(HostRef message, ReadOnlySpan<HostRef> receivers)
    {
        var own = (OwnObject)message.Target!;
        foreach (var receiver in receivers)
            ActorOf(receiver).Tell(own.Content, own.Sender);
    }

    /// <summary>An object that this node cannot read is a gap. It would hold up the whole group otherwise.</summary>
    public void Deliver(TopicMessage message, OpenTask task, HostRef member)
    {
        using var span = MessageTraces.StartReceive(message, self);
        if (reader.Read(message) is var (content, sender))
        {
            var received = Confirmable.Of(content, mayBeRepeated: false, Confirm);
            task.Copy = received.Lease = new MemberLease(task.UnmarkedUntil, clock);
            ActorOf(member).Tell(received, sender);
            return;
        }

        var gap = new SubscriptionGap(task.Member.Name, task.Member.Label, Publisher: null, Count: 1) { IsUnreadable = true };
        ActorOf(member).Tell(gap, ActorRefs.NoSender);
        Confirm();

        void Confirm() => Topics.Tell(new NodeMessage(new ConfirmTask(task)), ActorRefs.Nobody);
    }

    public void ReportGap(SubscriptionKey group, LogGap gap, HostRef member) =>
        ActorOf(member).Tell(SubscriptionGap.Of(group, gap), ActorRefs.NoSender);

    private static IActorRef ActorOf(HostRef subscriber) => (IActorRef)subscriber.Target!;
}

/// <summary>An object that this node publishes, as its own subscribers get it.</summary>
internal sealed record OwnObject(object Content, IActorRef? Sender);
