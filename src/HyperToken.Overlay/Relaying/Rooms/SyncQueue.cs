using Google.Protobuf;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>The work that waits for <see cref="RoomSync"/>: relays whose state may differ from this one's, and their messages.</summary>
internal sealed class SyncQueue
{
    /// <summary>For each relay, whether it may also lack something that this one has.</summary>
    private readonly OrderedDictionary<RemoteRelay, bool> _wanted = [];

    /// <summary>They are handled at the end of the input that has brought them.</summary>
    public Queue<(RemoteRelay From, ByteString Message)> Inbox { get; } = [];

    /// <summary>The relay from which a copy is under way.</summary>
    public RemoteRelay? Source { get; set; }

    public bool IsIdle => Source is null && !_wanted.Keys.Any(CanAnswer);

    public void Add(RemoteRelay from, ByteString message) => Inbox.Enqueue((from, message));

    public void Want(RemoteRelay relay, bool offers = true) => _wanted[relay] = offers || _wanted.GetValueOrDefault(relay);

    /// <summary>Follows a relay's stream, and wants its state if something is missing.</summary>
    /// <param name="relay">The relay.</param>
    /// <param name="place">A place that it has named.</param>
    /// <param name="isNext">Whether that is the place of a new item. Otherwise it is the end of the stream.</param>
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
