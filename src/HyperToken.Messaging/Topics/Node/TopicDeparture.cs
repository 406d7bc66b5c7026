using HyperToken.Messaging.Wiring;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// Runs the graceful shutdown of a node's topics. First the node's groups move to other nodes. Then the node sends its pending objects,
/// syncs its subscriptions with the other nodes (see <see cref="RegistryExchange"/>), waits for acknowledgements, and closes its sessions.
/// At the deadline it skips any remaining wait.
/// </summary>
internal sealed class TopicDeparture(TopicContext context, TopicRouter router)
{
    private readonly List<(HostHandle Caller, Instant Deadline)> _leavingGroups = [];
    private readonly List<HostHandle> _leaveTopicsCallers = [];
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
    public void Begin(LeaveGroups request) => _leavingGroups.Add((request.Caller, context.Now + context.LogSettings.StopTimeout));

    public void Begin(LeaveTopics request)
    {
        _leaveTopicsCallers.Add(request.Caller);
        (_phase, _deadline) = (_phase == Phase.Staying ? Phase.SendingObjects : _phase, Instant.Min(_deadline, request.Deadline));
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
            (_phase, _sync) = (Phase.Syncing, router.BeginSync());

        if (_phase == Phase.Syncing && (router.IsSynced(_sync) || isOverdue))
        {
            router.RequestAcknowledgements();
            _phase = Phase.AwaitingAcknowledgements;
        }

        if (_phase == Phase.AwaitingAcknowledgements && (router.IsAllAcknowledged || isOverdue))
        {
            router.Leave();
            _phase = Phase.Left;
        }

        if (!HasLeft)
            return;

        _leaveTopicsCallers.ForEach(caller => context.Answer(caller));
        _leaveTopicsCallers.Clear();
    }

    private void CompleteLeaveGroupsRequests()
    {
        var isDone = !router.IsReady || (router.Groups.Count == 0 && !router.Members.OpenTasks.Any());
        foreach (var leaving in _leavingGroups.FindAll(each => isDone || context.IsDueElseSchedule(each.Deadline)))
        {
            _leavingGroups.Remove(leaving);
            context.Answer(leaving.Caller);
        }
    }
}
