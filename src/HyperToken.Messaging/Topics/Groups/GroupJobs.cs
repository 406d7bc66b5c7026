using System.Runtime.CompilerServices;
using HyperToken.Messaging.Handlers;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// The messages of a group that this node dispatches. Each waits here until its retry delay is over, the earlier messages with its ordering
/// key are done, and a member that can read it has capacity.
/// </summary>
internal sealed class GroupJobs(TopicContext context, GroupTaskAssigner assigner, GroupDispatcher group)
{
    private readonly JobQueue _queue = new(keepsKeyOrder: true)
    {
        ProbesNewest = true,
        RequestMessage = job => context.Output.Settle(group.Key, job.Number, Outcome.NeedsMessage),
    };

    private readonly Dictionary<long, Job> _byDelivery = [];
    private readonly Dictionary<Job, Setbacks> _setbacks = [];

    /// <summary>
    /// The ready jobs that no member with capacity can take. They are kept separately, so that they do not block other jobs.
    /// </summary>
    private readonly List<Job> _unplaced = [];
    private readonly ConditionalWeakTable<Listener, MemberLoad> _loads = [];

    /// <summary>The members that have left recently. One may return with the only handler for a type.</summary>
    private readonly List<(Listener Member, Instant AwaitedUntil)> _departed = [];
    private Listener[] _knownMembers = [];

    public GroupDispatcher Group => group;

    public bool IsStopping { get; private set; }

    /// <summary>Whether the messages have ordering keys.</summary>
    public bool IsOrdered { get; init; }

    /// <summary>
    /// Whether any message is still assigned. A member may then hold it without knowing that it may be repeated, or confirm it late.
    /// </summary>
    public bool HasAssignments => _byDelivery.Values.Any(job => assigner.Of(job).Count > 0);

    public bool HasAssignedSuspect => _byDelivery.Values.Any(job => job.Suspicion != Suspicion.None && IsAssigned(job));

    public MemberLoad LoadOf(Listener member) => _loads.GetOrCreateValue(member);

    public Setbacks? SetbacksOf(Job job) => _setbacks.GetValueOrDefault(job);

    public void Add(Job job)
    {
        // If the number is known, a parked message is being retried.
        Withdraw(job.Number);
        job.AddedAt = context.Now;
        _byDelivery[job.Number] = job;
        _queue.Add(job);
        if (IsStopping)
            Settle(job, Outcome.Returned);
    }

    public void OnLoaded(long delivery, EnvelopeBody message)
    {
        if (_byDelivery.TryGetValue(delivery, out var job) && _queue.AwaitsMessageOf(job))
        {
            job.Broadcast = message;
            _queue.OnLoaded(job);
        }
    }

    public void Withdraw(long delivery)
    {
        if (_byDelivery.TryGetValue(delivery, out var job))
            End(job);
    }

    /// <inheritdoc cref="Worker.Recall"/>
    public void Recall(long delivery)
    {
        if (_byDelivery.GetValueOrDefault(delivery) is { State: JobState.BehindSameKey } job)
            Settle(job, Outcome.Deferred);
    }

    public void OnSingleRunRecorded(long delivery)
    {
        if (_byDelivery.TryGetValue(delivery, out var job) && assigner.Of(job) is [.., { State: AssignmentState.Open } assignment]
            && assignment.Member.Node == context.Self)
            assigner.BeginSingleRun(assignment);
    }

    public void RetryNow(long delivery)
    {
        if (_byDelivery.TryGetValue(delivery, out var job))
            _queue.RetryNow(job);
    }

    /// <inheritdoc cref="JobQueue.OnRetriesOffered"/>
    public void OnRetriesOffered() => _queue.OnRetriesOffered(context.Now);

    /// <summary>Hands back all unassigned messages, so that the subscription can end soon.</summary>
    public void Stop()
    {
        IsStopping = true;
        foreach (var job in _byDelivery.Values.Where(each => each.State != JobState.Finished && !IsAssigned(each)).ToArray())
            HandBack(job);
    }

    /// <summary>Revokes all messages, because the subscription has ended.</summary>
    public void Close()
    {
        foreach (var job in _byDelivery.Values.Where(each => !each.HasEnded).ToArray())
            End(job);
    }

    /// <summary>Records the outcome of a job that a member has stopped working on.</summary>
    public void OnOutcome(Job job, Listener member, Outcome outcome)
    {
        if (job.HasEnded)
            return;

        outcome = _queue.Judge(job, outcome, context.Now);
        job.IsPossibleDuplicate |= outcome.Kind is not (OutcomeKind.Returned or OutcomeKind.Unreadable or OutcomeKind.Unwanted);
        if (outcome.Kind is OutcomeKind.Confirmed or OutcomeKind.Parked or OutcomeKind.Failed)
            Settle(job, outcome);
        else if (job.Suspicion != Suspicion.None)
            Report(job, new Outcome(OutcomeKind.SingleRunEnded));

        if (outcome.Kind is OutcomeKind.Failed or OutcomeKind.Unwanted or OutcomeKind.Unreadable)
            RecordSetback(job, member, outcome);

        if (IsStopping && job.State != JobState.Finished)
            HandBack(job);
        else
            _queue.PutBack(job, outcome.Kind == OutcomeKind.Failed ? context.Now + outcome.RetryDelay : Instant.Zero);
    }

    /// <summary>
    /// A single run in this process is recorded in the cursor. One on another node is recorded only here, because a crash of the dispatcher
    /// must not count against it.
    /// </summary>
    public void OnInterimOutcome(Assignment assignment, Outcome outcome)
    {
        assignment.OutcomeIfCrashed = null;
        if (outcome.Kind == OutcomeKind.Hangs || assignment.Member.Node == context.Self)
        {
            Report(assignment.Job, outcome);
        }
        else if (outcome.Kind == OutcomeKind.SingleRunBegins)
        {
            assignment.OutcomeIfCrashed = Outcome.OfCrash(outcome.IsLastAttempt, assignment.Job.Crashes);
            assigner.BeginSingleRun(assignment);
        }
    }

    /// <summary>Records that a member did not find a job's message in its log.</summary>
    public void OnPayloadMissed(Job job)
    {
        if (!job.HasEnded)
            AddSetbacks(job).NeedsPayload = true;
    }

    /// <summary>Takes a job back from a member whose node may have crashed.</summary>
    public void OnMemberLost(Assignment assignment)
    {
        _queue.OnCrash();
        if (assignment.Job.Suspicion == Suspicion.None)
            assignment.Job.Suspicion = Suspicion.WasInFlight;

        OnOutcome(assignment.Job, assignment.Member, assignment.OutcomeIfCrashed ?? Outcome.Abandoned);
    }

    /// <summary>Removes an ended job once no member holds it.</summary>
    public void Release(Job job)
    {
        if (job.HasEnded && assigner.Of(job).Count == 0 && _byDelivery.GetValueOrDefault(job.Number) == job)
            _byDelivery.Remove(job.Number);
    }

    public void Dispatch()
    {
        if (_knownMembers != group.Members)
        {
            _departed.RemoveAll(each => each.AwaitedUntil <= context.Now);
            _departed.AddRange(_knownMembers.Except(group.Members).Select(each => (each, context.Now + context.LogSettings.GapTimeout)));
            _knownMembers = group.Members;
        }

        _queue.Advance(context.Now);
        context.WakeAt(_queue.NextDeadline);
        if (!_queue.HasReady && _unplaced.Count == 0)
            return;

        Listener[] members = [.. group.Members.Where(member => !member.Node.IsSilent)];
        _unplaced.RemoveAll(job => job.State == JobState.Finished || TryDispatch(job, members));
        while (Array.Exists(members, HasCapacity) && _queue.Take(context.Now) is { } job)
        {
            if (!TryDispatch(job, members))
                _unplaced.Add(job);
        }

        context.WakeAt(_queue.NextDeadline);
    }

    private Setbacks AddSetbacks(Job job) => SetbacksOf(job) ?? (_setbacks[job] = new Setbacks());

    private void RecordSetback(Job job, Listener member, Outcome outcome)
    {
        var setbacks = AddSetbacks(job);
        switch (outcome.Kind)
        {
            case OutcomeKind.Failed:
                job.Failures++;
                job.Crashes = outcome.IsCrash ? job.Crashes + 1 : 0;
                job.Suspicion = outcome.IsCrash ? Suspicion.Strong : Suspicion.None;
                setbacks.LastFailedMember = member;
                setbacks.FailedAt.RemoveWhere(each => !HasNoSlot(each));
                setbacks.FailedAt.Add(member);
                break;
            case OutcomeKind.Unwanted:
                LoadOf(member).TypesId = outcome.TypesId;
                setbacks.UnwantedBy.Add(outcome.TypesId);
                break;
            case OutcomeKind.Unreadable:
                setbacks.UnreadableOn.Add(member.Node);
                break;
        }
    }

    private bool IsAssigned(Job job) => assigner.Of(job).Any(each => each.State != AssignmentState.Revoked);

    private bool WasRefusedBy(Job job, Listener member) =>
        SetbacksOf(job) is { } setbacks && (setbacks.UnreadableOn.Contains(member.Node) || IsUnwantedBy(job, member));

    private bool IsUnwantedBy(Job job, Listener member) =>
        SetbacksOf(job) is { } setbacks && LoadOf(member).TypesId is { } id && setbacks.UnwantedBy.Contains(id);

    private bool HasCapacity(Listener member) => LoadOf(member) is var load && load.OpenTaskCount < (load.Capacity ?? 1);

    private bool IsUnwantedByAll(Job job) => group.Members.All(member => IsUnwantedBy(job, member))
        && _departed.TrueForAll(each => IsUnwantedBy(job, each.Member) || context.IsDueElseSchedule(each.AwaitedUntil));

    private bool WasRefusedByAll(Job job) => group.Members.All(each => WasRefusedBy(job, each));

    private bool HasNoSlot(Listener member) => !member.Node.IsGone && LoadOf(member).Capacity == 0;

    /// <summary>An actor or a loop is lost while it hangs. So one job may take two members, but never the last.</summary>
    private bool HasTakenEnoughMembers(Job job, Listener[] members) =>
        SetbacksOf(job)?.FailedAt.Count(each => HasNoSlot(each) && members.Contains(each)) is > 0 and var hanging
        && (hanging >= 2 || members.Count(each => !HasNoSlot(each)) <= 1);

    /// <summary>
    /// Assigns a job, or returns false if it has to wait. A job that no member can read is settled as unreadable only after a time-out,
    /// because during a rolling update a member that can read it may yet join.
    /// </summary>
    private bool TryDispatch(Job job, Listener[] members)
    {
        if (HasTakenEnoughMembers(job, members))
            return false;

        if (Choose(job, members) is { } member)
            assigner.Assign(this, job, member);
        else if (SetbacksOf(job)?.UnwantedBy.Count > 0 && IsUnwantedByAll(job))
            Settle(job, new Outcome(OutcomeKind.Unwanted));
        else if (SetbacksOf(job)?.UnreadableOn.Count > 0 && context.IsDueElseSchedule(job.AddedAt + context.LogSettings.GapTimeout)
            && WasRefusedByAll(job))
            Settle(job, Outcome.Unreadable);
        else
            return false;

        return true;
    }

    /// <summary>
    /// Chooses the least loaded member that can take a job, or null. A member that has just failed at a job may have trouble of its own, so
    /// other members are preferred.
    /// </summary>
    private Listener? Choose(Job job, Listener[] members)
    {
        var isSuspect = _queue.NeedsSingleRun(job, context.Now);
        var spared = isSuspect ? NodeToSpare(job, members) : null;
        (Listener? Member, (bool, int, long) Rank) best = default;
        foreach (var member in members)
        {
            // A crash of the dispatcher would pause the whole group.
            var isLastChoice = isSuspect ? member.Node == context.Self : member == SetbacksOf(job)?.LastFailedMember;
            var rank = (isLastChoice, IsFreeHere(member) ? -1 : LoadOf(member).OpenTaskCount, member.LastChosenRound);
            if (HasCapacity(member) && !WasRefusedBy(job, member) && member.Node != spared
                && (best.Member is null || rank.CompareTo(best.Rank) < 0))
                best = (member, rank);
        }

        return best.Member;
    }

    /// <summary>Whether a member on this node would begin a job sooner than the network could take it to another one.</summary>
    private bool IsFreeHere(Listener member) =>
        member.Node == context.Self && LoadOf(member) is var load && load.OpenTaskCount <= Prefetch.HeadStartOf(load.Capacity ?? 1);

    private TopicNode? NodeToSpare(Job job, Listener[] members) =>
        assigner.Majority.Indispensable is { } node && members.Any(each => each.Node != node && !WasRefusedBy(job, each)) ? node : null;

    /// <summary>
    /// Reports a job's outcome to the subscription. A failed job stays for its retry, and a parked job because a late confirmation counts.
    /// </summary>
    private void Settle(Job job, Outcome outcome)
    {
        Report(job, outcome);
        if (outcome.Kind == OutcomeKind.Parked)
        {
            _queue.Finish(job);
            job.Unload();
        }
        else if (outcome.Kind != OutcomeKind.Failed)
        {
            End(job);
        }
    }

    private void HandBack(Job job) => Settle(
        job,
        new Outcome(job.IsPossibleDuplicate ? OutcomeKind.Abandoned : OutcomeKind.Returned)
        {
            WasInFlightAtCrash = job.Suspicion == Suspicion.WasInFlight,
        });

    private void Report(Job job, Outcome outcome) => context.Output.Settle(group.Key, job.Number, outcome);

    private void End(Job job)
    {
        job.HasEnded = true;
        _setbacks.Remove(job);
        _queue.Finish(job);
        assigner.RevokeAll(job);
        Release(job);
    }
}
