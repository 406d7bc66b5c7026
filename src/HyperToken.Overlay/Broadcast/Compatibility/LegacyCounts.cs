using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Counting;

/// <summary>Counts the receivers of a broadcast where peers run a release without a <see cref="RollCall"/>.</summary>
internal static class LegacyCounts
{
    /// <summary>Whether a neighbour runs a release without roll calls.</summary>
    public static bool IsLegacy(Contact contact, PeerNeighbours neighbours) =>
        neighbours.HasLink(contact.Id) && !neighbours.AbilitiesOf(contact.Id).HasFlag(LinkAbilities.RollCall);

    /// <summary>Whether this peer is a leaf that its supernode counts without asking, as earlier releases do.</summary>
    public static bool IsCountedUnasked(PeerNeighbours neighbours) =>
        neighbours.Role?.Primary is { } primary && IsLegacy(primary, neighbours);

    /// <summary>Returns the number of leaves that cannot answer a roll call, and so count unasked.</summary>
    public static int CountLegacyLeaves(HeldMessage held, PeerNeighbours neighbours)
    {
        Contact[] leaves = [.. neighbours.Role?.PrimaryLeaves.Where(leaf => IsLegacy(leaf, neighbours)) ?? []];
        return leaves is not [] && held.Envelope.TryOpen(out var message)
            ? leaves.Count(leaf => leaf.Id != message.Origin && held.MaySendTo(leaf.Plans))
            : 0;
    }
}
