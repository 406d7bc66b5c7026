using HyperToken.Overlay.Broadcast;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// The last wait of a <see cref="GracefulStop"/>, after the protocols have finished. The peer waits until its own messages are
/// acknowledged and the protocols have handed over (copied to other peers) what they keep of them, or until a deadline. It stays beyond
/// that while its messages make progress. Otherwise a message that only this peer has would be lost.
/// </summary>
internal sealed class StopWait
{
    /// <summary>
    /// The time that a hand-over gets even if the earlier steps have used up the shutdown's time limit, as they do when another node has
    /// just crashed.
    /// </summary>
    public static readonly TimeSpan MinHandOverTime = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan MinAcknowledgementTime = TimeSpan.FromMilliseconds(500);

    private Step _step;
    private SendWait? _sending;
    private Instant _pollAt = Instant.Never;

    private enum Step
    {
        Running,
        Sending,
        HandingOver,
        AwaitingAcknowledgements,
    }

    /// <summary>The time at which the peer stops unless its messages make progress. The hand-over may postpone it once.</summary>
    public Instant Deadline { get; private set; } = Instant.Never;

    /// <summary>The time at which <see cref="TryFinish"/> has to be called next.</summary>
    public Instant NextDeadline => _pollAt == Instant.Never ? Deadline : _pollAt;

    /// <summary>How far the peer's own messages were at the latest <see cref="TryFinish"/>.</summary>
    public SendOutlook Outlook { get; private set; }

    /// <summary>
    /// Returns how long to wait for the last acknowledgements. They get some time even if the protocols have used up the limit, as they
    /// do when another peer stops at the same moment.
    /// </summary>
    /// <param name="limit">The time for the whole stop.</param>
    /// <param name="used">The time that the protocols have taken.</param>
    public static TimeSpan TimeLeft(TimeSpan limit, TimeSpan used) =>
        TimeSpan.FromTicks(Math.Max((limit - used).Ticks, Math.Min(limit.Ticks, MinAcknowledgementTime.Ticks)));

    /// <param name="wait">The wait for the acknowledgements.</param>
    /// <param name="sendLimit">The longest wait, while the messages make progress.</param>
    /// <param name="progress">How far the messages are.</param>
    /// <param name="now">The current time.</param>
    public void Begin(TimeSpan wait, TimeSpan sendLimit, SendProgress progress, Instant now)
    {
        _step = Step.Sending;
        _sending = new SendWait(progress, now, minPatience: wait, sendLimit);
        Deadline = now + wait;
    }

    /// <summary>Returns true once, when the protocols have to begin their hand-over.</summary>
    /// <param name="hasHandOver">Whether a protocol has anything to hand over.</param>
    /// <param name="isAllSent">Whether all messages of this peer have been passed to the links.</param>
    /// <param name="now">The current time.</param>
    public bool TryBeginHandOver(bool hasHandOver, bool isAllSent, Instant now)
    {
        if (_step != Step.Sending || (!isAllSent && now < Deadline))
            return false;

        _step = hasHandOver ? Step.HandingOver : Step.AwaitingAcknowledgements;
        Deadline = hasHandOver ? Instant.Max(Deadline, now + MinHandOverTime) : Deadline;
        return hasHandOver;
    }

    public void OnHandedOver() => _step = _step == Step.HandingOver ? Step.AwaitingAcknowledgements : _step;

    /// <summary>Returns true once, when the peer has to notify its neighbours and stop.</summary>
    public bool TryFinish(bool isAllAcknowledged, SendProgress progress, Instant now)
    {
        Outlook = _sending!.Update(progress, now);
        if (Outlook == SendOutlook.Progressing)
        {
            if (_pollAt == Instant.Never || _pollAt <= now)
                _pollAt = now + SendWait.PollInterval;

            return false;
        }

        _pollAt = Instant.Never;
        if (now < Deadline && !(_step == Step.AwaitingAcknowledgements && isAllAcknowledged))
            return false;

        _step = Step.Running;
        Deadline = Instant.Never;
        return true;
    }
}
