using HyperToken.Overlay.Supernode;
using HyperToken.Peers;

namespace HyperToken.Node.Up;

/// <summary>Reads peer reports uniformly, whether or not the strategy has roles.</summary>
internal static class PeerReports
{
    /// <summary>Whether the peer knows others, in its routing table or as its supernodes.</summary>
    public static bool HasContacts(this PeerReport report) => report.Table.Count > 0 || report.Supernodes().Count > 0;

    /// <summary>The supernodes that a leaf is attached to; empty for other peers.</summary>
    public static IReadOnlyList<Overlay.Identity.Contact> Supernodes(this PeerReport report) =>
        report.Role is { Snapshot: { IsLeaf: true } role } ? role.Supernodes : [];

    /// <summary>The peer's role; null if the strategy has no roles.</summary>
    public static PeerRole? RoleOf(this PeerReport report) => report.Role?.Snapshot.Role;
}
