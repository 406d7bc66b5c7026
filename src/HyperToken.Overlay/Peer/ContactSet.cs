using System.Collections;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// A compact set of contacts by id, such as those with an open link. It is an open-addressed hash table of references. With a
/// dictionary instead, <c>simulate --peers 100000 --broadcasts 40</c> takes 11 % more memory.
/// </summary>
internal sealed class ContactSet : ILinkedContacts
{
    private const int InitialSize = 4;

    private Contact?[] _slots = new Contact?[InitialSize];

    // The length of the array, less one. It is cached so that a slot's index can be computed without loading the array's length.
    private int _mask = InitialSize - 1;

    public int Count { get; private set; }

    public Contact? Find(in PeerId id)
    {
        for (var slot = SlotOf(id); _slots[slot] is { } contact; slot = Next(slot))
        {
            if (contact.Id == id)
                return contact;
        }

        return null;
    }

    /// <summary>Adds a contact, or replaces an older record of the same peer.</summary>
    public void Set(Contact contact)
    {
        // Keep a third of the slots free, so that searches stay short.
        if (3 * (Count + 1) > 2 * (_mask + 1))
            Grow();

        var slot = SlotOf(contact.Id);
        for (; _slots[slot] is { } taken; slot = Next(slot))
        {
            if (taken.Id == contact.Id)
            {
                _slots[slot] = contact;
                return;
            }
        }

        _slots[slot] = contact;
        Count++;
    }

    public void Remove(in PeerId id)
    {
        var hole = SlotOf(id);
        while (_slots[hole] is { } contact && contact.Id != id)
            hole = Next(hole);

        if (_slots[hole] is null)
            return;

        // Move later contacts into the hole if a search would otherwise stop there before it finds them.
        for (var slot = Next(hole); _slots[slot] is { } contact; slot = Next(slot))
        {
            if (Distance(SlotOf(contact.Id), slot) < Distance(hole, slot))
                continue;

            _slots[hole] = contact;
            hole = slot;
        }

        _slots[hole] = null;
        Count--;
    }

    public IEnumerator<Contact> GetEnumerator() => _slots.OfType<Contact>().GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private void Grow()
    {
        var old = _slots;
        _slots = new Contact?[2 * old.Length];
        _mask = _slots.Length - 1;
        foreach (var contact in old)
        {
            if (contact is null)
                continue;

            var slot = SlotOf(contact.Id);
            while (_slots[slot] is not null)
                slot = Next(slot);

            _slots[slot] = contact;
        }
    }

    private int SlotOf(in PeerId id) => id.GetHashCode() & _mask;

    private int Next(int slot) => (slot + 1) & _mask;

    private int Distance(int from, int to) => (to - from) & _mask;
}
