using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// The round trips that the latest handshakes have measured. A contact enters the routing table only with its first frame, a little after
/// its link has opened.
/// </summary>
internal sealed class HandshakeRoundTrips
{
    /// <summary>More than the links that a join opens within one round trip.</summary>
    private const int Capacity = 32;

    private readonly ulong[] _idPrefixes = new ulong[Capacity];
    private readonly TimeSpan[] _roundTrips = new TimeSpan[Capacity];
    private int _next;

    /// <summary>Remembers a round trip in place of the oldest.</summary>
    public void Add(in PeerId contact, TimeSpan roundTrip)
    {
        Take(contact);
        _idPrefixes[_next] = contact.Prefix;
        _roundTrips[_next] = roundTrip;
        _next = (_next + 1) % Capacity;
    }

    public TimeSpan? Find(in PeerId contact) => IndexOf(contact) is >= 0 and var index ? _roundTrips[index] : null;

    /// <summary>Returns a contact's round trip, and forgets it.</summary>
    public TimeSpan? Take(in PeerId contact)
    {
        var index = IndexOf(contact);
        if (index < 0)
            return null;

        _idPrefixes[index] = 0;
        return _roundTrips[index];
    }

    private int IndexOf(in PeerId contact) => contact.Prefix == 0 ? -1 : Array.IndexOf(_idPrefixes, contact.Prefix);
}
