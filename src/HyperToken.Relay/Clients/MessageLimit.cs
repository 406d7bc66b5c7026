namespace HyperToken.Relay.Clients;

/// <summary>Limits how many messages a client may send within any window of time.</summary>
public sealed record MessageLimit
{
    /// <summary>How many messages may come within one window, 1 or more.</summary>
    public int MaxMessages { get; init; } = 100;

    /// <summary>The length of the window.</summary>
    public TimeSpan Window { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Whether the relay drops and counts further messages. If not, the first of them closes the client's connection with 1008.
    /// </summary>
    public bool IsDropping { get; init; }
}
