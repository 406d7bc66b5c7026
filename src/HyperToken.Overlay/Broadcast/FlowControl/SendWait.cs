using static HyperToken.Overlay.Durations;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// Decides how long a peer that is about to stop waits for its own messages: while they make progress, and up to a limit.
/// </summary>
/// <param name="start">The state at the start.</param>
/// <param name="began">The time of the start.</param>
/// <param name="minPatience">The wait without progress, if the line needs no time for what is pending.</param>
/// <param name="limit">The longest wait.</param>
internal sealed class SendWait(SendProgress start, Instant began, TimeSpan minPatience, TimeSpan limit)
{
    /// <summary>Links do not wake the peer when they make progress.</summary>
    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly Instant _endsAt = began + limit;
    private Instant _progressAt = began;
    private long _confirmedBytes = start.ConfirmedBytes;

    /// <summary>The bytes that were pending at the start, less those that were confirmed since.</summary>
    public long BytesLeft { get; private set; } = start.PendingBytes;

    /// <summary>Returns whether more than a burst of the bytes that were pending at the start is left, and makes progress.</summary>
    public bool HasBacklog(SendProgress progress, Instant now) =>
        Update(progress, now) == SendOutlook.Progressing && BytesLeft > UplinkBacklog.BurstBytes;

    public SendOutlook Update(SendProgress progress, Instant now)
    {
        // The total falls when a link closes.
        if (progress.ConfirmedBytes > _confirmedBytes)
        {
            BytesLeft -= progress.ConfirmedBytes - _confirmedBytes;
            _progressAt = now;
        }

        _confirmedBytes = progress.ConfirmedBytes;
        return progress.PendingBytes == 0 ? SendOutlook.Sent
            : now - _progressAt >= Longer(minPatience, progress.Patience) ? SendOutlook.Stalled
            : now >= _endsAt ? SendOutlook.OutOfTime
            : SendOutlook.Progressing;
    }
}

/// <summary>How far the sending of a peer's own messages has come.</summary>
/// <param name="PendingBytes">The bytes that others have yet to confirm.</param>
/// <param name="ConfirmedBytes">The bytes that they have confirmed so far.</param>
/// <param name="Patience">How long the next confirmation may take on a slow line that works.</param>
internal readonly record struct SendProgress(long PendingBytes, long ConfirmedBytes, TimeSpan Patience);

internal enum SendOutlook
{
    Progressing,
    Sent,
    Stalled,
    OutOfTime,
}
