using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Simulation.Peers;

/// <summary>
/// A peer's open links, tracked only if their number is limited or opening them takes time. The simulated machine keeps its own
/// count, because the protocol learns of a link only after its current step.
/// </summary>
internal sealed class PeerLinks
{
    private readonly Dictionary<PeerId, Link> _links = [];

    /// <summary>Returns the number of links that were fully open before a time.</summary>
    public int CountOpen(Instant now) => _links.Values.Count(link => link.OpenAt < now);

    public bool Has(in PeerId id) => _links.ContainsKey(id);

    /// <summary>Adds a link that is open immediately, even if this side was opening one too.</summary>
    public void Opened(Contact contact, Instant now) => _links[contact.Id] = new Link(contact, now, now);

    /// <summary>Records that a link was used, if it is still open.</summary>
    public void MarkUsed(in PeerId id, Instant now)
    {
        if (_links.TryGetValue(id, out var link))
            _links[id] = link with { LastUsed = now };
    }

    /// <summary>Sets the time at which an opening link can carry frames.</summary>
    public void SetOpenAt(in PeerId id, Instant openAt) => _links[id] = _links[id] with { OpenAt = openAt };

    /// <summary>Returns the time at which a frame for this contact can leave.</summary>
    public Instant OpenAt(in PeerId id, Instant now) =>
        _links.TryGetValue(id, out var link) && link.OpenAt > now ? link.OpenAt : now;

    /// <summary>Removes a link. Returns false if there was none.</summary>
    public bool Remove(in PeerId id) => _links.Remove(id);

    /// <summary>Returns the links to close so that the newest one is within the limit (see <see cref="LinkBudget"/>).</summary>
    public IReadOnlyList<Contact> LinksToEvict(Contact newest, int maxLinks, PeerNeighbours neighbours)
    {
        if (!LinkBudget.MayBeExceeded(_links.Count, maxLinks, neighbours.Role))
            return [];

        return LinkBudget.ExcessBeside(newest.Id, _links.Values.Select(link => (link.Contact, link.LastUsed)), maxLinks, neighbours);
    }

    private readonly record struct Link(Contact Contact, Instant LastUsed, Instant OpenAt);
}

/// <summary>
/// Notifies a peer that the other side has opened or closed a link. Links are connections, so notices are never lost, except in a
/// partition.
/// </summary>
internal sealed class LinkNotice
{
    public static readonly LinkNotice Opened = new();

    public static readonly LinkNotice Closed = new();

    /// <summary>The other side has crashed: it has restarted without the link, or the keep-alive has timed out.</summary>
    public static readonly LinkNotice Reset = new();

    private LinkNotice()
    {
    }
}

/// <summary>Reports that a link has finished opening.</summary>
/// <param name="Other">The index of the peer at the other end.</param>
internal sealed record LinkDialled(int Other);

/// <summary>Reports that nobody has answered an attempt to open a link, and the machine has given up.</summary>
internal sealed record DialTimedOut(Contact Contact);

/// <summary>Reports that a link, or the attempt to open it, has timed out.</summary>
/// <param name="Other">The index of the peer at the other end.</param>
/// <param name="IsLost">Whether the link was open before. Otherwise the attempt to open it has failed.</param>
internal sealed record LinkBreak(int Other, bool IsLost)
{
    /// <summary>The time after which the machine gives up.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The time after which a live machine notices that its idle link leads to a dead one, as with the default of <c>link.keep-alive</c>.
    /// </summary>
    public static readonly TimeSpan KeepAliveTimeout = TimeSpan.FromSeconds(50);
}
