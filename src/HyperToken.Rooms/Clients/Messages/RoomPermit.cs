namespace HyperToken.Rooms.Clients;

/// <summary>The application's decision on what a client may do in one room, in the lobby (outside rooms), or in a channel.</summary>
/// <param name="Room">The code of the room that the application was asked about, the channel's name, or null for the lobby.</param>
/// <param name="MayEnter">Whether the client may enter, and so receive all broadcasts and read the state.</param>
/// <param name="MayPublish">Whether it may broadcast.</param>
/// <param name="MayWrite">Whether it may change the state.</param>
internal sealed record RoomPermit(string? Room, bool MayEnter, bool MayPublish, bool MayWrite)
{
    /// <summary>For how long the state outlives the last member. Null leaves that to the client.</summary>
    public TimeSpan? StateRetention { get; init; }

    /// <summary>Why the client may not enter, if the relay has overruled the application.</summary>
    public string? Cause { get; init; }

    /// <summary>Whether the check for a channel has thrown or timed out, so that a later attempt may succeed.</summary>
    public bool HasCheckFailed { get; init; }
}

/// <summary>The result of checking a new token that a connected client has presented.</summary>
/// <param name="ExpiresAt">When the new token expires.</param>
/// <param name="Lobby">The permit for the lobby under the new token, or null if the application has no access check.</param>
/// <param name="Room">Likewise for the last room that the client was permitted to enter.</param>
internal sealed record TokenRenewal(Instant ExpiresAt, RoomPermit? Lobby, RoomPermit? Room)
{
    /// <summary>The type of the relay's request for a new token, and of the client's response.</summary>
    public const string Type = "relay:token";

    /// <summary>The permits for the client's channels under the new token, by their names.</summary>
    public IReadOnlyDictionary<string, RoomPermit>? Channels { get; init; }
}
