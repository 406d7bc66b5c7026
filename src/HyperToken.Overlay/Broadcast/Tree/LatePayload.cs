using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>Tells a late payload from a lost one. Offers for a payload that is only late would add to the load that delays it.</summary>
internal static class LatePayload
{
    /// <summary>Returns when to look again for an overdue acknowledgement, or null if the payload counts as lost.</summary>
    public static Instant? Postpone(SubtreeTask task, ResponseTimeouts timeouts, Congestion congestion, Turn turn)
    {
        var receiver = task.Delegate!;
        var timeout = timeouts.Of(receiver, turn.Neighbours);
        var dueAt = congestion.Uplink.StartOfTimeout(receiver, task.Payload, task.SentAt) + timeout;
        if (congestion.Postpone(task.Payload, dueAt, turn.Now) is { } later)
            return later;

        // A busy processor fills no line. It shows in late responses, while the receiver keeps sending other frames.
        var isBusy = timeouts.AreResponsesLate && timeouts.FrameCountFrom(receiver) != task.FrameCountAtSend;
        return isBusy && task.CanExtendDeadline(turn.Now) ? task.ExtendDeadline(timeout, turn.Now) : null;
    }

    /// <summary>
    /// Returns when to look again at a subtree whose contacts have answered no offer, or null if it may be left to repair. The line may
    /// have turned out to be slow since the payload timed out, and the offers then wait behind it. That matters for a message which only
    /// this peer has, because a leaving peer waits for nothing that was given up.
    /// </summary>
    public static Instant? PostponeGivingUp(SubtreeTask task, Congestion congestion, Turn turn)
    {
        if (task is not { Message.IsOwnUnconfirmed: true, Payload.MayWait: true, Delegate: { } receiver })
            return null;
        if (!turn.Neighbours.HasLink(receiver.Id))
            return null;

        return congestion.Postpone(task.Payload, congestion.Uplink.StartOfTimeout(receiver, task.Payload, task.SentAt), turn.Now);
    }
}
