using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Topics;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// Delivers tasks, the messages that dispatchers assign, to the local group members, and reports each outcome. It also tracks each task's
/// lease: the time for which no other member gets the message.
/// </summary>
internal sealed class GroupMembers(TopicContext context, IRouterOutput output, SessionTable sessions, Registry registry)
{
    private readonly Dictionary<(TopicNode Dispatcher, ulong Number), OpenTask> _openTasks = [];
    private readonly Dictionary<Registration, (int Capacity, TopicNode? Dispatcher)> _capacities = [];

    /// <summary>The results that are held back, because their dispatcher would otherwise redeliver the message immediately.</summary>
    private readonly PriorityQueue<(OpenTask Task, Outcome Outcome), Instant> _delayed = new();
    private Instant _nextExpiryCheckAt;

    /// <summary>The messages that members hold and have yet to confirm, unless their dispatcher has revoked them.</summary>
    public IEnumerable<OpenTask> OpenTasks => _openTasks.Values.Where(task => !IsExpired(task));

    /// <param name="dispatcher">The node that sent the task.</param>
    /// <param name="task">The task.</param>
    /// <param name="message">
    /// The task's message, or null if it is in the log or malformed. A malformed one counts as confirmed, or it would block the group.
    /// </param>
    public void OnTask(TopicNode dispatcher, GroupTask task, TopicMessage? message)
    {
        ForgetExpired();
        var open = new OpenTask(dispatcher, task.Number, Registration.Of(task.To), context.Now)
        {
            Failures = Math.Clamp(task.Failures, 0, int.MaxValue / 2),
            IsOrdered = task.IsOrdered,
            NeedsSingleRun = task.NeedsSingleRun,
            Stamp = task.Id != 0 ? new ObjectStamp(task.Id, new Instant(task.PublishedAt)) : message?.Stamp ?? default,
            AwaitsPayload = task is { Sequence: > 0 and <= long.MaxValue, Stream.Length: StreamId.Size },
            HasLease = task.HasUnmarkedUntil,
            LeaseUntil = task.MayBeRepeated ? Instant.Zero : task.HasUnmarkedUntil ? new Instant(task.UnmarkedUntil) : Instant.Never,
        };
        var isMalformed = message is null && !open.AwaitsPayload;
        if (isMalformed || registry.Find(context.Self, open.Member) is null)
        {
            Report(open, isMalformed ? Outcome.Confirmed : Outcome.Returned);
            return;
        }

        _openTasks[(dispatcher, task.Number)] = open;
        var (capacity, lastDispatcher) = _capacities.GetValueOrDefault(open.Member, (Capacity: 1, Dispatcher: null));
        _capacities[open.Member] = (capacity, dispatcher);
        var needsCapacityReport = task.AsksRoom || lastDispatcher != dispatcher;
        if (needsCapacityReport)
            OnCapacityChanged(open.Member, capacity);

        if (message is null)
            context.Signal(new LogRequest(new ReadPayload(task.Stream.ToStreamId(), task.Sequence, new HostHandle(open))));
        else
            Deliver(message, open);
    }

    public void OnPayloadRead(PayloadRead read)
    {
        if (read.For.Target is not OpenTask task || !_openTasks.ContainsKey((task.Dispatcher, task.Number)))
            return;

        if (!read.Payload.IsEmpty && TopicMessage.TryRead(read.Payload.Span) is { } message
            && registry.Find(context.Self, task.Member) is not null)
        {
            Deliver(message, task);
            return;
        }

        _openTasks.Remove((task.Dispatcher, task.Number));
        sessions.Send(task.Dispatcher, new SessionItem { Result = new GroupTaskResult { Number = task.Number, LacksMessage = true } });
    }

    /// <summary>Reports a member's capacity to the dispatcher that sent the member's last task.</summary>
    public void OnCapacityChanged(Registration member, int capacity)
    {
        if (!_capacities.TryGetValue(member, out var known))
            return;

        _capacities[member] = known with { Capacity = capacity };
        if (known.Dispatcher is { SupportsWorkers: true, IsGone: false } dispatcher)
            sessions.Send(dispatcher, new SessionItem { Room = new() { Member = member.ToMessage(), Room = capacity, ReadsLog = true } });
    }

    public void Settle(OpenTask task, Outcome outcome)
    {
        if (outcome.IsInterim)
        {
            task.LeaseUntil = outcome.Kind == OutcomeKind.Hangs ? Instant.Zero : task.LeaseUntil;
            if (!task.IsReported && task.Dispatcher is { IsGone: false, SupportsWorkers: true })
                sessions.Send(task.Dispatcher, new SessionItem { Result = TaskResultCodec.Of(task.Number, outcome) });

            return;
        }

        // A returned message has a cause only if the member needs an order by key that the dispatcher does not keep.
        if (outcome is { Kind: OutcomeKind.Returned, Cause.Length: > 0 })
        {
            context.Warn($"waits {task.Group}", $"A member of {task.Group} waits for {task.Dispatcher.Name}: {outcome.Cause}.");
            _delayed.Enqueue((task, Outcome.Returned), context.Now + outcome.RetryDelay);
        }
        else if (!task.Dispatcher.SupportsWorkers && outcome.Kind is OutcomeKind.Failed or OutcomeKind.Parked or OutcomeKind.Unreadable)
        {
            context.Warn($"failed {task.Group}",
                $"A message of {task.Group} has failed or is unreadable here, and will be redelivered. Its dispatcher " +
                $"{task.Dispatcher.Name} runs an earlier version, which neither counts attempts nor parks. {outcome.Cause}");
            var pause = outcome.Kind == OutcomeKind.Parked ? context.LogSettings.ConfirmTimeout : outcome.RetryDelay;
            _delayed.Enqueue((task, outcome.Kind == OutcomeKind.Unreadable ? Outcome.Returned : Outcome.Abandoned),
                context.Now + Worker.MaxWait + pause);
        }
        else
        {
            Report(task, outcome);
        }
    }

    public void Advance()
    {
        while (_delayed.TryPeek(out var result, out var at) && context.IsDueElseSchedule(at))
        {
            _delayed.Dequeue();
            Report(result.Task, result.Outcome);
        }
    }

    public void OnSingleRunRecorded(TopicNode dispatcher, ulong number)
    {
        if (_openTasks.TryGetValue((dispatcher, number), out var task) && !task.AwaitsPayload)
            output.BeginSingleRun(task);
    }

    public void OnRenewal(TopicNode dispatcher, LeaseRenewal renewal)
    {
        foreach (var task in _openTasks.Values.Where(each => each.Dispatcher == dispatcher && each.LeaseUntil != Instant.Zero))
        {
            if ((task.Member.Name, task.Member.Label) == (renewal.Topic, renewal.Group))
                task.LeaseUntil = Instant.Max(task.LeaseUntil, new Instant(renewal.Until));
        }
    }

    /// <summary>
    /// Marks a message as a possible duplicate, and then notifies its dispatcher that another member may get it. A later confirmation still
    /// counts.
    /// </summary>
    public void OnRevoked(TopicNode dispatcher, ulong number)
    {
        if (!_openTasks.Remove((dispatcher, number), out var task))
            return;

        task.LeaseUntil = Instant.Zero;
        Withdraw(task);
        sessions.Send(dispatcher, new SessionItem { Result = new GroupTaskResult { Number = number, IsRevoked = true } });
    }

    /// <summary>
    /// Marks a dispatcher's messages as possible duplicates when its session ends, because the next dispatcher redelivers them.
    /// </summary>
    public void OnDispatcherGone(TopicNode dispatcher)
    {
        foreach (var task in _openTasks.Values.Where(each => each.Dispatcher == dispatcher))
            GiveBack(task);
    }

    /// <summary>Hands back the messages of a member that has stopped or left.</summary>
    public void OnMemberStopped(Registration member)
    {
        _capacities.Remove(member);
        foreach (var task in _openTasks.Values.Where(each => each.Member == member))
            GiveBack(task);
    }

    private void GiveBack(OpenTask task)
    {
        Report(task, Outcome.Abandoned);
        Withdraw(task);
    }

    private void Deliver(TopicMessage message, OpenTask task)
    {
        task.AwaitsPayload = false;
        output.Deliver(message.Stamp == task.Stamp ? message : message with { Stamp = task.Stamp }, task);
    }

    private void Withdraw(OpenTask task)
    {
        if (!task.AwaitsPayload)
            output.Withdraw(task);
    }

    /// <summary>
    /// Whether a task without a lease has timed out. A dispatcher of an earlier version silently revokes a message after the confirmation
    /// time-out.
    /// </summary>
    private bool IsExpired(OpenTask task) => !task.HasLease && context.Now - task.ReceivedAt >= context.LogSettings.ConfirmTimeout;

    private void ForgetExpired()
    {
        if (context.Now < _nextExpiryCheckAt)
            return;

        _nextExpiryCheckAt = context.Now + context.LogSettings.ConfirmTimeout;
        foreach (var task in _openTasks.Values.Where(each =>
            IsExpired(each) && context.Now - each.ReceivedAt >= 4 * context.LogSettings.ConfirmTimeout))
            GiveBack(task);
    }

    /// <summary>Sends the first result of a task, and a confirmation that comes after it.</summary>
    private void Report(OpenTask task, Outcome outcome)
    {
        var isConfirmed = outcome.Kind == OutcomeKind.Confirmed;
        if (!isConfirmed)
            task.LeaseUntil = Instant.Zero;
        if ((!task.IsReported || isConfirmed) && !task.Dispatcher.IsGone)
            sessions.Send(task.Dispatcher, new SessionItem { Result = TaskResultCodec.Of(task.Number, outcome) });

        task.IsReported = true;
        _openTasks.Remove((task.Dispatcher, task.Number));
    }
}
