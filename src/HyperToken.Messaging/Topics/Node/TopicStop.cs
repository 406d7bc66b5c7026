using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// Runs the graceful shutdown of a node's topics. First the node's groups move to other nodes. Then the node sends its pending objects,
/// syncs its subscriptions with the other nodes (see <see cref="RegistryExchange"/>), waits for acknowledgements, and closes its sessions.
/// At the deadline it skips any remaining wait.
/// </summary>
internal sealed class TopicStop(TopicContext context, TopicRouter router)
{
    private readonly List<(Action OnLeft, Instant Deadline)> _leavingGroups = [];
    private readonly List<Action> _leaveTopicsCallers = [];
    private Phase _phase;
    private Instant _deadline = Instant.Never;
    private ulong _sync;

    private enum Phase
    {
        Staying,
        SendingObjects,

        /// <summary>The sync fetches the subscriptions that this node does not know yet, so that they get its last objects too.</summary>
        Syncing,
        AwaitingAcknowledgements,
        Left,
    }

    public bool HasLeft => _phase == Phase.Left;

    /// <summary>Starts waiting for this node's groups to move. Call it after the node's group members have been removed.</summary>
    public void AwaitGroups(Action onLeft) => _leavingGroups.Add((onLeft, context.Now + context.LogSettings.StopTimeout));

    public void Begin(Instant deadline, Action onLeft)
    {
        _leaveTopicsCallers.Add(onLeft);
        _phase = _phase == Phase.Staying ? Phase.SendingObjects : _phase;
        _deadline = Instant.Min(_deadline, deadline);
    }

    /// <param name="hasPendingObjects">Whether the host has accepted objects that it has not passed on yet.</param>
    public void Advance(bool hasPendingObjects)
    {
        if (_leavingGroups.Count > 0)
            CompleteLeaveGroupsRequests();
        if (_leaveTopicsCallers.Count == 0)
            return;

        var isOverdue = context.IsDueElseSchedule(_deadline);
        if (_phase == Phase.SendingObjects && (!hasPendingObjects || isOverdue))
        {
            _phase = Phase.Syncing;
            _sync = router.BeginSync();
        }

        if (_phase == Phase.Syncing && (router.IsSynced(_sync) || isOverdue))
        {
            router.RequestAcknowledgements();
            _phase = Phase.AwaitingAcknowledgements;
        }

        if (_phase == Phase.AwaitingAcknowledgements && (router.IsAllAcknowledged || isOverdue))
        {
            ReportUndelivered();
            router.Leave();
            _phase = Phase.Left;
        }

        if (!HasLeft)
            return;

        _leaveTopicsCallers.ForEach(onLeft => onLeft());
        _leaveTopicsCallers.Clear();
    }

    /// <summary>Only this node could resend these messages. A group's tasks do not count, because the group redelivers them.</summary>
    private void ReportUndelivered()
    {
        foreach (var node in router.Nodes)
        {
            // A node that responds still receives the messages in flight, so they do not count.
            var session = node.Session!;
            var items = node.IsSilent ? session.MissingFrom(receipt: null) : session.Unsent;
            var count = items.Select(item => SessionItem.Parser.ParseFrom(item).SaysCase)
                .Count(kind => kind is SessionItem.SaysOneofCase.Message or SessionItem.SaysOneofCase.Sent);
            if (count == 0)
                continue;

            var cause = node.IsSilent ? "does not respond" : "is too slow";
            context.ReportDropped(count, $"left {node.Name}", $"This node stops. Node {node.Name} {cause}, and may miss {count} messages.");
        }
    }

    private void CompleteLeaveGroupsRequests()
    {
        var isDone = !router.IsReady || (router.Groups.Count == 0 && !router.Members.OpenLeases.Any());
        foreach (var leaving in _leavingGroups.FindAll(each => isDone || context.IsDueElseSchedule(each.Deadline)))
        {
            _leavingGroups.Remove(leaving);
            leaving.OnLeft();
        }
    }
}
