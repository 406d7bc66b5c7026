using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Peer.Channels;

/// <summary>The application's stay in a channel. It decides when a join and a leave have completed; neither waits for ever.</summary>
internal sealed class ChannelMembership
{
    /// <summary>A peer that is offline joins all the same. It keeps its messages, and catches up when it is back.</summary>
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(5);

    /// <summary>A peer that leaves waits for as long as others have confirmed some of its messages within this time.</summary>
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(10);

    private Stage _stage;
    private long _confirmedBytes;

    private enum Stage
    {
        Outside,
        Joining,
        Joined,
        Leaving,
    }

    public Instant NextDeadline { get; private set; } = Instant.Never;

    public bool IsMember => _stage is Stage.Joining or Stage.Joined;

    public bool HasEnded => _stage == Stage.Outside;

    /// <summary>Returns the number of own messages that no other peer is known to have.</summary>
    public static int UnconfirmedIn(BroadcastOutbox outbox) =>
        Math.Max(outbox.OwnUnacknowledged, outbox.Unconfirmed.Count) + outbox.Unconfirmed.GivenUp;

    public void Begin(Instant now) => Enter(Stage.Joining, now + JoinTimeout);

    public void End(Instant now) => Enter(Stage.Leaving, now + LeaveTimeout);

    /// <summary>Returns the signal for the application if a join or a leave completes now, and otherwise null.</summary>
    public ChannelSignal? TakeSignal(ChannelId channel, bool isSettled, BroadcastOutbox outbox, Instant now)
    {
        if (_stage == Stage.Joining && (isSettled || NextDeadline <= now))
        {
            Enter(Stage.Joined, Instant.Never);
            return new ChannelJoined(channel);
        }

        if (_stage != Stage.Leaving)
            return null;

        if (outbox.Unconfirmed.ConfirmedBytes > _confirmedBytes)
            NextDeadline = now + LeaveTimeout;

        _confirmedBytes = outbox.Unconfirmed.ConfirmedBytes;
        if (outbox.OwnUnacknowledged + outbox.Unconfirmed.Count > 0 && now < NextDeadline)
            return null;

        Enter(Stage.Outside, Instant.Never);
        return new ChannelLeft(channel, UnconfirmedIn(outbox));
    }

    private void Enter(Stage stage, Instant deadline)
    {
        _stage = stage;
        NextDeadline = deadline;
    }
}
