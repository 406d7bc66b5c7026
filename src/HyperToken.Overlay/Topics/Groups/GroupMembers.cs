using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Topics;

/// <summary>Hands dispatchers' messages to the members of groups on this node, and reports what has become of each.</summary>
internal sealed class GroupMembers(TopicContext context, IRouterOutput output, SessionTable sessions, Registry registry)
{
    private readonly Queue<OpenTask> _open = [];

    /// <summary>The messages that members have and have not confirmed. After their time, the dispatcher has given them to others.</summary>
    public IEnumerable<OpenTask> Open => _open.Where(IsOpen);

    /// <param name="dispatcher">The node that has sent it.</param>
    /// <param name="task">The task.</param>
    /// <param name="message">Its message, or null if that is malformed. Then it counts as confirmed, or it would hold up the group for ever.</param>
    public void OnTask(TopicNode dispatcher, GroupTask task, TopicMessage? message)
    {
        while (_open.TryPeek(out var oldest) && !IsOpen(oldest))
            _open.Dequeue();

        var open = new OpenTask(dispatcher, task.Number, Registration.Of(task.To), context.Now) { MayBeRepeated = task.MayBeRepeated };
        if (message is null || registry.Find(context.Self, open.Member) is null)
        {
            Report(open, new GroupTaskResult { IsConfirmed = message is null });
            return;
        }

        _open.Enqueue(open);
        output.Deliver(message, open);
    }

    public void Confirm(OpenTask task) => Report(task, new GroupTaskResult { IsConfirmed = true });

    /// <summary>Gives back the messages of a member whose actor has stopped.</summary>
    public void OnStopped(Registration member)
    {
        foreach (var task in Open.Where(each => each.Member == member))
            Report(task, new GroupTaskResult { WasDelivered = true });
    }

    private bool IsOpen(OpenTask task) => !task.IsReported && context.Now - task.At < context.Log.ConfirmTimeout;

    private void Report(OpenTask task, GroupTaskResult result)
    {
        result.Number = task.Number;
        if (!task.IsReported && !task.Dispatcher.IsGone)
            sessions.Send(task.Dispatcher, new SessionItem { Result = result });

        task.IsReported = true;
    }
}

/// <summary>A message that a member of a group on this node has to confirm.</summary>
internal sealed record OpenTask(TopicNode Dispatcher, ulong Number, Registration Member, Instant At)
{
    public bool MayBeRepeated { get; init; }

    public bool IsReported { get; set; }
}
