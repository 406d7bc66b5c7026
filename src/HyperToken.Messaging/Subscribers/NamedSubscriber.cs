using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Subscribers;

/// <summary>A subscriber that receives its messages from this node's log. Without a topic, it receives the peer's broadcasts.</summary>
internal sealed class NamedSubscriber(MessagingNode node, SubscriptionKey key, SubscriberSettings settings, ISubscriberHost host)
    : Subscriber(node, key, settings, host), IConsumer
{
    public const int MaxNameLength = LogFrame.MaxNameLength;

    /// <summary>Whether the subscription resumes from an earlier cursor, and so ignores the requested start.</summary>
    public bool HadCursor { get; private set; }

    private bool HasTopic => Key.Topic.Length > 0;

    /// <exception cref="ArgumentException">The text cannot name a subscription or its topic.</exception>
    public static void CheckName(string text, string parameter)
    {
        ArgumentException.ThrowIfNullOrEmpty(text, parameter);
        if (text.Length > MaxNameLength)
            throw new ArgumentException(
                $"The {parameter} of a named subscription or a group can have at most {MaxNameLength} characters.", parameter);
    }

    public override void Subscribe(Instant now, TimeSpan lookback, Action onKnown)
    {
        if (HasTopic)
            Node.TellTopics(topics => topics.Consumers.AddNamed(Key, this, onKnown));
        else
            onKnown();

        var request = new ConsumerRequest(Key, this, now, lookback)
        {
            Window = Settings.Window,
            Timeout = Settings.Rules.Timeout,
            KeyOf = Settings.OrderBy is null ? null : KeyOf,
        };
        Node.TellLogThroughPeer(log => log.Subscriptions.Start(request));
    }

    public override void Unsubscribe(Action onEnded)
    {
        Stop();
        Node.TellLogThroughPeer(log => log.Subscriptions.Stop(this, onEnded));
    }

    public override void Abandon()
    {
        Close();
        Node.TellLogThroughPeer(log => log.Subscriptions.Detach(this));
    }

    public void OnBegun(bool hadCursor)
    {
        HadCursor = hadCursor;
        OnBegun();
    }

    public void Offer(Job job)
    {
        var broadcast = job.Broadcast!;
        job.Stamp = ObjectStamp.Of(broadcast, job.ArrivedAt);
        if (!TryRead(job, broadcast))
            job = NoticeOfUnreadable(job.Number, broadcast);

        job.OrderingKey = job.IsNotice ? Settings.OrderingKeyOfGap : Settings.OrderingKeyOf(job.Object.Content);
        Add(job);
    }

    public void OnLoaded(long number, EnvelopeBody message)
    {
        Job? job;
        using (Lock())
            job = Worker.FindAwaitingMessage(number);

        if (job is null)
            return;

        if (!TryRead(job, message))
        {
            Withdraw(number);
            Add(NoticeOfUnreadable(number, message));
            return;
        }

        using (Lock())
            Worker.OnLoaded(job);
    }

    public void Recall(long number)
    {
        using var locked = Lock();
        if (TakeHeld(number) is { } held)
            Settle(held, Outcome.Deferred);

        Worker.Recall(number);
    }

    public void RetryNow(long number)
    {
        using var locked = Lock();
        Worker.RetryNow(number);
    }

    public void OnRetriesOffered()
    {
        using var locked = Lock();
        Worker.OnRetriesOffered(locked.Now);
    }

    public void OnEnded(string? refusal)
    {
        if (refusal is not null)
            Host.OnRefused(refusal);

        Close();
    }

    public override void Close()
    {
        base.Close();
        if (HasTopic)
            Node.TellTopics(topics => topics.Consumers.RemoveNamed(this));
    }

    protected override void Report(Job job, Outcome outcome)
    {
        if (job is { Gap: { } gap, IsUnreadable: false })
        {
            ReportGap(gap, outcome);
            return;
        }

        var number = job.Number;
        var reported = job.IsUnreadable && outcome.Kind == OutcomeKind.Confirmed ? Outcome.Unreadable : outcome;
        Node.TellLog(log => log.Subscriptions.Settle(Key, number, reported));
    }

    /// <summary>The application gets a gap in place of the message. Only then does the log learn that it is unreadable.</summary>
    private static Job NoticeOfUnreadable(long number, EnvelopeBody broadcast) => new()
    {
        Number = number,
        IsUnreadable = true,
        Gap = new LogGap(broadcast.Origin, broadcast.Sequence, broadcast.Sequence, IsUnreadable: true) { Message = broadcast },
    };

    /// <summary>Deserializes a job's message. That runs code of the application, so call it without the lock.</summary>
    private bool TryRead(Job job, EnvelopeBody broadcast)
    {
        if (!HasTopic)
            job.Object = new ReadObject(broadcast, Sender: null);
        else if (TopicMessage.TryRead(broadcast) is { } message && Host.Read(message) is { } read)
            job.SetObject(message, read);
        else
            return false;

        return true;
    }

    /// <summary>The log defers messages by this key, so it must be the key that <see cref="Offer"/> gives their jobs.</summary>
    private object? KeyOf(EnvelopeBody broadcast)
    {
        if (!HasTopic)
            return Settings.OrderingKeyOf(broadcast);

        return TopicMessage.TryRead(broadcast) is { } message && Host.Read(message) is { } read
            ? Settings.OrderingKeyOf(read.Content)
            : null;
    }
}
