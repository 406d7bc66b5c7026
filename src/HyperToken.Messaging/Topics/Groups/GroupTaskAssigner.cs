using Google.Protobuf;
using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// Sends the messages of the groups that this node dispatches to the chosen members, and revokes a message if the member's node falls
/// silent. The next member receives the message marked as a possible duplicate, unless the first member never saw it.
/// </summary>
/// <remarks>
/// An unmarked message comes with a lease, a time limit after which the member's node marks it by itself. The dispatcher renews the lease
/// while that node responds. It gives the message to another member only when the first member has acknowledged the revocation, or the
/// lease has expired.
/// </remarks>
internal sealed class GroupTaskAssigner(TopicContext context, SessionTable sessions)
{
    public static readonly TimeSpan LeaseTime = TimeSpan.FromSeconds(5);

    /// <summary>The maximum number of attempts at one message whose late confirmation still counts.</summary>
    private const int MaxAssignments = 16;

    /// <summary>With more assignments than this, only the last attempt at each message can be confirmed late.</summary>
    private const int ManyAssignments = MaxAssignments * DeliveryWindow.MaxOpen;

    private static readonly TimeSpan PayloadsAfterMiss = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RenewInterval = TimeSpan.FromSeconds(1);

    /// <summary>By default, a cluster removes a crashed node within this time.</summary>
    private static readonly TimeSpan RemovalTime = TimeSpan.FromSeconds(30);

    private readonly Dictionary<ulong, Assignment> _assignments = [];
    private readonly Dictionary<Job, List<Assignment>> _byJob = [];
    private ulong _lastNumber;
    private Instant _checkAt = Instant.Never;

    public Instant NextDeadline => _checkAt;

    public ClusterMajority Majority { get; } = new(context, sessions);

    /// <summary>Returns the assignments to members that hold a job, or may still confirm it.</summary>
    public IReadOnlyList<Assignment> Of(Job job) => _byJob.TryGetValue(job, out var assignments) ? assignments : Array.Empty<Assignment>();

    public void Assign(GroupJobs owner, Job job, Listener member)
    {
        var until = LeaseEndOf(owner.Group);
        job.IsPossibleDuplicate |= until <= context.Now;
        var assignment = AddAssignment(owner, job, member, until);
        sessions.Send(member.Node, new SessionItem { Task = TaskOf(assignment, until) });
    }

    /// <summary>Revokes all assignments of a job that has ended.</summary>
    public void RevokeAll(Job job)
    {
        for (var i = Of(job).Count - 1; i >= 0; i--)
            Advance(Of(job)[i]);
    }

    public void BeginSingleRun(Assignment assignment) =>
        sessions.Send(assignment.Member.Node, new SessionItem { SingleRunRecorded = assignment.Number });

    public void OnResult(TopicNode from, GroupTaskResult result)
    {
        if (_assignments.GetValueOrDefault(result.Number) is not { Job: var job } assignment || assignment.Member.Node != from)
            return;

        var outcome = TaskResultCodec.OutcomeOf(result);
        var wasAssigned = assignment.State != AssignmentState.Revoked;
        if (outcome.IsInterim)
        {
            if (assignment.State == AssignmentState.Open)
                assignment.Owner.OnInterimOutcome(assignment, outcome);

            return;
        }

        if (result.IsRevoked)
        {
            assignment.LeaseUntil = Instant.Zero;
            Advance(assignment);
            return;
        }

        if (outcome.Kind is OutcomeKind.Failed or OutcomeKind.Parked && !job.HasEnded)
            SetRevoked(assignment);
        else
            Remove(assignment);

        if (result.LacksMessage)
        {
            assignment.Owner.OnPayloadMissed(job);
            assignment.Owner.LoadOf(assignment.Member).NeedsPayloadsUntil = context.Now + PayloadsAfterMiss;
        }

        // After a revocation another member may have the job, so only a confirmation still counts.
        if (outcome.Kind == OutcomeKind.Confirmed || wasAssigned)
            assignment.Owner.OnOutcome(job, assignment.Member, outcome);
    }

    /// <param name="hasChanged">Whether a member has joined or left since the last call.</param>
    public void CheckAssignments(bool hasChanged)
    {
        if (!hasChanged && context.Now < _checkAt)
            return;

        _checkAt = Instant.Never;
        foreach (var assignment in _assignments.Values)
            Advance(assignment);

        var leased = _assignments.Values.Where(each => each is { State: AssignmentState.Open, LeaseUntil.Micros: > 0 });
        foreach (var ofNode in leased.GroupBy(each => (each.Member.Node, each.Owner.Group)))
            Renew(ofNode.Key.Node, ofNode.Key.Group, ofNode);
    }

    /// <summary>Takes the steps that are due: begins the revocation, completes it once the lease is over, removes the assignment.</summary>
    private void Advance(Assignment assignment)
    {
        var job = assignment.Job;
        var node = assignment.Member.Node;
        if (assignment.State == AssignmentState.Open && (job.HasEnded || node.IsGone || node.IsSilent))
        {
            assignment.State = AssignmentState.Revoking;
            assignment.RevokingSince = context.Now;
            if (!node.IsGone)
                sessions.Send(node, new SessionItem { Revoke = assignment.Number });
        }

        if (assignment.State == AssignmentState.Revoking && context.Now >= RevocationEndOf(assignment))
        {
            SetRevoked(assignment);
            if ((node.IsGone || node.IsSilent) && !HasReturned(node))
                assignment.Owner.OnMemberLost(assignment);
            else
                assignment.Owner.OnOutcome(job, assignment.Member, Outcome.Abandoned);
        }

        if (assignment.State == AssignmentState.Revoked && (job.HasEnded || node.IsGone))
            Remove(assignment);
        else if (assignment.State != AssignmentState.Revoked)
            ScheduleCheck(assignment.State == AssignmentState.Open ? context.Now + RenewInterval : RevocationEndOf(assignment));
    }

    /// <summary>
    /// A silent node may have crashed because of the message. If another crash would be fatal, or if this one counts as an attempt, the
    /// message waits until the node answers or is gone. A dispatcher that stops decides at once, so that its successor learns of the crash.
    /// </summary>
    private Instant RevocationEndOf(Assignment assignment) =>
        assignment is { Job.HasEnded: false, Owner.IsStopping: false } && IsInDoubt(assignment.Member.Node)
        && (assignment.OutcomeIfCrashed is not null || Majority.IsAtRisk)
            ? Instant.Max(assignment.LeaseUntil, assignment.RevokingSince + RemovalTime)
            : assignment.LeaseUntil;

    private bool IsInDoubt(TopicNode node) => node.IsGone ? node.MayReturn && !HasReturned(node) : node.IsSilent;

    private bool HasReturned(TopicNode node) =>
        node.MayReturn && sessions.Nodes.Any(each => each.Id == node.Id && each.Incarnation == node.Incarnation);

    /// <summary>
    /// Renews a node's leases in one group. The leases of an unresponsive node are not renewed, so that other members can soon take over
    /// its messages.
    /// </summary>
    private void Renew(TopicNode node, GroupDispatcher group, IEnumerable<Assignment> assignments)
    {
        var until = LeaseEndOf(group);
        var areLeasesFresh = assignments.All(each => each.LeaseUntil + (RenewInterval / 2) > until);
        if (areLeasesFresh || node.Session?.LastReceivedAt + (2 * RenewInterval) < context.Now)
            return;

        foreach (var assignment in assignments)
            assignment.LeaseUntil = Instant.Max(assignment.LeaseUntil, until);

        var renewal = new LeaseRenewal { Topic = group.Key.Topic, Group = group.Key.Name, Until = node.RemoteTimeOf(until) };
        sessions.Send(node, new SessionItem { Renewal = renewal });
    }

    private Assignment AddAssignment(GroupJobs owner, Job job, Listener member, Instant until)
    {
        while (Of(job).Count >= (_assignments.Count < ManyAssignments ? MaxAssignments : 1))
            Remove(Of(job)[0]);

        var assignment = new Assignment(++_lastNumber, owner, job, member)
        {
            LeaseUntil = job.IsPossibleDuplicate ? Instant.Zero : until,
        };
        _assignments.Add(assignment.Number, assignment);
        (_byJob.GetValueOrDefault(job) ?? (_byJob[job] = [])).Add(assignment);
        ScheduleCheck(context.Now + RenewInterval);

        owner.LoadOf(member).OpenTaskCount++;
        member.LastChosenRound = (long)assignment.Number;
        if (job.IsPossibleDuplicate)
            context.Counters.Repeated++;

        return assignment;
    }

    private GroupTask TaskOf(Assignment assignment, Instant until)
    {
        var job = assignment.Job;
        var member = assignment.Member;
        var load = assignment.Owner.LoadOf(member);
        var message = job.Broadcast!;
        var omitsPayload = message.Payload.Length >= LongPayload.MinBytes && member.Node != context.Self
            && load.ReadsLog && context.Now >= load.NeedsPayloadsUntil && assignment.Owner.SetbacksOf(job)?.NeedsPayload != true;

        // A stored payload may lack the stamp.
        var stamp = omitsPayload || ObjectStamp.FromPayload(message.Payload).Id == 0 ? ObjectStamp.Of(message, job.ArrivedAt) : default;
        var task = new GroupTask
        {
            Number = assignment.Number,
            To = member.Registration.ToMessage(),
            MayBeRepeated = job.IsPossibleDuplicate,
            UnmarkedUntil = job.IsPossibleDuplicate ? 0 : member.Node.RemoteTimeOf(until),
            Failures = job.Failures,
            IsOrdered = assignment.Owner.IsOrdered,
            NeedsSingleRun = job.Suspicion != Suspicion.None,
            AsksCapacity = load.Capacity is null,
            Id = stamp.Id,
            PublishedAt = stamp.PublishedAt.Micros,
        };
        if (omitsPayload)
        {
            task.Stream = StreamId.Of(message.Origin, message.Incarnation).ToBytes();
            task.Sequence = message.Sequence;
        }
        else
        {
            task.Message = UnsafeByteOperations.UnsafeWrap(message.Payload);
        }

        return task;
    }

    private Instant LeaseEndOf(GroupDispatcher group) => Instant.Min(context.Now + LeaseTime, group.ExclusiveUntil);

    private void ScheduleCheck(Instant time) => _checkAt = Instant.EarliestOf(_checkAt, time, context.Now + RenewInterval);

    private static void SetRevoked(Assignment assignment)
    {
        if (assignment.State != AssignmentState.Revoked)
            assignment.Owner.LoadOf(assignment.Member).OpenTaskCount--;

        assignment.State = AssignmentState.Revoked;
    }

    private void Remove(Assignment assignment)
    {
        SetRevoked(assignment);
        _assignments.Remove(assignment.Number);
        if (_byJob.TryGetValue(assignment.Job, out var ofJob) && ofJob.Remove(assignment) && ofJob.Count == 0)
            _byJob.Remove(assignment.Job);

        assignment.Owner.Release(assignment.Job);
    }
}
