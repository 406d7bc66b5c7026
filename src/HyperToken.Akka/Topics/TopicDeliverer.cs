using Akka.Actor;
using HyperToken.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Topics;
using HyperToken.Messaging.Wiring;
using HyperToken.Metrics;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Topics;

namespace HyperToken.Topics;

/// <summary>
/// Deserializes objects, and hands them to the subscribers that the topic component has chosen. It runs in the topics' actor.
/// </summary>
internal sealed class TopicDeliverer(TopicReader reader, SlowSubscribers slowSubscribers, PeerId self) : ITopicOutput
{
    public TopicReader Reader => reader;

    public void Deliver(TopicMessage message, ReadOnlySpan<HostHandle> receivers)
    {
        if (reader.Read(message) is not { } read)
            return;

        using var span = MessageTraces.StartReceive(message, self);
        foreach (var receiver in receivers)
        {
            if (receiver.Target is IActorRef actor)
                actor.Tell(read.Content, read.Sender);
            else
                ((PlainSubscriber)receiver.Target!).Deliver(message, read);
        }

        slowSubscribers.OnDelivered(message.Topic, receivers);
    }

    public void DeliverOwn(HostHandle message, ReadOnlySpan<HostHandle> receivers)
    {
        var own = (OwnObject)message.Target!;
        foreach (var receiver in receivers)
        {
            if (receiver.Target is IActorRef actor)
                actor.Tell(own.Content, own.Sender);
            else
                ((PlainSubscriber)receiver.Target!).Deliver(TopicMessage.TryRead(own.Payload.Span)!, (own.Content, own.Sender));
        }

        slowSubscribers.OnDelivered(own.Topic, receivers);
    }

    public void Deliver(TopicMessage message, OpenTask task)
    {
        using var span = MessageTraces.StartReceive(message, self);
        MemberOf(task.Subscriber).Deliver(message, task);
    }

    public void Withdraw(OpenTask task) => MemberOf(task.Subscriber).Withdraw(new HostHandle(task));

    public void BeginSingleRun(OpenTask task) =>
        MemberOf(task.Subscriber).UpdateWorker(static (worker, id, _) => worker.OnSingleRunRecorded(id), new HostHandle(task));

    public object? KeyOf(TopicMessage message, HostHandle member) => MemberOf(member).KeyOf(message);

    public void ReportGap(SubscriptionKey group, LogGap gap, HostHandle member) => MemberOf(member).ReportGap(gap);

    public void StopMember(HostHandle member) => MemberOf(member).Stop();

    public void CloseMember(HostHandle member) => MemberOf(member).Close();

    private static GroupMember MemberOf(HostHandle subscriber) => (GroupMember)subscriber.Target!;
}

/// <summary>An object that this node publishes, as its own subscribers get it.</summary>
internal sealed record OwnObject(string Topic, object Content, IActorRef? Sender, ReadOnlyMemory<byte> Payload)
{
    /// <inheritdoc cref="TopicMessage.IsSelective"/>
    public bool IsSelective { get; init; }
}
