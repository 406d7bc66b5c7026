namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Ends the connections of clients that have lost their access, or whose relay stops. A connection closes at once. The relay removes its
/// client only after the current input, which may be in the middle of changing the client's room.
/// </summary>
internal sealed class Evictions
{
    private readonly List<RelayClient> _evicted = [];

    /// <summary>The time at which <see cref="TakeAll"/> has to be called next.</summary>
    public Instant NextDeadline => _evicted.Count > 0 ? Instant.Zero : Instant.Never;

    public void Add(RelayClient client, EvictionReason reason, Instant now)
    {
        // After the other reasons a page usually returns, and its room should not see it leave.
        if (reason is EvictionReason.UserRemoved or EvictionReason.RoomContested)
            client.Departure = Departure.Graceful;
        else if (reason == EvictionReason.Stopping && client.Departure == Departure.SessionExpired)
            client.Departure = Departure.ConnectionLost;

        (client.Port as IClientTraits)?.Evict(reason, now);
        _evicted.Add(client);
    }

    public RelayClient[] TakeAll()
    {
        var all = _evicted.ToArray();
        _evicted.Clear();
        return all;
    }
}

internal enum EvictionReason
{
    TokenExpired,

    /// <summary>The client's new token grants other rights. The client gets them when it reconnects.</summary>
    RightsChanged,

    UserRemoved,

    /// <summary>See <see cref="RoomName"/>.</summary>
    RoomContested,

    /// <summary>See <see cref="PageMover"/>.</summary>
    Stopping,
}
