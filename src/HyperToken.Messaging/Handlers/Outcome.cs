using HyperToken.Messaging.Status;

namespace HyperToken.Messaging.Handlers;

/// <summary>A subscriber reports this to its subscription or group for each message that it was offered.</summary>
internal readonly record struct Outcome(OutcomeKind Kind)
{
    public static Outcome Confirmed => new(OutcomeKind.Confirmed);

    public static Outcome Returned => new(OutcomeKind.Returned);

    public static Outcome Abandoned => new(OutcomeKind.Abandoned);

    public static Outcome Unreadable => new(OutcomeKind.Unreadable);

    public static Outcome Deferred => new(OutcomeKind.Deferred);

    public static Outcome NeedsMessage => new(OutcomeKind.NeedsMessage);

    /// <summary>The reason for the operator, or empty. It is truncated, because cursors store it.</summary>
    public string Cause
    {
        get => field ?? "";
        init => field = value.Length <= Failure.MaxCauseLength
            ? value
            : value[..(Failure.MaxCauseLength - (char.IsLowSurrogate(value[Failure.MaxCauseLength]) ? 1 : 0))];
    }

    /// <summary>The time before the next attempt.</summary>
    public TimeSpan RetryDelay { get; init => field = value < Failure.MaxRetryDelay ? value : Failure.MaxRetryDelay; }

    /// <summary>
    /// Whether the failure counts towards an outage: the handler has thrown or timed out, as opposed to asking for a retry or parking the
    /// message. Never true without <see cref="HandlerRules.DetectsOutages"/>.
    /// </summary>
    public bool IsError { get; init; }

    /// <summary>Whether the message will be parked if it keeps failing.</summary>
    public bool HasAttemptLimit { get; init; }

    /// <summary>Whether the attempt failed while the <see cref="CircuitBreaker"/> was open.</summary>
    public bool IsSlowedDown { get; init; }

    /// <summary>Whether the queue begins no further job until it gets <see cref="Log.IConsumer.OnRetriesOffered"/>.</summary>
    public bool AwaitsRetries { get; init; }

    /// <summary>Whether the process ended during a <see cref="SingleRun"/>.</summary>
    public bool IsCrash { get; private init; }

    /// <summary>For a message that a dispatcher hands back, whether its successor must still suspect it of a crash.</summary>
    public bool WasInFlightAtCrash { get; init; }

    /// <summary>For <see cref="OutcomeKind.SingleRunBegins"/>, whether a crash parks the message.</summary>
    public bool IsLastAttempt { get; init; }

    /// <summary>For <see cref="OutcomeKind.Unwanted"/>, a hash of the types that the subscriber wants.</summary>
    public ulong TypesId { get; init; }

    /// <summary>Whether this is only news of an attempt, whose outcome is still to come.</summary>
    public bool IsInterim => Kind is OutcomeKind.Hangs or OutcomeKind.SingleRunBegins or OutcomeKind.SingleRunEnded;

    /// <summary>
    /// A crash costs a restart, so the delay grows faster than a handler's own back-off. The first has none: it may be a mere kill, and
    /// later messages would overtake this one.
    /// </summary>
    public static Outcome OfCrash(bool isLastAttempt, int earlierCrashes) => new(isLastAttempt ? OutcomeKind.Parked : OutcomeKind.Failed)
    {
        Cause = "The process ended while its handler had only this message.",
        RetryDelay = TimeSpan.FromSeconds(earlierCrashes == 0 ? 0 : Math.Min(2 * Math.Pow(4, earlierCrashes), 3600)),
        IsCrash = true,
    };
}

internal enum OutcomeKind
{
    Confirmed,

    /// <summary>The message is handed back, and the subscriber has never seen it.</summary>
    Returned,

    /// <summary>The message is handed back, and the subscriber may have handled it.</summary>
    Abandoned,

    /// <summary>An attempt has failed, and another one follows after the retry delay. A late confirmation still counts.</summary>
    Failed,

    /// <summary>An attempt has failed, and no other follows until an operator asks for one.</summary>
    Parked,

    Unreadable,

    /// <summary>The subscriber has no handler for the message's type. Another member may have one, or a durable topic keeps it.</summary>
    Unwanted,

    /// <summary>The message waited behind another with its key, and is handed back because the subscription has recalled it.</summary>
    Deferred,

    /// <summary>The handler ignores its cancellation, and keeps the message's key blocked.</summary>
    Hangs,

    /// <summary>The subscriber is idle, and begins a <see cref="SingleRun"/> once that is recorded.</summary>
    SingleRunBegins,

    /// <summary>The subscriber has moved on without an outcome, so a crash is no longer this message's fault.</summary>
    SingleRunEnded,

    /// <summary>The next attempt at an unloaded job is due, and waits for <see cref="Log.IConsumer.OnLoaded"/>.</summary>
    NeedsMessage,
}
