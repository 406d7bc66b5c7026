namespace HyperToken.Overlay.Relaying;

/// <summary>
/// Limits for what a relay keeps of rooms (<c>hypertoken.relay.room</c>). Every relay keeps all rooms of the network, so give all
/// relays the same.
/// </summary>
public sealed record RoomSettings
{
    /// <summary>The maximum number of members of a room, at least 1. Further pages are refused.</summary>
    public int MaxMembers { get; init; } = 50_000;

    /// <summary>The maximum length of all <c>me</c> in a room, in bytes. A page that would exceed it is refused.</summary>
    public int MaxProfileBytes { get; init; } = 2 << 20;

    /// <summary>
    /// The maximum memory for the <c>me</c> and the state of all rooms, in bytes. State that outlives its room gets half of it.
    /// Beyond it, pages and writes are refused.
    /// </summary>
    public int MaxBytes { get; init; } = 256 << 20;

    /// <summary>How many bytes of a room's last broadcasts a relay keeps, for pages that come back.</summary>
    public int HistoryBytes { get; init; } = 2 << 20;

    /// <summary>The same for all rooms together. The oldest broadcasts go first.</summary>
    public int MaxHistoryBytes { get; init; } = 64 << 20;

    /// <summary>The longest time for which a page may have the state kept after the last member has left.</summary>
    public TimeSpan MaxKeepState { get; init; } = TimeSpan.FromDays(1);

    /// <summary>Lowers the large budgets that have no setting.</summary>
    internal MemoryShare Memory { get; init; }
}
