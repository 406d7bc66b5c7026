using HyperToken.Messaging.Log;

namespace HyperToken.Messaging.Topics;

/// <summary>The requests of the application that wait for other nodes, or for the members of a group.</summary>
internal sealed class OpenRequests(TopicContext context, TopicRouter router)
{
    private readonly List<Request> _open = [];

    /// <summary>Waits until this node and the responsive nodes know each other's registrations.</summary>
    public void AfterSync(Action then)
    {
        var sync = router.BeginSync();
        When(() => router.IsSynced(sync), then);
    }

    /// <summary>Waits until the router has found the other nodes, and then for a sync.</summary>
    public void AfterNodesKnown(Action then) => When(() => router.CanRoute, () => AfterSync(then));

    /// <summary>Waits until a group has begun, and then for a sync.</summary>
    public void AfterGroupBegun(SubscriptionKey group, Action then) =>
        When(() => router.IsReady && router.Groups.Find(group.Topic, group.Name)?.IsStartPending != true, () => AfterSync(then));

    /// <summary>
    /// Waits until a member has settled its messages. If it was the group's last one, then waits until this node has stopped dispatching,
    /// so that the group can be deleted. Both waits together have the time of a drain.
    /// </summary>
    public void AfterDrain(Registration member, Action onSettled, Action? onLeft)
    {
        var deadline = context.Now + context.LogSettings.DrainTimeout;
        When(() => !router.Members.OpenLeases.Any(lease => lease.Member == member) || context.IsDueElseSchedule(deadline), () =>
        {
            onSettled();
            if (onLeft is not null)
                When(() => router.Groups.Find(member.Name, member.Label)?.IsEnding != true || context.IsDueElseSchedule(deadline), onLeft);
        });
    }

    public void Advance()
    {
        if (_open.Count == 0)
            return;

        var due = _open.FindAll(each => each.IsDue());
        if (due.Count == 0)
            return;

        _open.RemoveAll(due.ToHashSet().Contains);
        foreach (var request in due)
            request.Then();
    }

    private void When(Func<bool> isDue, Action then)
    {
        if (isDue())
            then();
        else
            _open.Add(new Request(isDue, then));
    }

    private sealed class Request(Func<bool> isDue, Action then)
    {
        public Func<bool> IsDue => isDue;

        public Action Then => then;
    }
}
