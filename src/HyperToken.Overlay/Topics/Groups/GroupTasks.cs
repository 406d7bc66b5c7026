using System.Runtime.CompilerServices;
using Google.Protobuf;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Topics;

/// <summary>
/// Hands each message of the groups that this node dispatches to the member with the least to do. It takes a message back if that member
/// stops, falls silent or does not confirm in time. The next member gets it with a mark, unless the first has never seen it.
/// </summary>
/// <remarks>
/// An unmarked message comes with a lease, after which the member's node marks it by itself. The dispatcher renews the lease while it hears
/// that node. It gives the message to another member only when the first has confirmed the revocation, or the lease has run out.
/// </remarks>
internal sealed class GroupTasks(TopicContext context, SessionTable sessions, Registry registry)
{
    public static readonly TimeSpan LeaseTime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RenewInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<ulong, Assignment> _assignments = [];
    private readonly ConditionalWeakTable<Listener, Load> _loads = [];
    private List<Job> _waiting = [];
    private ulong _lastNumber;
    private Instant _checkAt = Instant.Never;

    private enum State
    {
        Open,

        /// <summary>The member may still read the message as unmarked.</summary>
        Revoking,

        /// <summary>Another member has the message. The assignment stays for a while, because a late confirmation counts too.</summary>
        TakenBack,
    }

    public void Add(GroupDispatcher group, MessageDelivered delivered) =>
        _waiting.Add(new Job(group, delivered) { IsMarked = delivered.MayBeRepeated });

    /// <summary>
    /// Drops the messages of a group whose subscription has ended. Returns true when no member can read one as unmarked any more, so that
    /// the next dispatcher may hand them out again.
    /// </summary>
    public bool TryRelease(GroupDispatcher group)
    {
        _waiting.RemoveAll(job => job.Group == group);
        foreach (var assignment in _assignments.Values.Where(each => each.Job.Group == group))
        {
            assignment.Job.IsOver = true;
            Check(assignment);
        }

        return !_assignments.Values.Any(each => each.Job.Group == group);
    }

    public void OnResult(TopicNode from, GroupTaskResult result)
    {
        if (_assignments.GetValueOrDefault(result.Number) is not { Job: var job } assignment || assignment.Member.Node != from)
            return;

        if (result.IsRevoked)
        {
            assignment.LeaseUntil = Instant.Zero;
            Check(assignment);
            return;
        }

        Remove(assignment);
        var load = LoadOf(assignment.Member);
        if (result.IsConfirmed)
        {
            (load.AvoidUntil, load.LastConfirmed, job.IsOver) = (Instant.Zero, (result.Number, context.Now), true);
            Settle(job, DeliveryOutcome.Confirmed);
        }
        else if (assignment.State != State.TakenBack)
        {
            (load.AvoidUntil, job.IsMarked) = (context.Now + context.Log.ConfirmTimeout, job.IsMarked || result.WasDelivered);
            _waiting.Add(job);
        }
    }

    /// <param name="hasChanged">Whether a member has come or gone since the last call.</param>
    public void TakeBackLate(bool hasChanged)
    {
        if (!hasChanged && context.Now < _checkAt)
            return;

        _checkAt = Instant.Never;
        foreach (var assignment in _assignments.Values)
            Check(assignment);

        var leased = _assignments.Values.Where(each => each is { State: State.Open, LeaseUntil.Micros: > 0 });
        foreach (var ofNode in leased.GroupBy(each => (each.Member.Node, each.Job.Group)))
            Renew(ofNode.Key.Node, ofNode.Key.Group, ofNode);
    }

    public void HandOut()
    {
        if (_waiting.Count > 0)
        {
            (var waiting, _waiting) = (_waiting, []);
            waiting.ForEach(HandOut);
        }

        context.WakeAt(_checkAt);
    }

    private void HandOut(Job job)
    {
        if (job.IsOver)
            return;

        if (Choose(job.Group) is { } member)
            Assign(job, member);
        else if (job.Group.IsStopping)
            Settle(job, DeliveryOutcome.Returned);
        else
            _waiting.Add(job);
    }

    private void Check(Assignment assignment)
    {
        // The time that a message waits in the mailbox, behind others that its member works off, does not count.
        if (LoadOf(assignment.Member).LastConfirmed is var (earlier, at) && earlier < assignment.Number)
            assignment.Since = Instant.Max(assignment.Since, at);

        var (job, node, dueAt) = (assignment.Job, assignment.Member.Node, assignment.Since + context.Log.ConfirmTimeout);
        if (assignment.State == State.Open && (job.IsOver || node.IsGone || node.IsSilent || context.Now >= dueAt))
            Revoke(assignment);

        if (assignment.State == State.Revoking && context.Now >= assignment.LeaseUntil)
        {
            (assignment.State, job.IsMarked) = (State.TakenBack, true);
            _waiting.Add(job);
        }

        if (assignment.State == State.TakenBack && (job.IsOver || context.Now - assignment.Since > 4 * context.Log.ConfirmTimeout))
            Remove(assignment);
        else
            CheckBy(assignment.State switch { State.Open => dueAt, State.Revoking => assignment.LeaseUntil, _ => Instant.Never });
    }

    private void Revoke(Assignment assignment)
    {
        var (node, key) = (assignment.Member.Node, assignment.Job.Group.Key);
        assignment.State = State.Revoking;
        if (!node.IsGone)
            sessions.Send(node, new SessionItem { Revoke = assignment.Number });
        if (assignment.Job.IsOver)
            return;

        LoadOf(assignment.Member).AvoidUntil = context.Now + (4 * context.Log.ConfirmTimeout);
        if (node is { IsGone: false, IsSilent: false })
            context.Warn($"{key}", $"A member of {key} on {node.Name} has not confirmed a message in time. Does it call Confirm()?");
    }

    /// <summary>A node that has stopped answering gets no more time, so that others need not wait long for its messages.</summary>
    private void Renew(TopicNode node, GroupDispatcher group, IEnumerable<Assignment> assignments)
    {
        var until = LeaseEndOf(group);
        if (assignments.All(each => each.LeaseUntil + (RenewInterval / 2) > until)
            || node.Session?.HeardAt + (2 * RenewInterval) < context.Now)
            return;

        foreach (var assignment in assignments)
            assignment.LeaseUntil = Instant.Max(assignment.LeaseUntil, until);

        var renewal = new LeaseRenewal { Topic = group.Key.Topic, Group = group.Key.Name, Until = node.TimeOf(until) };
        sessions.Send(node, new SessionItem { Renewal = renewal });
    }

    private Instant LeaseEndOf(GroupDispatcher group) => Instant.Min(context.Now + LeaseTime, group.SoleUntil);

    private Listener? Choose(GroupDispatcher group) => registry.Like(RegistrationKind.Member, group.Key.Topic, group.Key.Name)
        .Where(member => !member.Node.IsSilent)
        .MinBy(member => (LoadOf(member).AvoidUntil > context.Now, LoadOf(member).Open, member.LastTurn));

    private void Assign(Job job, Listener member)
    {
        var until = LeaseEndOf(job.Group);
        job.IsMarked |= until <= context.Now;
        var assignment =
            new Assignment(++_lastNumber, job, member) { Since = context.Now, LeaseUntil = job.IsMarked ? Instant.Zero : until };
        _assignments.Add(assignment.Number, assignment);
        CheckBy(context.Now + context.Log.ConfirmTimeout);
        LoadOf(member).Open++;
        member.LastTurn = (long)assignment.Number;
        context.Counters.Repeated += job.IsMarked ? 1 : 0;
        var task = new GroupTask
        {
            Number = assignment.Number,
            To = member.Registration.ToMessage(),
            MayBeRepeated = job.IsMarked,
            UnmarkedUntil = job.IsMarked ? 0 : member.Node.TimeOf(until),
            Message = UnsafeByteOperations.UnsafeWrap(job.Delivered.Message.Payload),
        };
        sessions.Send(member.Node, new SessionItem { Task = task });
    }

    private void CheckBy(Instant time) => _checkAt = Instant.EarliestOf(_checkAt, time, context.Now + RenewInterval);

    private void Settle(Job job, DeliveryOutcome outcome) =>
        context.Signal(new DeliverySettled(job.Group.Key, job.Delivered.Delivery, outcome));

    private void Remove(Assignment assignment)
    {
        if (_assignments.Remove(assignment.Number))
            LoadOf(assignment.Member).Open--;
    }

    private Load LoadOf(Listener member) => _loads.GetOrCreateValue(member);

    /// <summary>A message of a group, over all its assignments.</summary>
    private sealed record Job(GroupDispatcher Group, MessageDelivered Delivered)
    {
        public bool IsMarked { get; set; }

        /// <summary>Whether a member has confirmed it, or the group's subscription has ended.</summary>
        public bool IsOver { get; set; }
    }

    private sealed record Assignment(ulong Number, Job Job, Listener Member)
    {
        public State State { get; set; }

        public Instant Since { get; set; }

        /// <summary>Zero if the member cannot read the message as unmarked.</summary>
        public Instant LeaseUntil { get; set; }
    }

    private sealed class Load
    {
        public int Open { get; set; }

        public (ulong Number, Instant At)? LastConfirmed { get; set; }

        /// <summary>Until when others are preferred, because this member has failed a message.</summary>
        public Instant AvoidUntil { get; set; }
    }
}
