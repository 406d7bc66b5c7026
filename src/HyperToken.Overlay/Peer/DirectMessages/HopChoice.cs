using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Peer;

/// <summary>Chooses the contact to which the <see cref="DirectRouter"/> sends a message, and how long it waits for that contact.</summary>
internal readonly struct HopChoice(PeerId self, TimeSpan routeTimeout, LeafRouter? leaves, DirectPrivacy? privacy)
{
    private const int MaxAttempts = 3;

    /// <summary>A peer further along may wait for dials that a firewall drops. The rest of the time is enough for another way.</summary>
    public TimeSpan PathWait => routeTimeout * 2 / 5;

    /// <summary>A firewall drops a dial silently. So another contact is tried long before the dial times out.</summary>
    private TimeSpan DialWait => routeTimeout / 10;

    /// <summary>A peer to which a message is handed over has only one hop left, so it answers soon or never.</summary>
    private TimeSpan HandOverWait => routeTimeout / 5;

    /// <summary>A leaf's supernode may be cut off from every last hop. It gets time to try them before the leaf turns away.</summary>
    private TimeSpan SupernodeWait => routeTimeout * 3 / 5;

    /// <summary>
    /// Chooses the next hop: the target if it is known, otherwise the closest contact that is closer to the target than this peer. Contacts
    /// with an open link are preferred. A leaf sends only to its supernodes, and a message that was handed to this peer as the
    /// target's supernode goes only to the target.
    /// </summary>
    public Contact? Next(Route route, PeerNeighbours neighbours)
    {
        if (route.LeafDelivery is not null || route.TriedCount >= MaxAttempts)
            return null;

        var target = route.Frame.Target;
        if (leaves?.IsHandedOver(route, neighbours) == true)
            return neighbours.Find(target) is { } linked && !route.HasTried(linked) ? linked : null;
        if (route is { From: null, TriedCount: 0 } && neighbours.Find(target) is null
            && privacy?.WayBackTo(target, neighbours) is { } back)
            return back;

        if (neighbours.Role is { IsLeaf: true } leaf)
            return leaf.Supernodes.FirstOrDefault(supernode => supernode.Id == target && !route.HasTried(supernode))
                ?? leaf.Supernodes.FirstOrDefault(supernode => !route.HasTried(supernode));

        if (neighbours.Find(target) is { } known && !route.HasTried(known))
            return known;

        Contact? best = null;
        foreach (var contact in neighbours.Table.Closest(target, MaxAttempts + 2, skipSuspects: true))
        {
            if (route.HasTried(contact) || contact.Id == route.From?.Id || target.CompareDistance(contact.Id, self) >= 0)
                continue;
            if (neighbours.HasLink(contact.Id))
                return contact;

            best ??= contact;
        }

        return best;
    }

    /// <summary>Returns how long the awaited contact may be silent before another is tried, or null if no other would help.</summary>
    public TimeSpan? WaitFor(Route route, PeerNeighbours neighbours)
    {
        if (route.IsDialling)
            return DialWait;
        if (route.IsQueued)
            return null;
        if (route.LeafDelivery is not null)
            return HandOverWait;
        if (route.Awaited!.Id == route.Frame.Target || leaves is null)
            return null;

        // A leaf's line may be slow, and a second copy of a long message would fill it further.
        if (neighbours.IsLeaf)
            return route.IsLong ? null : SupernodeWait;

        return LeafRouter.IsFirstServer(route, neighbours) ? PathWait : null;
    }
}
