using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// Makes a leaf ask its primary for missed messages that its regular digests would not reveal. Nobody sends digests to a leaf unasked,
/// and its own digests begin only with its first message.
/// </summary>
internal sealed class LeafChecks(RepairSettings settings, MessageMemory memory, DigestSender sender)
{
    /// <summary>The time that a message may take to reach the primary.</summary>
    private static readonly TimeSpan SpreadingTime = TimeSpan.FromMilliseconds(500);

    private Instant _attachmentCheckAt = Instant.Never;
    private Instant _silenceCheckAt = Instant.Never;

    public Instant NextDeadline => Instant.Min(_attachmentCheckAt, _silenceCheckAt);

    /// <summary>Half the window leaves time to fetch a message before it expires at the primary.</summary>
    private TimeSpan SilenceInterval => Durations.Longer(settings.Window / 2, settings.DigestAge + SpreadingTime);

    public void OnSignal(PeerSignal signal, Turn turn)
    {
        if (!turn.Neighbours.IsLeaf)
            return;

        // The check waits until digests list the messages of this moment.
        if (signal is JoinCompleted || (signal is ContactReturned && memory.Count == 0))
            _attachmentCheckAt = turn.Now + settings.DigestAge + SpreadingTime;
        if (signal is RolePublished && _silenceCheckAt == Instant.Never)
            _silenceCheckAt = turn.Now + SilenceInterval;
    }

    public void Advance(Turn turn)
    {
        if (_attachmentCheckAt <= turn.Now)
            CheckAttachment(turn);
        if (_silenceCheckAt <= turn.Now)
            CheckSilence(turn);
    }

    /// <summary>Asks for the primary's whole list, because the primary does not compare the first moments after a leaf's start.</summary>
    private void CheckAttachment(Turn turn)
    {
        _attachmentCheckAt = Instant.Never;
        if (turn.Neighbours.Role?.Primary is { } primary && !sender.TrySendExtraFull(primary, wantsReply: true, turn))
            _attachmentCheckAt = turn.Now + settings.ReturnInterval;
    }

    /// <summary>Having no message does not prove that none was published. The primary answers only if one was.</summary>
    private void CheckSilence(Turn turn)
    {
        _silenceCheckAt = turn.Neighbours.IsLeaf ? turn.Now + SilenceInterval : Instant.Never;
        if (memory.Count == 0 && turn.Neighbours.Role?.Primary is { } primary)
            sender.SendEmptyWindow(primary, turn);
    }
}
