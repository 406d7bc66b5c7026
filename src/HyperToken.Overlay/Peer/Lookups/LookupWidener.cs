using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Widens a lookup until it covers a range of ids around its target. A <see cref="NodeLookup"/> ends when a fixed number of closest
/// contacts has responded. If the range has more contacts, a wider lookup takes over. It reuses the responses, so no contact is queried
/// twice.
/// </summary>
internal sealed class LookupWidener
{
    /// <summary>The number of queried contacts after which a wider lookup queries no more, however many the range has.</summary>
    public const int MaxContacts = 100;

    private readonly PeerId _self;
    private readonly LookupRequested _request;
    private readonly LookupRange _range;

    private readonly HashSet<PeerId> _queried = [];

    /// <summary>The contacts in the range that have not failed.</summary>
    private readonly HashSet<PeerId> _live = [];

    /// <summary>The contacts in each response, or null for contacts that have failed.</summary>
    private readonly Dictionary<PeerId, IReadOnlyList<Contact>?> _responses = [];

    public LookupWidener(in PeerId self, LookupRequested request, LookupRange range)
    {
        _self = self;
        _request = request;
        _range = range;
        Width = request.Width;
        AddContacts(request.Seeds);
    }

    /// <summary>The number of closest contacts that must answer.</summary>
    public int Width { get; private set; }

    /// <summary>Whether a wider lookup has taken over, which does not know when the first contacts were asked.</summary>
    public bool IsWidened => Width > _request.Width;

    public void OnResponse(in PeerId from, IReadOnlyList<Contact> contacts)
    {
        _responses[from] = contacts;
        AddContacts(contacts);
    }

    public void OnFailure(in PeerId contact)
    {
        _responses[contact] = null;
        _live.Remove(contact);
    }

    /// <summary>Replays a contact's response or failure to a wider lookup. Beyond the limit, the lookup skips a new contact.</summary>
    /// <returns>False if the caller must query the contact. It counts as queried from now on.</returns>
    public bool TryReplay(in PeerId contact, NodeLookup lookup, Instant now)
    {
        // The width alone does not keep the limit, because a lookup replaces the contacts that fail.
        if (IsWidened && _queried.Count >= MaxContacts && !_queried.Contains(contact))
        {
            lookup.Skip(contact);
            return true;
        }

        if (_queried.Add(contact))
            return false;

        // Without a response, the query is still in flight.
        if (_responses.TryGetValue(contact, out var contacts))
        {
            if (contacts is null)
                lookup.Failed(contact);
            else
                lookup.Answered(contact, contacts, now);
        }

        return true;
    }

    /// <summary>Raises the width if the range has more contacts. Returns false if the lookup is wide enough.</summary>
    public bool TryWiden()
    {
        var wanted = Math.Min(_live.Count, Width + MaxContacts - _queried.Count);
        if (wanted <= Width)
            return false;

        Width = wanted;
        return true;
    }

    private void AddContacts(IReadOnlyList<Contact> contacts)
    {
        foreach (var contact in contacts)
        {
            if (contact.Mode != ContactMode.Leaf
                && contact.Id != _self
                && _range.Contains(contact.Id, _request.Target)
                && !_responses.ContainsKey(contact.Id))
            {
                _live.Add(contact.Id);
            }
        }
    }
}
