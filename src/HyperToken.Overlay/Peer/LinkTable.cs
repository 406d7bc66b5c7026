using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// The one link that a peer uses for each neighbour. It decides between two links to the same peer, and names the links beyond the
/// limit. Live and simulated peers share it; their hosts open and close the connections.
/// </summary>
/// <param name="self">The peer.</param>
/// <param name="links">An empty dictionary. A host that reads it from several threads passes a concurrent one.</param>
internal sealed class LinkTable<TLink>(PeerId self, IDictionary<PeerId, TLink> links)
    where TLink : class, ITableLink
{
    /// <summary>It is tracked here, because a concurrent dictionary takes a lock to count.</summary>
    public int Count { get; private set; }

    public IEnumerable<TLink> All => links.Select(each => each.Value);

    /// <summary>When each link was last used.</summary>
    public IEnumerable<(Contact Contact, Instant LastUsed)> LastUses => All.Select(link => (link.Remote, link.LastUsed));

    public TLink? Find(in PeerId id) => links.TryGetValue(id, out var link) ? link : null;

    /// <summary>Adds a link, unless the one in use takes precedence. The host closes the link that has lost.</summary>
    /// <returns>Null if the neighbour had no link. Otherwise that link, and the verdict on the new one.</returns>
    public (TLink Rival, DuplicateLink.Verdict Verdict)? Adopt(TLink link)
    {
        if (Find(link.Remote.Id) is not { } rival)
        {
            links.Add(link.Remote.Id, link);
            Count++;
            return null;
        }

        var verdict = rival.IsOpen ? DuplicateLink.Decide(self, rival.Candidate, link.Candidate) : DuplicateLink.Verdict.Replaces;
        if (verdict == DuplicateLink.Verdict.Replaces)
            links[link.Remote.Id] = link;

        return (rival, verdict);
    }

    /// <summary>Removes a link. Returns false if it is not the one in use.</summary>
    public bool Remove(TLink? link)
    {
        if (link is null || !ReferenceEquals(Find(link.Remote.Id), link))
            return false;

        links.Remove(link.Remote.Id);
        Count--;
        return true;
    }

    /// <summary>Returns the contacts whose links have to close, so that the newest is within the <see cref="LinkBudget"/>.</summary>
    public IReadOnlyList<Contact> ExcessBeside(in PeerId newest, int maxLinks, PeerNeighbours neighbours) =>
        LinkBudget.MayBeExceeded(Count - (neighbours.ChannelLinks?.SparedCount ?? 0), maxLinks, neighbours.Role)
            ? LinkBudget.ExcessBeside(newest, LastUses, maxLinks, neighbours)
            : [];
}

/// <summary>What a <see cref="LinkTable{TLink}"/> has to know of a link.</summary>
internal interface ITableLink
{
    /// <summary>The peer at the other end.</summary>
    Contact Remote { get; }

    /// <summary>Whether frames can still be sent.</summary>
    bool IsOpen => true;

    /// <summary>When the link last carried a frame, in either direction.</summary>
    Instant LastUsed => Instant.Zero;

    /// <summary>Unless a host tells its links apart, the later of two replaces the earlier.</summary>
    DuplicateLink.Candidate Candidate => new(Remote, IsOutbound: true);
}
