using System.Runtime.CompilerServices;
using HyperToken.Overlay.Handlers;
using HyperToken.Overlay.Log;

namespace HyperToken.Overlay.Topics;

/// <summary>
/// The messages of a group that this node dispatches. Each waits here until its retry delay is over, the earlier messages with its ordering
/// key are done, and a member that can read it has capacity.
/// </summary>
internal sealed class GroupJobs(TopicContext context, GroupTaskAssigner assigner, GroupDispatcher group)
{
    private readonly JobQueue<GroupJob> _queue = new();
    private readonly Dictionary<long, GroupJob> _byDelivery = [];

    /// <summary>
    /// The ready jobs that no member with capacity can read. They are kept separately, so that they do not block other jobs.
    /// </summary>
    private readonly List<GroupJob> _unreadable = [];
    private readonly ConditionalWeakTable<Listener, MemberLoad> _loads = [];
    private bool _isStopping;

    public GroupDispatcher Group => group;

    /// <summary>Whether the messages have ordering keys.</summary>
    public bool IsOrdered { get; init; }

    /// <summary>
    /// Whether any message is still assigned. A member may then hold it without knowing that it may be repeated, or confirm it late.
    /// </summary>
    public bool HasAssignments => _byDelivery.Values.Any(job => job.Assignments.Count > 0);

    public MemberLoad LoadOf(Listener member) => _loads.GetOrCreateValue(member);

    public void Add(MessageDelivered delivered, object? key)
    {
        var job = new GroupJob(this, delivered, context.Now)
        {
            OrderingKey = key,
            IsPossibleDuplicate = delivered.MayBeRepeated,
            Failures = delivered.Failures,
            NotBefore = delivered.RetryDelay > TimeSpan.Zero ? context.Now + delivered.RetryDelay : Instant.Zero,
        };

        // If the delivery is known, a parked message is being retried.
        Withdraw(delivered.DeliveryNumber);
        _queue.Add(_byDelivery[delivered.DeliveryNumber] = job);
        if (_isStopping)
            Settle(job, Outcome.Returned);
    }

    public void Withdraw(long delivery)
    {
        if (_byDelivery.TryGetValue(delivery, out var job))
            End(job);
    }

    public void RetryNow(long delivery)
    {
        if (_byDelivery.TryGetValue(delivery, out var job))
            _queue.RetryNow(job);
    }

    /// <summary>Hands back all unassigned messages, so that the subscription can end soon.</summary>
    public void Stop()
    {
        _isStopping = true;
        foreach (var job in _byDelivery.Values.Where(each => each.State != JobState.Finished && !each.IsAssigned).ToArray())
            Settle(job, job.IsPossibleDuplicate ? Outcome.Abandoned : Outcome.Returned);
    }

    /// <summary>Revokes all messages, because the subscription has ended.</summary>
    public void Close()
    {
        foreach (var job in _byDelivery.Values.Where(each => !each.HasEnded).ToArray())
            End(job);
    }

    /// <summary>Records the outcome of a job that a member has stopped working on.</summary>
    public void OnOutcome(GroupJob job, Listener member, Outcome outcome)
    {
        if (job.HasEnded)
            return;

        job.IsPossibleDuplicate |= outcome.Kind is not (OutcomeKind.Returned or OutcomeKind.Unreadable);
        if (outcome.Kind is OutcomeKind.Confirmed or OutcomeKind.Parked or OutcomeKind.Failed)
            Settle(job, outcome);
        if (outcome.Kind == OutcomeKind.Failed)
            (job.Failures, job.LastFailedMember) = (job.Failures + 1, member);
        if (outcome.Kind == OutcomeKind.Unreadable)
            (job.UnreadableOn ??= []).Add(member.Node);

        if (_isStopping && job.State != JobState.Finished)
            Settle(job, job.IsPossibleDuplicate ? Outcome.Abandoned : Outcome.Returned);
        else
            _queue.PutBack(job, outcome.Kind == OutcomeKind.Failed ? context.Now + outcome.RetryDelay : Instant.Zero);
    }

    /// <summary>Removes an ended job once no member holds it.</summary>
    public void Release(GroupJob job)
    {
        if (job is { HasEnded: true, Assignments.Count: 0 } && _byDelivery.GetValueOrDefault(job.Delivered.DeliveryNumber) == job)
            _byDelivery.Remove(job.Delivered.DeliveryNumber);
    }

    public void Dispatch()
    {
        _queue.Advance(context.Now);
        context.WakeAt(_queue.NextDeadline);
        if (!_queue.HasReady && _unreadable.Count == 0)
            return;

        Listener[] members = [.. group.Members.Where(member => !member.Node.IsSilent)];
        _unreadable.RemoveAll(job => job.State == JobState.Finished || TryDispatch(job, members));
        while (Array.Exists(members, HasCapacity) && _queue.Take() is { } job)
        {
            if (!TryDispatch(job, members))
                _unreadable.Add(job);
        }
    }

    private bool HasCapacity(Listener member) =>
        LoadOf(member) is var load
        && load.OpenTaskCount < (member.Node.SupportsWorkers ? load.Capacity ?? 1 : context.LogSettings.SubscriberWindow);

    /// <summary>
    /// Assigns a job, or returns false if it has to wait. A job that no member can read is settled as unreadable only after a time-out,
    /// because during a rolling update a member that can read it may yet join.
    /// </summary>
    private bool TryDispatch(GroupJob job, Listener[] members)
    {
        if (Choose(job, members) is { } member)
            assigner.Assign(job, member);
        else if (context.IsDueElseSchedule(job.AddedAt + context.LogSettings.GapTimeout)
            && group.Members.All(each => job.UnreadableOn?.Contains(each.Node) == true))
            Settle(job, Outcome.Unreadable);
        else
            return false;

        return true;
    }

    /// <summary>
    /// Chooses the least loaded member that can take a job, or null. A member that has just failed at a job may have trouble of its own, so
    /// other members are preferred.
    /// </summary>
    private Listener? Choose(GroupJob job, Listener[] members)
    {
        (Listener? Member, (bool, int, long) Rank) best = default;
        foreach (var member in members)
        {
            var rank = (member == job.LastFailedMember, LoadOf(member).OpenTaskCount, member.LastChosenRound);
            if (HasCapacity(member) && job.UnreadableOn?.Contains(member.Node) != true
                && (best.Member is null || rank.CompareTo(best.Rank) < 0))
                best = (member, rank);
        }

        return best.Member;
    }

    /// <summary>
    /// Reports a job's outcome to the subscription. A failed job stays for its retry, and a parked job because a late confirmation counts.
    /// </summary>
    private void Settle(GroupJob job, Outcome outcome)
    {
        context.Signal(new DeliverySettled(group.Key, job.Delivered.DeliveryNumber, outcome));
        if (outcome.Kind == OutcomeKind.Parked)
            _queue.Finish(job);
        else if (outcome.Kind != OutcomeKind.Failed)
            End(job);
    }

    private void End(GroupJob job)
    {
        job.HasEnded = true;
        _queue.Finish(job);
        assigner.RevokeAll(job);
        Release(job);
    }
}

/// <summary>A message of a group, over all its assignments.</summary>
internal sealed class GroupJob(GroupJobs owner, MessageDelivered delivered, Instant addedAt) : QueuedJob
{
    public GroupJobs Owner => owner;

    public MessageDelivered Delivered => delivered;

    public Instant AddedAt => addedAt;

    public bool IsPossibleDuplicate { get; set; }

    public int Failures { get; set; }

    public Listener? LastFailedMember { get; set; }

    public HashSet<TopicNode>? UnreadableOn { get; set; }

    /// <summary>The assignments to members that hold the job or may still confirm it.</summary>
    public List<Assignment> Assignments { get; } = [];

    public bool IsAssigned => Assignments.Exists(each => each.State != AssignmentState.Revoked);

    /// <summary>
    /// Whether the group's subscription needs no outcome any more. A parked job is <see cref="JobState.Finished"/> for the queue, but has
    /// not ended, because a late confirmation counts.
    /// </summary>
    public bool HasEnded { get; set; }
}

/// <summary>A dispatcher's view of one member.</summary>
internal sealed class MemberLoad
{
    /// <summary>The number of its tasks (the messages assigned to it) without a result.</summary>
    public int OpenTaskCount { get; set; }

    /// <summary>The number of tasks that the member can hold, or null until it has reported that number.</summary>
    public int? Capacity { get; set; }

    public (ulong Number, Instant At)? LastConfirmed { get; set; }
}
