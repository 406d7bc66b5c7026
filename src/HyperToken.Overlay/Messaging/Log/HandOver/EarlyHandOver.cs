namespace HyperToken.Overlay.Log;

/// <summary>
/// Hands a log over while its node waits for its last handlers, because the node may be killed before it can leave. It repeats that,
/// since further messages arrive and the receivers may change.
/// </summary>
internal sealed class EarlyHandOver(LogContext context, Func<HandOverSender> newSender)
{
    private HandOverSender? _round;
    private Instant _nextRoundAt = Instant.Never;

    public void Begin() => _nextRoundAt = _nextRoundAt == Instant.Never ? context.Now : _nextRoundAt;

    public void End() => (_round, _nextRoundAt) = (null, Instant.Never);

    public void Advance()
    {
        // Each round has its own sender, so that a late response to one offer does not count for the next.
        if (_round is null && context.IsDueElseSchedule(_nextRoundAt))
            (_round = newSender()).Begin();

        _round?.Advance();
        if (_round is { HasEnded: true })
            (_round, _nextRoundAt) = (null, context.Now + LogRequests.Timeout);
    }
}
