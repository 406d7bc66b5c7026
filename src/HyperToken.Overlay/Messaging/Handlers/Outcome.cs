namespace HyperToken.Overlay.Handlers;

/// <summary>A subscriber reports this to its subscription or group for each message that it was offered.</summary>
internal readonly record struct Outcome(OutcomeKind Kind)
{
    public const int MaxCauseLength = 200;

    /// <summary>The maximum delay before another attempt.</summary>
    public static readonly TimeSpan MaxRetryDelay = TimeSpan.FromDays(1);

    public static Outcome Confirmed => new(OutcomeKind.Confirmed);

    public static Outcome Returned => new(OutcomeKind.Returned);

    public static Outcome Abandoned => new(OutcomeKind.Abandoned);

    public static Outcome Unreadable => new(OutcomeKind.Unreadable);

    /// <summary>The reason for the operator, or empty. It is truncated, because cursors store it.</summary>
    public string Cause
    {
        get => field ?? "";
        init => field = value.Length <= MaxCauseLength
            ? value
            : value[..(MaxCauseLength - (char.IsLowSurrogate(value[MaxCauseLength]) ? 1 : 0))];
    }

    /// <summary>The time before the next attempt.</summary>
    public TimeSpan RetryDelay { get; init => field = value < MaxRetryDelay ? value : MaxRetryDelay; }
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
}
