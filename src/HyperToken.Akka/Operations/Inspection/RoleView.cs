using HyperToken.Peers;

namespace HyperToken.Operations;

/// <summary>Shows a peer's role, and its supernodes or leaves. This is the answer to <c>roles</c>.</summary>
/// <param name="Id">The id of the peer.</param>
/// <param name="Role">Its role: <c>leaf</c>, <c>candidate</c> or <c>supernode</c>; null if peers have no roles.</param>
/// <param name="Score">How well it would do as a supernode, 0 to 1.</param>
/// <param name="EstimatedPeers">Its estimate of the network's size; 0 while it has none.</param>
/// <param name="Supernodes">The supernodes of a leaf, its primary first.</param>
/// <param name="PrimaryLeaves">Leaves to which it sends whole messages.</param>
/// <param name="StandbyLeaves">Leaves to which it only announces messages.</param>
internal sealed record RoleView(
    string Id,
    string? Role,
    double Score,
    int EstimatedPeers,
    IReadOnlyList<string> Supernodes,
    IReadOnlyList<string> PrimaryLeaves,
    IReadOnlyList<string> StandbyLeaves)
{
    /// <summary>Makes a view of the report of a peer.</summary>
    public static RoleView Of(PeerReport report)
    {
        ArgumentNullException.ThrowIfNull(report);
        var role = report.Role?.Snapshot;
        return new RoleView(
            report.Self.Id.ToString(),
            role is null ? null : ViewFormat.Of(role.Role),
            Math.Round(report.Role?.Score ?? 0, 3),
            report.EstimatedPeers,
            role is { IsLeaf: true } ? ViewFormat.Ids(role.Supernodes) : [],
            role is null ? [] : ViewFormat.Ids(role.PrimaryLeaves),
            role is null ? [] : ViewFormat.Ids(role.StandbyLeaves));
    }
}
