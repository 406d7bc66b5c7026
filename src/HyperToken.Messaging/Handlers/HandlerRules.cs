namespace HyperToken.Messaging.Handlers;

/// <summary>The concurrency, retry and time-out rules of one subscriber.</summary>
internal sealed record HandlerRules
{
    public const int MaxHungHandlers = 32;

    /// <summary>The maximum number of messages that the subscriber handles concurrently.</summary>
    public int MaxConcurrency { get; init; } = 1;

    /// <summary>
    /// The maximum number of delivered but unconfirmed messages. A subscriber may take the next message before it confirms the last.
    /// </summary>
    public int MaxUnconfirmed { get; init; } = 1;

    /// <summary>
    /// Whether the subscriber rejects a group's messages unless their dispatcher keeps messages with the same ordering key in order.
    /// </summary>
    public bool NeedsOrder { get; init; }

    /// <summary>
    /// The number of hung handlers that give their slots to other messages. An actor or a loop cannot take a message while it hangs.
    /// </summary>
    public int MaxHung { get; init; }

    /// <summary>Whether its failures count towards an outage. Without a log behind it, slowing down would overflow its buffer.</summary>
    public bool DetectsOutages { get; init; } = true;

    /// <summary>The number of failed attempts after which a message is parked.</summary>
    public int MaxAttempts { get; init; } = int.MaxValue;

    /// <summary>The delay after the first failure. It doubles with each further failure.</summary>
    public TimeSpan Backoff { get; init; } = TimeSpan.FromSeconds(1);

    public TimeSpan MaxBackoff { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The time after which an attempt fails, or null for no time-out.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Returns the outcome of a failed attempt, whose number counts from 1.</summary>
    public Outcome FailureOf(int attempt, string cause) => new(attempt >= MaxAttempts ? OutcomeKind.Parked : OutcomeKind.Failed)
    {
        Cause = cause,
        RetryDelay = BackoffAfter(attempt),
        IsError = DetectsOutages,
        HasAttemptLimit = MaxAttempts != int.MaxValue,
    };

    public TimeSpan BackoffAfter(int failures) =>
        TimeSpan.FromTicks(
            (long)Math.Min(Backoff.Ticks * Math.Pow(2, Math.Min(failures - 1, 60)), Math.Max(Backoff.Ticks, MaxBackoff.Ticks)));
}
