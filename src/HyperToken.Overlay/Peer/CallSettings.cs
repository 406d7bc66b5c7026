namespace HyperToken.Overlay.Peer;

/// <summary>The bounds on the application's direct messages and lookups that wait their turn, as under <c>hypertoken.calls</c>.</summary>
internal sealed record CallSettings
{
    /// <summary>The number of calls of one kind that may wait.</summary>
    public int MaxWaiting { get; init; } = 65_536;

    /// <summary>The time for which a call may wait.</summary>
    public TimeSpan MaxWait { get; init; } = TimeSpan.FromSeconds(30);
}
