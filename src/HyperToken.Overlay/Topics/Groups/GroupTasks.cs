using System.Runtime.CompilerServices;
using Google.Protobuf;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Topics;

/// <summary>
/// Hands each message of the groups that this node dispatches to the member with the least to do. It takes a message back if that member
/// stops, falls silent or does not confirm in time. The next member gets it with a mark, unless the first has never seen it.
/// </summary>
internal sealed class GroupTasks(TopicContext context, SessionTable sessions, Registry registry)
{
    private readonly Dictionary<ulong, Assignment> _assignments = [];
    private readonly ConditionalWeakTable<Listener, Load> _loads = [];
    private List<Work> _waiting = [];
    private ulong _lastNumber;
    private Instant _checkAt;

    public void Add(GroupDispatcher group, MessageDelivered delivered) => _waiting.Add(new Work(group, new Job(delivered), delivered.MayBeRepeated));

    /// <summary>Drops the messages of a group whose subscription has ended. Its next dispatcher reads them again.</summary>
    public void Forget(GroupDispatcher group)
    {
        _waiting.RemoveAll(work => work.Group == group);
        foreach (var (number, _) in _assignments.Where(each => each.Value.Work.Group == group).ToArray())
            Remove(number);
    }

    public void OnResult(TopicNode from, GroupTaskResult result)
    {
        if (_assignments.GetValueOrDefault(result.Number) is not { } assignment || assignment.Member.Node != from)
            return;

        Remove(result.Number);
        if (result.IsConfirmed)
        {
            var load = LoadOf(assignment.Member);
            (load.AvoidUntil, load.LastConfirmed) = (Instant.Zero, (result.Number, context.Now));
            assignment.Work.Delivery.IsConfirmed = true;
            Settle(assignment.Work, DeliveryOutcome.Confirmed);
        }
        else if (!assignment.IsTakenBack)
        {
            LoadOf(assignment.Member).AvoidUntil = context.Now + context.Log.ConfirmTimeout;
            _waiting.Add(assignment.Work with { MayBeRepeated = assignment.Work.MayBeRepeated || result.WasDelivered });
        }
    }

    /// <summary>An assignment that was taken back stays until its message is confirmed, because a late confirmation counts too.</summary>
    public void TakeBackLate(bool hasChanged)
    {
        if (_assignments.Count == 0 || !(context.HasCome(_checkAt) || hasChanged))
            return;

        context.WakeAt(_checkAt = context.Now + TimeSpan.FromMilliseconds(100));
        foreach (var (number, assignment) in _assignments.ToArray())
        {
            // The time that a message waits in the mailbox, behind others that its member works off, does not count.
            if (LoadOf(assignment.Member).LastConfirmed is var (earlier, at) && earlier < number)
                assignment.Since = Instant.Max(assignment.Since, at);

            var (work, node, age) = (assignment.Work, assignment.Member.Node, context.Now - assignment.Since);
            if (work.Delivery.IsConfirmed || (assignment.IsTakenBack && age > 4 * context.Log.ConfirmTimeout))
            {
                Remove(number);
            }
            else if (!assignment.IsTakenBack && (node.IsGone || node.IsSilent || age >= context.Log.ConfirmTimeout))
            {
                if (node is { IsGone: false, IsSilent: false })
                    context.Warn($"{work.Group.Key}", $"A member of {work.Group.Key} on {node.Name} has not confirmed a message in time. Does it call Confirm()?");

                (assignment.IsTakenBack, LoadOf(assignment.Member).AvoidUntil) = (true, context.Now + (4 * context.Log.ConfirmTimeout));
                _waiting.Add(work with { MayBeRepeated = true });
            }
        }
    }

    public void HandOut()
    {
        if (_waiting.Count == 0)
            return;

        (var waiting, _waiting) = (_waiting, []);
        foreach (var work in waiting.Where(each => !each.Delivery.IsConfirmed))
        {
            if (Choose(work.Group) is { } member)
                Assign(work, member);
            else if (work.Group.IsStopping)
                Settle(work, DeliveryOutcome.Returned);
            else
                _waiting.Add(work);
        }
    }

    private Listener? Choose(GroupDispatcher group) => registry.Like(RegistrationKind.Member, group.Key.Topic, group.Key.Name)
        .Where(member => !member.Node.IsSilent)
        .MinBy(member => (LoadOf(member).AvoidUntil > context.Now, LoadOf(member).Open, member.LastTurn));

    private void Assign(Work work, Listener member)
    {
        _assignments.Add(++_lastNumber, new Assignment(work, member) { Since = context.Now });
        context.WakeAt(_checkAt);
        LoadOf(member).Open++;
        member.LastTurn = (long)_lastNumber;
        context.Counters.Repeated += work.MayBeRepeated ? 1 : 0;
        var task = new GroupTask
        {
            Number = _lastNumber,
            To = member.Registration.ToMessage(),
            MayBeRepeated = work.MayBeRepeated,
            Message = UnsafeByteOperations.UnsafeWrap(work.Delivery.Delivered.Message.Payload),
        };
        sessions.Send(member.Node, new SessionItem { Task = task });
    }

    private void Settle(Work work, DeliveryOutcome outcome) => context.Signal(new DeliverySettled(work.Group.Key, work.Delivery.Delivered.Delivery, outcome));

    private void Remove(ulong number)
    {
        if (_assignments.Remove(number, out var assignment))
            LoadOf(assignment.Member).Open--;
    }

    private Load LoadOf(Listener member) => _loads.GetOrCreateValue(member);

    private sealed record Job(MessageDelivered Delivered)
    {
        public bool IsConfirmed { get; set; }
    }

    private sealed record Work(GroupDispatcher Group, Job Delivery, bool MayBeRepeated);

    private sealed record Assignment(Work Work, Listener Member)
    {
        public Instant Since { get; set; }

        public bool IsTakenBack { get; set; }
    }

    private sealed class Load
    {
        public int Open { get; set; }

        public (ulong Number, Instant At)? LastConfirmed { get; set; }

        /// <summary>Until when others are preferred, because this member has failed a message.</summary>
        public Instant AvoidUntil { get; set; }
    }
}
