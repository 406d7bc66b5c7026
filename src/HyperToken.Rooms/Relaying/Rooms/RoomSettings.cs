namespace HyperToken.Overlay.Relaying;

/// <summary>
/// Limits for the members, state and history of rooms (<c>hypertoken.relay.room</c>). Several relays hold each room, so give
/// all relays the same limits.
/// </summary>
public sealed record RoomSettings
{
    /// <summary>The maximum number of members of a room, at least 1. Further web pages are refused.</summary>
    public int MaxMembers { get; init; } = 50_000;

    /// <summary>
    /// The maximum total length of the profiles (<c>me</c>) in a room, counting each character as a byte. A page that would exceed it is
    /// refused.
    /// </summary>
    public int MaxProfileBytes { get; init; } = 2 << 20;

    /// <summary>
    /// The maximum memory for the profiles and state of all rooms, in bytes. State that outlives its room's last member may use half of it.
    /// Beyond the limit, pages and writes are refused. If several relays fill it concurrently, each may hold twice as much.
    /// </summary>
    public int MaxBytes { get; init; } = 256 << 20;

    /// <summary>
    /// How many bytes of a room's recent broadcasts a relay retains for pages that reconnect. Each counts as its length plus 512 bytes.
    /// </summary>
    public int HistoryBytes { get; init; } = 2 << 20;

    /// <summary>The limit for the histories of all rooms together, in bytes. The oldest broadcasts are evicted first.</summary>
    public int MaxHistoryBytes { get; init; } = 64 << 20;

    /// <summary>The longest retention that a page may request for the state after the last member has left.</summary>
    public TimeSpan MaxKeepState { get; init; } = TimeSpan.FromDays(1);

    /// <summary>
    /// Whether it is accepted that a restart loses retained state where no relay has a folder. If not, a member that asks to retain state
    /// there gets an error, and a page's <c>saved()</c> rejects.
    /// </summary>
    public bool InMemory { get; init; }

    /// <summary>The limit for the states that are only in the relay's folder.</summary>
    internal long MaxFolderBytes { get; init; } = 4L << 30;

    /// <summary>Scales down the fixed memory limits, which have no setting, in a process with little memory.</summary>
    internal MemoryShare Memory { get; init; }
}
