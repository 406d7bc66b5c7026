using HyperToken.Components;
using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Topics;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay.Topics;
using HyperToken.Peers;
using HyperToken.Topics;

namespace HyperToken.Handlers;

/// <summary>A subscriber that receives its messages from the dispatcher of a group.</summary>
internal sealed class GroupMember(HyperTokenPeer peer, TopicsHandle topics, SubscriptionKey key, SubscriberSetup setup)
    : Subscriber(peer, key, setup)
{
    /// <summary>Identifies this member to the topics. It lacks the member's number until the first message arrives.</summary>
    private Registration _registration = new(RegistrationKind.Member, key.Topic, key.Name);

    /// <summary>Accepts a task: a message that the dispatcher has assigned to this member. Runs in the topics' actor.</summary>
    public void Deliver(TopicMessage message, OpenTask task)
    {
        if (_registration != task.Member)
            UpdateWorker(static (worker, state, _) => state.Self.SetRegistration(state.Member, worker.Capacity), (Self: this, task.Member));

        // The stamp (id and time of publication) is missing only if both the publisher and the dispatcher run an earlier version.
        var (lease, stamp) = (new MemberLease(task.LeaseUntil, Peer.Extension.Clock), topics.Writer.StampOf(message));
        task.LeaseCopy = lease;
        Add(task.ToJob(new HostHandle(new Incoming(message, topics.Reader) { Lease = lease, Stamp = stamp })));
    }

    /// <inheritdoc cref="ITopicOutput.KeyOf"/>
    public object? KeyOf(TopicMessage message) => topics.Reader.Read(message)?.Content switch
    {
        null => QueuedJob.UnknownKey,

        // Another member may handle this type, with keys that are unknown here.
        var content when !Setup.Types.Includes(content) => content.GetType(),
        var content => Setup.OrderingKeyOf(content),
    };

    public void ReportGap(LogGap gap) =>
        Add(new Job(SubscriptionJobs.IdOf(gap), new HostHandle(new Incoming(SubscriptionGap.Of(Key, gap)))) { IsNotice = true });

    public override void Settle(Job job, Outcome outcome)
    {
        if (job.Id.Target is OpenTask task)
            topics.Tell(new SettleTask(task, outcome));
        else if (SubscriptionJobs.SignalOf(Key, job, outcome) is { } signal)
            TellLog(signal);
    }

    public override void OnCapacityChanged(int capacity) => topics.Tell(new SetCapacity(_registration, capacity));

    protected override void Subscribe()
    {
        var request = new AddSubscriber(_registration, new HostHandle(this))
        {
            Lookback = Setup.GetLookback(Peer.Extension.Clock.WallClock),
            HasOrderingKeys = Setup.OrderBy is not null,
        };
        _ = BeginAsync(Peer.AskAsync<PeerRequests.Done>(topics.Actor, new ExternalSignal(request), Timeout.InfiniteTimeSpan));
    }

    /// <summary>Removes the registration as it was requested: without the member number that the topics have assigned since.</summary>
    protected override Task UnsubscribeAsync() =>
        Peer.AskUnlessStoppedAsync(topics.Actor, new RemoveSubscriber(_registration with { MemberNumber = 0 }, new HostHandle(this)));

    protected override void OnAbandoned() => topics.Tell(new RemoveStoppedSubscriber(new HostHandle(this)));

    protected override void OnClosed()
    {
        topics.Feeders.Remove(Feeder);
        topics.GroupTypes.Remove(this);
    }

    private void SetRegistration(Registration member, int capacity)
    {
        _registration = member;
        OnCapacityChanged(capacity);
    }
}
