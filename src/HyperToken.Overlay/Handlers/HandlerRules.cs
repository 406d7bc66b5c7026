namespace HyperToken.Overlay.Handlers;

/// <summary>How one subscriber takes its messages, and what follows when it fails.</summary>
internal sealed record HandlerRules
{
    /// <summary>The most messages that it works on at once.</summary>
    public int MaxRunning { get; init; } = 1;

    /// <summary>The most messages that it has got and not confirmed. An actor or a loop may go on to the next before it confirms.</summary>
    public int MaxUnconfirmed { get; init; } = 1;

    /// <summary>Whether it refuses a group's messages unless their dispatcher keeps the order of their keys.</summary>
    public bool NeedsOrder { get; init; }

    /// <summary>A message is parked when it has failed so often.</summary>
    public int MaxAttempts { get; init; } = int.MaxValue;

    /// <summary>The pause after the first failure. It doubles with each further one.</summary>
    public TimeSpan Backoff { get; init; } = TimeSpan.FromSeconds(1);

    public TimeSpan MaxBackoff { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The time after which an attempt has failed, or null if it may take for ever.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>An actor may collect messages before it confirms them, and loses them without a word if it crashes.</summary>
    public static HandlerRules OfActor(Log.LogSettings settings) =>
        new() { MaxUnconfirmed = settings.SubscriberWindow, Timeout = settings.ConfirmTimeout };

    public TimeSpan BackoffAfter(int failures) =>
        TimeSpan.FromTicks(
            (long)Math.Min(Backoff.Ticks * Math.Pow(2, Math.Min(failures - 1, 60)), Math.Max(Backoff.Ticks, MaxBackoff.Ticks)));
}
