using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>When this peer last saw the contacts that it has evicted lately. If one returns, that is when the two were separated.</summary>
internal sealed class LostContacts
{
    /// <summary>As many as the routing table tries to reach again by default.</summary>
    private const int Capacity = 64;

    // Oldest first. A prefix of the id is enough, and keeps simulated peers small.
    private readonly List<(ulong Prefix, Instant LastSeen)> _contacts = [];

    public void Add(in PeerId id, Instant lastSeen)
    {
        if (IndexOf(id) is >= 0 and var index)
            _contacts.RemoveAt(index);
        else if (_contacts.Count == Capacity)
            _contacts.RemoveAt(0);

        _contacts.Add((id.Prefix, lastSeen));
    }

    /// <summary>Returns when a contact was last seen before its eviction, or null.</summary>
    public Instant? LastSeen(in PeerId id) => IndexOf(id) is >= 0 and var index ? _contacts[index].LastSeen : null;

    private int IndexOf(in PeerId id)
    {
        var prefix = id.Prefix;
        return _contacts.FindIndex(contact => contact.Prefix == prefix);
    }
}
