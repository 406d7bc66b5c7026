using Google.Protobuf;

namespace HyperToken.Rooms.Relaying;

/// <summary>The pending work of <see cref="RoomSync"/>: relays whose lists may differ from this relay's, and their messages.</summary>
internal sealed class SyncQueue
{
    /// <summary>The relays to copy from, in order.</summary>
    private readonly List<RemoteRelay> _pending = [];

    /// <summary>Synchronization messages, which are handled by the next <see cref="RoomSync.Advance"/>.</summary>
    public Queue<(RemoteRelay From, ByteString Message)> Inbox { get; } = [];

    /// <summary>The relay from which a snapshot is being fetched.</summary>
    public RemoteRelay? Source { get; set; }

    public bool IsIdle => Source is null && _pending.Count == 0;

    public void Add(RemoteRelay from, ByteString message) => Inbox.Enqueue((from, message));

    /// <summary>Queues a relay to copy from.</summary>
    public void Schedule(RemoteRelay relay)
    {
        if (!_pending.Contains(relay))
            _pending.Add(relay);
    }

    public void Remove(RemoteRelay relay)
    {
        _pending.Remove(relay);
        Source = Source == relay ? null : Source;
    }

    /// <summary>Takes the next relay to ask, if there is one.</summary>
    public RemoteRelay? TakeNext()
    {
        if (_pending is not [var next, ..])
            return null;

        _pending.RemoveAt(0);
        return next;
    }
}
