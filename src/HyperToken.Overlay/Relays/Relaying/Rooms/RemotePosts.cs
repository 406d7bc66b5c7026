namespace HyperToken.Overlay.Relaying;

/// <summary>
/// Adds each <see cref="RoomPost"/> from another relay to its room. During start-up, it buffers the posts until the earlier history has
/// been copied.
/// </summary>
internal sealed class RemotePosts(RoomSettings settings, RoomList rooms)
{
    private const int MaxDeferred = 100_000;

    private List<(Room Room, RoomPost Post)>? _deferred;
    private long _deferredBytes;

    /// <summary>Adds a post. Call <see cref="RoomList.AdvanceRoom"/> afterwards.</summary>
    public void Add(Room room, RoomPost post, Instant now)
    {
        if (_deferred is { Count: < MaxDeferred } && (_deferredBytes += post.MemoryBytes) <= settings.MaxHistoryBytes)
            _deferred.Add((room, post));
        else
            room.History.Add(post, mayWait: true, now);
    }

    /// <summary>Buffers posts until <see cref="Release"/> is called.</summary>
    public void Defer() => _deferred = [];

    /// <summary>Stops buffering, and adds the buffered posts, except those whose room has been removed in the meantime.</summary>
    public void Release(Instant now)
    {
        foreach (var (room, post) in (_deferred ?? []).Where(each => rooms.Find(each.Room.Code) == each.Room))
        {
            room.History.Add(post, mayWait: true, now);
            rooms.AdvanceRoom(room, now);
        }

        _deferred = null;
    }
}
