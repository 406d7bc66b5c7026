using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Topics;

namespace HyperToken.Messaging.Subscribers;

/// <summary>
/// A subscriber that receives the objects published from now on. It cannot apply back-pressure to the network, so it drops objects while
/// its buffer is full.
/// </summary>
internal sealed class PlainSubscriber(
    MessagingNode node, Registration registration, SubscriberSettings settings, ISubscriberHost host, IDropCounter drops)
    : Subscriber(node, new SubscriptionKey(registration.Name, Name: ""), settings, host), IReceiver
{
    /// <summary>The gap that stands for the objects dropped since the last one that was accepted.</summary>
    private Job? _overflow;

    public override void Subscribe(Instant now, TimeSpan lookback, Action onKnown) =>
        Node.TellTopics(topics => topics.Subscribe(new ReceiverRequest(registration, this), OnBegun + onKnown));

    public override void Unsubscribe(Action onEnded)
    {
        Stop();
        Node.TellTopics(topics => topics.Unsubscribe(registration, this, onEnded));
    }

    public override void Abandon()
    {
        Close();
        Node.TellTopics(topics => topics.RemoveStopped(this));
    }

    public void Receive(OwnObject own) => Receive(TopicMessage.TryRead(own.Payload.Span)!, own.Original);

    public void Receive(TopicMessage message, ReadObject read)
    {
        if (Worker.Count >= Settings.Window)
        {
            Drop();
            return;
        }

        _overflow = null;
        var job = new Job
        {
            Stamp = message.Stamp.Id == 0 ? Host.NewStamp() : message.Stamp,
            OrderingKey = Settings.OrderingKeyOf(read.Content),
        };
        job.SetObject(message, read);
        Add(job);
    }

    /// <summary>Drops a parked message, because only a named subscription or a group can store it.</summary>
    protected override void Report(Job job, Outcome outcome)
    {
        if (outcome.Kind == OutcomeKind.Parked)
            drops.OnGivenUp(registration.Name, outcome.Cause);
    }

    private void Drop()
    {
        drops.OnDropped(registration.Name, Settings.Window);
        using (Lock())
        {
            if (_overflow is { LatestAttempt: null, Gap: { } queued })
            {
                _overflow.Gap = queued with { Last = queued.Last + 1 };
                return;
            }
        }

        _overflow = new Job { Gap = new LogGap(Publisher: null, First: 0, Last: 1), OrderingKey = Settings.OrderingKeyOfGap };
        Add(_overflow);
    }
}

/// <summary>Counts and logs the objects that plain subscribers lose.</summary>
internal interface IDropCounter
{
    void OnDropped(string topic, int bufferSize);

    void OnGivenUp(string topic, string cause);
}
