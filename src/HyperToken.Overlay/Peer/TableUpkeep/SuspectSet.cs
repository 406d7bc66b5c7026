using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// The contacts in a routing table that have failed to respond. This is a mutable struct, because each of a million simulated peers has
/// one: keep it in a field and never copy it.
/// </summary>
internal struct SuspectSet
{
    private Dictionary<PeerId, Contact>? _suspects;
    private HashSet<PeerId>? _failedRepeatedly;

    public readonly bool Contains(in PeerId id) => _suspects?.ContainsKey(id) == true;

    public void Add(Contact contact) => (_suspects ??= [])[contact.Id] = contact;

    /// <summary>Adds a contact after a failure. One failure may be a lost frame, but a second in a row indicates an outage.</summary>
    public void AddFailed(Contact contact)
    {
        if (Contains(contact.Id))
            (_failedRepeatedly ??= []).Add(contact.Id);

        Add(contact);
    }

    /// <summary>Removes a contact, and reports whether it had failed more than once in a row.</summary>
    public void Remove(in PeerId id, out bool hadOutage)
    {
        _suspects?.Remove(id);
        hadOutage = _failedRepeatedly?.Remove(id) == true;
    }

    /// <summary>Pings all suspects. Until they respond or are evicted, they occupy the places of live contacts.</summary>
    public readonly void PingAll(ProbeSet probes, Instant now, IPeerOutput output)
    {
        if (_suspects is null)
            return;

        foreach (var suspect in _suspects.Values)
            probes.Ping(suspect, now, output);
    }
}
