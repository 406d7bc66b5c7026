namespace HyperToken.Overlay.Clients;

/// <summary>The application's decision on what a client may do in one room, or in the lobby (outside rooms).</summary>
/// <param name="Room">The code of the room that the application was asked about, or null for the lobby.</param>
/// <param name="MayEnter">Whether the client may enter, and so receive all broadcasts and read the state.</param>
/// <param name="MayPublish">Whether it may broadcast.</param>
/// <param name="MayWrite">Whether it may change the state.</param>
internal sealed record RoomPermit(string? Room, bool MayEnter, bool MayPublish, bool MayWrite)
{
    /// <summary>For how long the state outlives the last member. Null leaves that to the client.</summary>
    public TimeSpan? StateRetention { get; init; }
}
