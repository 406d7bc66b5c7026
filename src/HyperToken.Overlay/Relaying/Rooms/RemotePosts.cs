namespace HyperToken.Overlay.Relaying;

/// <summary>Gives rooms the posts of other relays. At a relay that has just started, they wait for a copy of the earlier ones.</summary>
internal sealed class RemotePosts(RoomSettings settings, RoomList rooms)
{
    private const int MaxDeferred = 100_000;

    private List<(Room Room, RoomPost Post)>? _deferred;
    private long _deferredBytes;

    /// <summary>Takes a post. The caller settles the room.</summary>
    public void Add(Room room, RoomPost post, Instant now)
    {
        if (_deferred is { Count: < MaxDeferred } && (_deferredBytes += post.Cost) <= settings.MaxHistoryBytes)
            _deferred.Add((room, post));
        else
            room.History.Add(post, mayWait: true, now);
    }

    /// <summary>Has posts wait until <see cref="Release"/>.</summary>
    public void Defer() => _deferred = [];

    public void Release(Instant now)
    {
        foreach (var (room, post) in (_deferred ?? []).Where(each => rooms.Find(each.Room.Code) == each.Room))
        {
            room.History.Add(post, mayWait: true, now);
            rooms.Settle(room, now);
        }

        _deferred = null;
    }
}
