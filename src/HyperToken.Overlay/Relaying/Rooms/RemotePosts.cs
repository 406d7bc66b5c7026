using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>
/// Passes the broadcasts of other relays' clients to their rooms. During start-up, it buffers the posts of legacy relays until the earlier
/// history has been copied.
/// </summary>
internal sealed class RemotePosts(RelaySettings settings, RoomList rooms, RelayCounters counters)
{
    private const int MaxDeferred = 100_000;

    private List<(Room Room, RoomPost Post)>? _deferred;
    private long _deferredBytes;

    public void Receive(RoomBroadcast broadcast, RemoteRelay relay, RemoteClient? sender, Instant now)
    {
        if (rooms.Find(broadcast.Room) is not { } room)
            return;

        var isFromMember = broadcast.Author.Length > 0;
        var bytes = broadcast.Message.Memory;
        var usesJsModule = isFromMember || sender?.ModuleVersion > 0;
        if (RemoteMessageReader.TryRead(broadcast.Client, bytes, relay.Id, settings.MaxUnpackedBytes, usesJsModule) is not { } read)
        {
            counters.Refused++;
            return;
        }

        var message = read.From(broadcast.Client);
        if (!isFromMember)
            counters.Direct += room.DeliverToAll(message, Urgency.Broadcast, directRecipients: read.DirectPeerIds);
        else if (broadcast is { Place: not null, Post: not null })
            Add(room, RoomPost.Of(broadcast, message, read.DirectPeerIds), mayDefer: relay.PlacesRooms == false, now);
        else
            room.Deliver(broadcast.Author, broadcast.User, message, read.DirectPeerIds);

        rooms.AdvanceRoom(room, now);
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

    private void Add(Room room, RoomPost post, bool mayDefer, Instant now)
    {
        if (mayDefer && _deferred is { Count: < MaxDeferred } && (_deferredBytes += post.MemoryBytes) <= settings.Rooms.MaxHistoryBytes)
            _deferred.Add((room, post));
        else
            room.History.Add(post, mayWait: true, now);
    }
}
