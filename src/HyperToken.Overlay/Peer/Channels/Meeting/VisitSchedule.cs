using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer.Channels.Meeting;

/// <summary>
/// Decides when a participant visits the keepers: at once when it begins, soon after any trouble, and then ever more rarely. A visit
/// is repeated until a keeper has replied.
/// </summary>
internal sealed class VisitSchedule(ChannelContext context, Instant began)
{
    private const int PauseGrowth = 4;

    /// <summary>Further tries count as renewals, which take more different paths.</summary>
    private const int JoinTries = 4;

    /// <summary>After a third of the network has crashed, one visit in three gets through.</summary>
    private const int QuickRetries = 24;

    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan RenewalInterval = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan SlowRetryInterval = TimeSpan.FromSeconds(30);

    private TimeSpan _pause = FirstPause;
    private bool _isReserved;
    private int _unanswered;
    private int _repliesDue;
    private int _nextPath = context.Random.Next(Rendezvous.NearestHops);

    public Instant NextDeadline { get; private set; } = began;

    /// <summary>When the first keeper replied, or <see cref="Instant.Never"/>.</summary>
    public Instant FirstReplyAt { get; private set; } = Instant.Never;

    /// <summary>Whether all keepers have replied to the join.</summary>
    public bool HaveAllReplied => FirstReplyAt != Instant.Never && _repliesDue <= 0;

    /// <summary>
    /// Returns the paths of the next visit. A hostile peer on one may hide the others, so the visits take them in turn. A participant that
    /// has found nobody takes all at once, until its visits have become rare.
    /// </summary>
    public VisitPaths NextPaths(bool isAlone)
    {
        var takesAll = isAlone && FirstReplyAt != Instant.Never && _pause < RenewalInterval;
        return new VisitPaths(_nextPath++, takesAll ? Rendezvous.HopChoices : 1);
    }

    /// <summary>Returns the purpose of the visit that has to begin now, or null.</summary>
    public VisitPurpose? TakeDue(Instant now)
    {
        if (NextDeadline <= now && !_isReserved)
        {
            NextDeadline = context.ReserveRequest(now);
            _isReserved = true;
        }

        if (NextDeadline > now)
            return null;

        _isReserved = false;
        NextDeadline = now + (++_unanswered <= QuickRetries ? ReplyTimeout : SlowRetryInterval);
        return FirstReplyAt == Instant.Never && _unanswered <= JoinTries ? VisitPurpose.Join : VisitPurpose.Renewal;
    }

    public void OnReply(int furtherReplies, Instant now)
    {
        FirstReplyAt = Instant.Min(FirstReplyAt, now);

        // The keepers' replies take different paths, so the one that announces the others may come last.
        _repliesDue += Math.Min(furtherReplies, Rendezvous.Keepers) - (_unanswered > 0 ? 0 : 1);
        if (_unanswered == 0)
            return;

        _unanswered = 0;
        _isReserved = false;
        NextDeadline = now + _pause - (context.Random.Next(256) * (_pause / 2048));
        _pause = Durations.Shorter(PauseGrowth * _pause, RenewalInterval);
    }

    public void End(Instant now)
    {
        if (_isReserved)
            context.CancelRequest(now);
    }

    /// <summary>Asks for one visit now.</summary>
    public void VisitOnce(Instant now)
    {
        if (!_isReserved && _unanswered is 0 or > QuickRetries)
            NextDeadline = now;
    }

    /// <summary>Returns to frequent visits, because the channel may have fallen apart.</summary>
    public void OnTrouble(Instant now)
    {
        _pause = FirstPause;
        _unanswered = Math.Min(_unanswered, 1);
        NextDeadline = _isReserved ? NextDeadline : Instant.Min(NextDeadline, now + ReplyTimeout);
    }
}
