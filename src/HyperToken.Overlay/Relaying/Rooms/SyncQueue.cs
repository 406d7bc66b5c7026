using Google.Protobuf;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>The pending work of <see cref="RoomSync"/>: relays whose state may differ from the local state, and their messages.</summary>
internal sealed class SyncQueue
{
    /// <summary>The relays to copy from. The value is true if that relay may also lack some of the local state.</summary>
    private readonly OrderedDictionary<RemoteRelay, bool> _wanted = [];

    /// <summary>Synchronization messages, which are handled at the end of the current turn.</summary>
    public Queue<(RemoteRelay From, ByteString Message)> Inbox { get; } = [];

    /// <summary>The relay from which a snapshot is being fetched.</summary>
    public RemoteRelay? Source { get; set; }

    public bool IsIdle => Source is null && !_wanted.Keys.Any(CanAnswer);

    public void Add(RemoteRelay from, ByteString message) => Inbox.Enqueue((from, message));

    public void Want(RemoteRelay relay, bool offers = true) => _wanted[relay] = offers || _wanted.GetValueOrDefault(relay);

    /// <summary>Tracks a relay's stream, and schedules a synchronization if there is a gap.</summary>
    /// <param name="relay">The relay.</param>
    /// <param name="place">A position that the relay has announced.</param>
    /// <param name="isNext">True for the position of a new item, false for the end of the stream.</param>
    public void Note(RemoteRelay relay, Place place, bool isNext)
    {
        var known = relay.Place?.Stream == place.Stream ? relay.Place.Position : (ulong?)null;
        if (known is null || place.Position > known + (isNext ? 1UL : 0))
            Want(relay);
        if (known is null || place.Position > known)
            relay.Place = place;
    }

    public void Forget(RemoteRelay relay)
    {
        _wanted.Remove(relay);
        Source = Source == relay ? null : Source;
    }

    /// <summary>Takes the next relay to ask, if there is one.</summary>
    public (RemoteRelay Relay, bool Offers)? Next() =>
        _wanted.Count > 0 && _wanted.Keys.FirstOrDefault(CanAnswer) is { } relay && _wanted.Remove(relay, out var offers)
            ? (relay, offers)
            : null;

    /// <summary>A relay's clients have to be known first, because the state of a room without members is dropped.</summary>
    private static bool CanAnswer(RemoteRelay relay) => relay is { IsKnown: true, Place: not null };
}
