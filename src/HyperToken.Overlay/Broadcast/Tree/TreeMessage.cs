using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>A message that this peer is forwarding, with its regions.</summary>
internal sealed class TreeMessage
{
    public TreeMessage(HeldMessage held, HopHeader header)
    {
        Held = held;
        Header = header;
    }

    public HeldMessage Held { get; }

    /// <summary>The hop header for the next hop, without the height.</summary>
    public HopHeader Header { get; }

    /// <summary>All regions. Served ones are kept, because their delegates may be asked for help.</summary>
    public List<RegionTask> Regions { get; } = [];

    /// <summary>The number of unserved regions.</summary>
    public int Open { get; set; }

    /// <summary>Whether this peer published the message and some regions are still unserved.</summary>
    public bool IsOwnUnacknowledged { get; set; }

    /// <summary>Whether this peer published the message, and the next one may have to wait for its acknowledgements.</summary>
    public bool IsOwnUnderWay { get; set; }

    /// <summary>Whether this peer published the message, and a region that is not silent has yet to acknowledge it.</summary>
    public bool IsOwnAwaited { get; set; }

    /// <summary>Whether a leaf handed the message to this peer, and some regions are still unserved.</summary>
    public bool IsTakenOver { get; set; }

    /// <summary>The number of regions that are still expected to acknowledge the message.</summary>
    public int Expected
    {
        get
        {
            var expected = 0;
            foreach (var region in Regions)
                expected += region is { IsSilent: false, Phase: not (RegionPhase.Served or RegionPhase.Awaited) } ? 1 : 0;

            return expected;
        }
    }

    /// <summary>Acknowledged broadcast: the count of reached peers. Null for other broadcasts.</summary>
    public ReachTally? Reach { get; set; }

    /// <summary>Returns the open region of this height that a contact serves or lies in, or null.</summary>
    /// <param name="id">The contact that sent the frame.</param>
    /// <param name="height">The height in the frame.</param>
    /// <param name="isServe">Whether the frame may answer a request to serve a region. Such a region need not contain the contact.</param>
    public RegionTask? OpenRegionOf(in PeerId id, int height, bool isServe)
    {
        RegionTask? own = null;
        foreach (var region in Regions)
        {
            if (!region.IsOpen || region.Height != height)
                continue;
            if (isServe && region.Phase == RegionPhase.AskedToServe && region.Delegate?.Id == id)
                return region;
            if (own is null && region.Contains(id))
                own = region;
        }

        return own;
    }

    /// <summary>Returns the open region that a contact was given or offered, or null.</summary>
    public RegionTask? RegionOf(Contact contact) =>
        Regions.Find(region => region.IsOpen && region.Delegate?.Id == contact.Id) ?? OfferedRegionOf(contact);

    /// <summary>Returns the open region for which a contact was offered the message, preferably in the current round, or null.</summary>
    public RegionTask? OfferedRegionOf(Contact contact)
    {
        RegionTask? earlier = null;
        foreach (var region in Regions)
        {
            if (region is not { IsOpen: true, Offers: { } offers } || offers.TriesOf(contact) == 0)
                continue;
            if (offers.IsInRound(contact))
                return region;

            earlier ??= region;
        }

        return earlier;
    }
}

/// <summary>How to start serving regions.</summary>
internal enum ServeMode
{
    /// <summary>Send the payload to the delegates.</summary>
    Send = 0,

    /// <summary>Offer the message first, because it is large, or because many peers may have it.</summary>
    Offer,

    /// <summary>Offer a repaired message to the neighbours, which most likely have it; see <see cref="Tree.Aftercare"/>.</summary>
    Aftercare,
}
