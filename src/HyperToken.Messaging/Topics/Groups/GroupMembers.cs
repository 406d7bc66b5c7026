using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// Delivers tasks, the messages that dispatchers assign, to the local group members, and reports each outcome. It also tracks each task's
/// lease: the time for which no other member gets the message.
/// </summary>
internal sealed class GroupMembers(TopicContext context, IRouterOutput output, SessionTable sessions, Registry registry)
{
    private readonly Dictionary<(TopicNode Dispatcher, ulong Number), Job> _jobs = [];
    private readonly Dictionary<Registration, (int Capacity, TopicNode? Dispatcher)> _capacities = [];

    /// <summary>The returned tasks that are held back, because their dispatcher would otherwise redeliver them immediately.</summary>
    private readonly PriorityQueue<MemberLease, Instant> _delayed = new();

    /// <summary>The messages that members hold and have yet to confirm, unless their dispatcher has revoked them.</summary>
    public IEnumerable<MemberLease> OpenLeases => _jobs.Values.Select(job => job.Lease!);

    /// <param name="dispatcher">The node that sent the task.</param>
    /// <param name="task">The task.</param>
    /// <param name="message">
    /// The task's message, or null if it is in the log or malformed. A malformed one counts as confirmed, or it would block the group.
    /// </param>
    public void OnTask(TopicNode dispatcher, GroupTask task, TopicMessage? message)
    {
        var lease = new MemberLease(dispatcher, task.Number, Registration.Of(task.To))
        {
            IsOrdered = task.IsOrdered,
            Until = task.MayBeRepeated ? Instant.Zero : new Instant(task.UnmarkedUntil),
        };
        var isMalformed = message is null && task is not { Sequence: > 0 and <= long.MaxValue, Stream.Length: StreamId.Size };
        if (isMalformed || registry.Find(context.Self, lease.Member) is null)
        {
            Report(lease, isMalformed ? Outcome.Confirmed : Outcome.Returned);
            return;
        }

        var job = _jobs[(dispatcher, task.Number)] = new Job
        {
            Lease = lease,
            Stamp = task.Id != 0 ? new ObjectStamp(task.Id, new Instant(task.PublishedAt)) : message?.Stamp ?? default,
            Failures = Math.Clamp(task.Failures, 0, int.MaxValue / 2),
            Suspicion = task.NeedsSingleRun ? Suspicion.Strong : Suspicion.None,
        };
        var (capacity, lastDispatcher) = _capacities.GetValueOrDefault(lease.Member, (Capacity: 1, Dispatcher: null));
        _capacities[lease.Member] = (capacity, dispatcher);
        var needsCapacityReport = task.AsksCapacity || lastDispatcher != dispatcher;
        if (needsCapacityReport)
            OnCapacityChanged(lease.Member, capacity);

        if (message is null)
            ReadPayload(job, task);
        else
            Deliver(job, message);
    }

    /// <summary>Reports a member's capacity to the dispatcher that sent the member's last task.</summary>
    public void OnCapacityChanged(Registration member, int capacity)
    {
        if (!_capacities.TryGetValue(member, out var known))
            return;

        _capacities[member] = known with { Capacity = capacity };
        if (known.Dispatcher is { IsGone: false } dispatcher)
            sessions.Send(
                dispatcher, new SessionItem { Capacity = new() { Member = member.ToMessage(), Capacity = capacity, ReadsLog = true } });
    }

    public void Settle(MemberLease lease, Outcome outcome)
    {
        if (outcome.IsInterim)
        {
            lease.Until = outcome.Kind == OutcomeKind.Hangs ? Instant.Zero : lease.Until;
            if (!lease.IsReported && !lease.Dispatcher.IsGone)
                sessions.Send(lease.Dispatcher, new SessionItem { Result = TaskResultCodec.Of(lease.Number, outcome) });

            return;
        }

        // A returned message has a cause only if the member needs an order by key that the dispatcher does not keep.
        if (outcome is { Kind: OutcomeKind.Returned, Cause.Length: > 0 })
        {
            context.Warn($"waits {lease.Group}", $"A member of {lease.Group} waits for {lease.Dispatcher.Name}: {outcome.Cause}.");
            _delayed.Enqueue(lease, context.Now + outcome.RetryDelay);
        }
        else
        {
            Report(lease, outcome);
        }
    }

    public void Advance()
    {
        while (_delayed.TryPeek(out var lease, out var at) && context.IsDueElseSchedule(at))
        {
            _delayed.Dequeue();
            Report(lease, Outcome.Returned);
        }
    }

    public void OnSingleRunRecorded(TopicNode dispatcher, ulong number)
    {
        if (_jobs.TryGetValue((dispatcher, number), out var job))
            job.Lease!.Holder?.OnSingleRunRecorded(job.Number);
    }

    public void OnRenewal(TopicNode dispatcher, LeaseRenewal renewal)
    {
        foreach (var lease in OpenLeases.Where(each => each.Dispatcher == dispatcher && each.Until != Instant.Zero))
        {
            if ((lease.Member.Name, lease.Member.Label) == (renewal.Topic, renewal.Group))
                lease.Until = Instant.Max(lease.Until, new Instant(renewal.Until));
        }
    }

    /// <summary>
    /// Marks a message as a possible duplicate, and then notifies its dispatcher that another member may get it. A later confirmation still
    /// counts.
    /// </summary>
    public void OnRevoked(TopicNode dispatcher, ulong number)
    {
        if (!_jobs.Remove((dispatcher, number), out var job))
            return;

        job.Lease!.Until = Instant.Zero;
        job.Lease.Holder?.Withdraw(job.Number);
        sessions.Send(dispatcher, new SessionItem { Result = new GroupTaskResult { Number = number, IsRevoked = true } });
    }

    /// <summary>
    /// Marks a dispatcher's messages as possible duplicates when its session ends, because the next dispatcher redelivers them.
    /// </summary>
    public void OnDispatcherGone(TopicNode dispatcher)
    {
        foreach (var lease in OpenLeases.Where(each => each.Dispatcher == dispatcher))
            GiveBack(lease);
    }

    /// <summary>Hands back the messages of a member that has stopped or left.</summary>
    public void OnMemberStopped(Registration member)
    {
        _capacities.Remove(member);
        GiveBackAll(member);
    }

    public void GiveBackAll(Registration member)
    {
        foreach (var lease in OpenLeases.Where(each => each.Member == member))
            GiveBack(lease);
    }

    private void ReadPayload(Job job, GroupTask task) =>
        context.Output.ReadPayload(task.Stream.ToStreamId(), task.Sequence, payload => OnPayloadRead(job, payload));

    private void OnPayloadRead(Job job, ReadOnlyMemory<byte> payload)
    {
        var lease = job.Lease!;
        if (!_jobs.ContainsKey((lease.Dispatcher, lease.Number)))
            return;

        if (!payload.IsEmpty && TopicMessage.TryRead(payload.Span) is { } message && registry.Find(context.Self, lease.Member) is not null)
        {
            Deliver(job, message);
            return;
        }

        _jobs.Remove((lease.Dispatcher, lease.Number));
        sessions.Send(lease.Dispatcher, new SessionItem { Result = new GroupTaskResult { Number = lease.Number, LacksMessage = true } });
    }

    private void Deliver(Job job, TopicMessage message)
    {
        job.Unread = message;
        job.Lease!.Holder = output.MemberOf(job.Lease.Member);
        job.Lease.Holder.Deliver(job);
    }

    private void GiveBack(MemberLease lease)
    {
        var job = _jobs[(lease.Dispatcher, lease.Number)];
        Report(lease, Outcome.Abandoned);
        lease.Holder?.Withdraw(job.Number);
    }

    /// <summary>Sends the first result of a task, and a confirmation that comes after it.</summary>
    private void Report(MemberLease lease, Outcome outcome)
    {
        var isConfirmed = outcome.Kind == OutcomeKind.Confirmed;
        if (!isConfirmed)
            lease.Until = Instant.Zero;
        if ((!lease.IsReported || isConfirmed) && !lease.Dispatcher.IsGone)
            sessions.Send(lease.Dispatcher, new SessionItem { Result = TaskResultCodec.Of(lease.Number, outcome) });

        lease.IsReported = true;
        _jobs.Remove((lease.Dispatcher, lease.Number));
    }
}
