using HyperToken.Messaging.Payloads;

namespace HyperToken.Messaging.Status;

/// <summary>
/// The failed attempts at one message. A cursor stores them, so a restart neither forgets them nor shortens a retry delay.
/// </summary>
/// <param name="Id">See <see cref="ObjectStamp"/>.</param>
/// <param name="Attempts">The number of failed attempts.</param>
/// <param name="Cause">The reason for the last failure.</param>
/// <param name="At">The time of the last failure, or zero if it was recorded in advance.</param>
/// <param name="RetryDelay">The delay before the next attempt.</param>
/// <param name="IsParked">Whether the message is parked, so that no attempt follows.</param>
internal sealed record Failure(ulong Id, int Attempts, string Cause, Instant At, TimeSpan RetryDelay, bool IsParked)
{
    public const int MaxCauseLength = 200;

    public static readonly TimeSpan MaxRetryDelay = TimeSpan.FromDays(1);

    /// <summary>The number of the last attempts that have ended their process.</summary>
    public int Crashes { get; init; }

    /// <summary>Whether it counts towards an outage. The cursor does not store it.</summary>
    public bool IsError { get; init; }

    /// <summary>Whether an outage may have parked the message, so that its subscription retries it.</summary>
    public bool MayBeOutage { get; init; }

    /// <summary>Returns the remaining delay. It never exceeds the full delay, even if a clock was changed.</summary>
    public TimeSpan RemainingDelayAt(Instant now) =>
        TimeSpan.FromTicks(Math.Clamp((RetryDelay - (now - Instant.Min(At, now))).Ticks, 0, Failure.MaxRetryDelay.Ticks));
}
