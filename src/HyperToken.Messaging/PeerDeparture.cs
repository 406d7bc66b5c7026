namespace HyperToken.Messaging;

/// <summary>
/// The last steps of a graceful shutdown, after the subscriptions and the topics have stopped. The peer waits until its own messages are
/// acknowledged and its log is handed over (copied to other nodes), or until a deadline. Otherwise a message that only this node has would
/// be lost.
/// </summary>
internal sealed class PeerDeparture
{
    /// <summary>
    /// The time that a hand-over gets even if the earlier steps have used up the shutdown's time limit, as they do when another node has
    /// just crashed.
    /// </summary>
    public static readonly TimeSpan MinHandOverTime = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan MinAcknowledgementTime = TimeSpan.FromMilliseconds(500);

    private Step _step;

    private enum Step
    {
        Running,
        Sending,
        HandingOver,
        AwaitingAcknowledgements,
    }

    /// <summary>The time at which the peer leaves in any case. The start of the hand-over may postpone it once.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>
    /// Returns how long to wait for the last acknowledgements. They get some time even if the topics have used up the limit, as they do
    /// when another node stops at the same moment.
    /// </summary>
    /// <param name="limit">The time for the whole departure.</param>
    /// <param name="used">The time that the topics have taken.</param>
    public static TimeSpan TimeLeft(TimeSpan limit, TimeSpan used) =>
        TimeSpan.FromTicks(Math.Max((limit - used).Ticks, Math.Min(limit.Ticks, MinAcknowledgementTime.Ticks)));

    public void Begin(Instant deadline)
    {
        _step = Step.Sending;
        NextDeadline = deadline;
    }

    /// <summary>Returns true once, when the peer has to call <see cref="PeerSide.HandOverLog"/>.</summary>
    /// <param name="hasLog">Whether the log runs.</param>
    /// <param name="isAllSent">Whether all messages of this peer have been passed to the links.</param>
    /// <param name="now">The current time.</param>
    public bool TryBeginHandOver(bool hasLog, bool isAllSent, Instant now)
    {
        if (_step != Step.Sending || (!isAllSent && now < NextDeadline))
            return false;

        _step = hasLog ? Step.HandingOver : Step.AwaitingAcknowledgements;
        NextDeadline = hasLog ? Instant.Max(NextDeadline, now + MinHandOverTime) : NextDeadline;
        return hasLog;
    }

    public void OnHandedOver() => _step = _step == Step.HandingOver ? Step.AwaitingAcknowledgements : _step;

    /// <summary>Returns true once, when the peer has to notify its neighbours and stop.</summary>
    public bool TryFinish(bool isAllAcknowledged, Instant now)
    {
        if (now < NextDeadline && !(_step == Step.AwaitingAcknowledgements && isAllAcknowledged))
            return false;

        _step = Step.Running;
        NextDeadline = Instant.Never;
        return true;
    }
}
