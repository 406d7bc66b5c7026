using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Topics;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Subscribers;

/// <summary>A subscriber that receives its messages from the dispatcher of a group.</summary>
internal sealed class GroupMember(MessagingNode node, SubscriptionKey key, SubscriberSettings settings, ISubscriberHost host)
    : Subscriber(node, key, settings, host), IGroupMember
{
    /// <summary>Null until the first job. No dispatcher wants to know the member's capacity before that.</summary>
    private Registration? _registration;

    public bool HasOrderingKeys => Settings.OrderBy is not null;

    public override void Subscribe(Instant now, TimeSpan lookback, Action onKnown) =>
        Node.TellTopics(topics => topics.Consumers.Join(this, lookback, OnBegun + onKnown));

    public override void Unsubscribe(Action onEnded)
    {
        Stop();
        Node.TellTopics(topics => topics.Consumers.Leave(this, onEnded));
    }

    public override void Abandon()
    {
        Close();
        Node.TellTopics(topics => topics.Consumers.RemoveStopped(this));
    }

    public void Deliver(Job job)
    {
        using var span = Host.TraceArrival(job.Unread!);
        if (_registration is null)
        {
            using var locked = Lock();
            _registration = job.Lease!.Member;
            OnCapacityChanged(Worker.Capacity);
        }

        Add(job);
    }

    public object? KeyOf(EnvelopeBody broadcast)
    {
        if (TopicMessage.TryRead(broadcast) is not { } message)
            return null;
        if (Host.Read(message) is not { Content: var content })
            return KeyQueue.UnknownKey;

        // Another member may handle this type, with keys that are unknown here.
        return Host.Handles(content) ? Settings.OrderingKeyOf(content) : UntakenObject.TypeOf(content);
    }

    public override void OnCapacityChanged(int capacity)
    {
        if (_registration is { } member)
            Node.TellTopics(topics => topics.Members.OnCapacityChanged(member, capacity));
    }

    protected override void Report(Job job, Outcome outcome)
    {
        if (job.Lease is { } lease)
            Node.TellTopics(topics => topics.Members.Settle(lease, outcome));
        else
            ReportGap(job.Gap!, outcome);
    }
}
