using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Chooses the links to close when a peer has too many: first those to peers outside its routing table, then those unused for longest, and
/// last those that broadcast trees need. A closed link does not count as a failure of the contact, and is reopened when needed. Links
/// between leaves and supernodes have limits of their own (<see cref="SupernodeSettings"/>): they neither count here nor are closed. The
/// same holds for the links that channels have used last (<see cref="Channels.ChannelLinks.Spared"/>).
/// </summary>
internal static class LinkBudget
{
    /// <summary>Chooses the links to close after a new one was opened. The new link always stays, because it is about to be used.</summary>
    /// <param name="newest">The peer at the other end of the new link.</param>
    /// <param name="links">The open links, the new one included, with the time of their last use.</param>
    /// <param name="maxLinks">The maximum number of open links, at least 2.</param>
    /// <param name="table">The peer's routing table.</param>
    /// <param name="role">The peer's role and attachments, or null in a network without roles.</param>
    public static IReadOnlyList<Contact> ExcessBeside(
        PeerId newest,
        IEnumerable<(Contact Contact, Instant LastUsed)> links,
        int maxLinks,
        NeighbourSnapshot table,
        RoleSnapshot? role = null) => ExcessBeside(newest, links, maxLinks, table, AttachedTo(role), treeLinks: null);

    /// <summary>Chooses the links to close so that an eighth of <paramref name="maxLinks"/> becomes free.</summary>
    /// <param name="links">The open links with the time of their last use.</param>
    /// <param name="maxLinks">The maximum number of open links, at least 1.</param>
    /// <param name="table">The peer's routing table.</param>
    /// <returns>The contacts whose links must be closed. Empty if there are at most <paramref name="maxLinks"/>.</returns>
    public static IReadOnlyList<Contact> Excess(
        IReadOnlyCollection<(Contact Contact, Instant LastUsed)> links, int maxLinks, NeighbourSnapshot table) =>
        Excess(links, maxLinks, table, treeLinks: null);

    /// <summary>Like the public overload, but spares the links that broadcast trees need.</summary>
    internal static IReadOnlyList<Contact> ExcessBeside(
        PeerId newest, IEnumerable<(Contact Contact, Instant LastUsed)> links, int maxLinks, PeerNeighbours neighbours)
    {
        var exempt = AttachedTo(neighbours.Role);
        exempt.UnionWith(neighbours.ChannelLinks?.Spared ?? []);
        return ExcessBeside(newest, links, maxLinks, neighbours.Table, exempt, neighbours.TreeLinks);
    }

    /// <summary>
    /// Whether a peer may have too many links. This is quick, while choosing among a supernode's hundreds of links is not. An attached
    /// peer without a link can delay the closing by one new link.
    /// </summary>
    internal static bool MayBeExceeded(int links, int maxLinks, RoleSnapshot? role) =>
        links - (role is null ? 0 : role.Supernodes.Count + role.PrimaryLeaves.Count + role.StandbyLeaves.Count) > maxLinks;

    /// <summary>Returns the leaves and supernodes that a role is attached to.</summary>
    internal static HashSet<PeerId> AttachedTo(RoleSnapshot? role) =>
        role is null ? [] : [.. role.Supernodes.Concat(role.PrimaryLeaves).Concat(role.StandbyLeaves).Select(contact => contact.Id)];

    private static IReadOnlyList<Contact> ExcessBeside(
        PeerId newest,
        IEnumerable<(Contact Contact, Instant LastUsed)> links,
        int maxLinks,
        NeighbourSnapshot table,
        HashSet<PeerId> exempt,
        TreeLinks? treeLinks)
    {
        var rest = links.Where(link => link.Contact.Id != newest && !exempt.Contains(link.Contact.Id));
        return Excess([.. rest], exempt.Contains(newest) ? maxLinks : maxLinks - 1, table, treeLinks);
    }

    private static IReadOnlyList<Contact> Excess(
        IReadOnlyCollection<(Contact Contact, Instant LastUsed)> links, int maxLinks, NeighbourSnapshot table, TreeLinks? treeLinks)
    {
        ArgumentNullException.ThrowIfNull(links);
        ArgumentNullException.ThrowIfNull(table);
        if (links.Count <= maxLinks)
            return [];

        var closeCount = links.Count - maxLinks + (maxLinks / 8);
        return
        [
            .. links
                .OrderBy(link => treeLinks?.Contains(link.Contact.Id) == true)
                .ThenBy(link => table.Contains(link.Contact.Id))
                .ThenBy(link => link.LastUsed)
                .Take(closeCount)
                .Select(link => link.Contact),
        ];
    }
}

/// <summary>
/// Chooses the links to close because they were unused for long. A closed link does not count as a failure of the contact, and is reopened
/// when needed. Links between leaves and supernodes stay open. So do all links under the naive (full mesh) strategy, which broadcasts only
/// over open links, and before a strategy is chosen.
/// </summary>
internal static class IdleLinks
{
    /// <summary>Returns the contacts whose links must be closed now.</summary>
    /// <param name="links">The open links with the time of their last use.</param>
    /// <param name="timeout">The time after which an unused link is closed, above zero.</param>
    /// <param name="now">The current time.</param>
    /// <param name="strategy">The peer's current strategy, or <see cref="RoutingStrategy.Auto"/> if none was chosen yet.</param>
    /// <param name="role">The peer's role and attachments, or null in a network without roles.</param>
    /// <returns>The contacts whose links must be closed.</returns>
    public static IReadOnlyList<Contact> Due(
        IEnumerable<(Contact Contact, Instant LastUsed)> links,
        TimeSpan timeout,
        Instant now,
        RoutingStrategy strategy,
        RoleSnapshot? role = null)
    {
        ArgumentNullException.ThrowIfNull(links);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeout, TimeSpan.Zero);
        if (strategy is RoutingStrategy.Naive or RoutingStrategy.Auto)
            return [];

        var attached = LinkBudget.AttachedTo(role);
        return
        [
            .. links
                .Where(link => now - link.LastUsed >= timeout && !attached.Contains(link.Contact.Id))
                .Select(link => link.Contact),
        ];
    }
}
