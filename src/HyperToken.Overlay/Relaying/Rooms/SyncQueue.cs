using Google.Protobuf;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>The pending work of <see cref="RoomSync"/>: relays whose state may differ from the local state, and their messages.</summary>
internal sealed class SyncQueue
{
    /// <summary>The relays to copy from. The value is true if that relay may also lack some of the local state.</summary>
    private readonly OrderedDictionary<RemoteRelay, bool> _pending = [];

    /// <summary>Synchronization messages, which are handled by the next <see cref="RoomSync.Advance"/>.</summary>
    public Queue<(RemoteRelay From, ByteString Message)> Inbox { get; } = [];

    /// <summary>The relay from which a snapshot is being fetched.</summary>
    public RemoteRelay? Source { get; set; }

    public bool IsIdle => Source is null && !_pending.Keys.Any(IsReady);

    public void Add(RemoteRelay from, ByteString message) => Inbox.Enqueue((from, message));

    /// <summary>Queues a relay to copy from. <paramref name="offers"/> invites it to copy the state that it lacks in return.</summary>
    public void Schedule(RemoteRelay relay, bool offers = true) => _pending[relay] = offers || _pending.GetValueOrDefault(relay);

    /// <summary>Tracks a relay's stream, and schedules a synchronization if the stream is new or has a gap.</summary>
    /// <param name="relay">The relay.</param>
    /// <param name="place">A position that the relay has announced.</param>
    /// <param name="isNext">True for the position of a new item, false for the end of the stream.</param>
    public void TrackPosition(RemoteRelay relay, Place place, bool isNext)
    {
        var known = relay.StreamPosition?.Stream == place.Stream ? relay.StreamPosition.Position : (ulong?)null;
        if (known is null || place.Position > known + (isNext ? 1UL : 0))
            Schedule(relay);
        if (known is null || place.Position > known)
            relay.StreamPosition = place;
    }

    public void Remove(RemoteRelay relay)
    {
        _pending.Remove(relay);
        Source = Source == relay ? null : Source;
    }

    /// <summary>Takes the next relay to ask, if there is one.</summary>
    public (RemoteRelay Relay, bool Offers)? TakeNext() =>
        _pending.Count > 0 && _pending.Keys.FirstOrDefault(IsReady) is { } relay && _pending.Remove(relay, out var offers)
            ? (relay, offers)
            : null;

    /// <summary>
    /// Whether a relay can be copied from. Its clients have to be known first, because the state of a room without members is dropped.
    /// </summary>
    private static bool IsReady(RemoteRelay relay) => relay is { IsUpToDate: true, StreamPosition: not null } or { PlacesRooms: true };
}
