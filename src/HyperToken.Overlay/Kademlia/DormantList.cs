using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Kademlia;

/// <summary>
/// Contacts that left the routing table because they failed, oldest first. The peer pings one of them from time to time, which
/// is how the two halves of a healed partition find each other again.
/// </summary>
internal sealed class DormantList
{
    // Allocated on first use: most peers of a large, stable network never need it.
    private List<Contact>? _contacts;
    private readonly int _capacity;
    private int _next;

    /// <summary>Creates an empty list.</summary>
    /// <param name="capacity">The maximum number of contacts, at least 0. Beyond it, the oldest is evicted.</param>
    public DormantList(int capacity) => _capacity = capacity;

    /// <summary>The number of contacts in the list.</summary>
    public int Count => _contacts?.Count ?? 0;

    /// <summary>Adds a contact at the end of the list, or moves it there.</summary>
    public void Add(Contact contact)
    {
        ArgumentNullException.ThrowIfNull(contact);
        Remove(contact.Id);
        if (_capacity == 0)
            return;

        _contacts ??= [];
        if (_contacts.Count == _capacity)
            RemoveAt(0);

        _contacts.Add(contact);
    }

    /// <summary>Whether the list has a contact with this id.</summary>
    public bool Contains(in PeerId id) => IndexOf(id) >= 0;

    /// <summary>Removes a contact that was seen again.</summary>
    public void Remove(in PeerId id)
    {
        if (IndexOf(id) is >= 0 and var index)
            RemoveAt(index);
    }

    /// <summary>Returns the next contact to try, round-robin, or null if the list is empty.</summary>
    public Contact? Next()
    {
        if (_contacts is not { Count: > 0 })
            return null;

        _next = _next < _contacts.Count ? _next : 0;
        return _contacts[_next++];
    }

    private int IndexOf(in PeerId id)
    {
        for (var i = 0; i < Count; i++)
        {
            if (_contacts![i].Id == id)
                return i;
        }

        return -1;
    }

    /// <summary>Removes a contact without skipping any in the rotation.</summary>
    private void RemoveAt(int index)
    {
        _contacts!.RemoveAt(index);
        if (index < _next)
            _next--;
    }
}
