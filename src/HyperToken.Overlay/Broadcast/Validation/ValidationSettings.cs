namespace HyperToken.Overlay.Broadcast.Validation;

/// <summary>The limits of validation, as under <c>hypertoken.broadcast.validation</c>.</summary>
internal sealed record ValidationSettings
{
    /// <summary>How long a peer waits for a verdict before it declines the message.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The maximum number of messages that wait for a verdict.</summary>
    public int MaxWaiting { get; init; } = 65_536;

    /// <summary>The number of rejected messages in a minute that an author is forgiven, or 0 to mute nobody.</summary>
    public int MuteAfter { get; init; } = 20;

    public TimeSpan MuteFor { get; init; } = TimeSpan.FromMinutes(5);
}
