using HyperToken.Overlay.Supernode;
using HyperToken.Peers;

namespace HyperToken.Node.Up.Events;

/// <summary>The roles of all peers.</summary>
/// <param name="Supernodes">Peers that leaves rely on.</param>
/// <param name="Candidates">Leaves about to become supernodes; counted among the leaves too.</param>
/// <param name="Leaves">Peers that rely on supernodes.</param>
/// <param name="PrimaryLeaves">Leaves per supernode that receive payloads from it.</param>
/// <param name="StandbyLeaves">Leaves per supernode that receive only announcements of new messages from it.</param>
/// <param name="LeavesBySupernodes">A histogram of the leaves by their number of supernodes, which should be 3 for every leaf.</param>
/// <param name="EstimatedPeers">The peers' estimates of the network's size; 0 for a peer that has no estimate yet.</param>
internal sealed record RoleStatistics(
    int Supernodes,
    int Candidates,
    int Leaves,
    MinAvgMax PrimaryLeaves,
    MinAvgMax StandbyLeaves,
    IReadOnlyDictionary<int, int> LeavesBySupernodes,
    MinAvgMax EstimatedPeers)
{
    /// <summary>Sums up the roles; null if the strategy has none.</summary>
    public static RoleStatistics? Of(IReadOnlyCollection<PeerReport> reports)
    {
        RoleSnapshot[] roles = [.. reports.Where(report => report.Role is not null).Select(report => report.Role!.Snapshot)];
        if (roles.Length == 0)
            return null;

        var leaves = roles.Where(role => role.IsLeaf).ToArray();
        var supernodes = roles.Where(role => !role.IsLeaf).ToArray();
        return new RoleStatistics(
            supernodes.Length,
            roles.Count(role => role.Role == PeerRole.Candidate),
            leaves.Length,
            MinAvgMax.Of([.. supernodes.Select(role => role.PrimaryLeaves.Count)]),
            MinAvgMax.Of([.. supernodes.Select(role => role.StandbyLeaves.Count)]),
            new SortedDictionary<int, int>(leaves.CountBy(role => role.Supernodes.Count).ToDictionary()),
            MinAvgMax.Of([.. reports.Select(report => report.EstimatedPeers)]));
    }

    public string ToLine() =>
        $"{Supernodes} supernodes with {PrimaryLeaves} primary and {StandbyLeaves} standby leaves each (min/avg/max), {Leaves} leaves"
        + (Candidates > 0 ? $", {Candidates} of them candidates" : "")
        + (LeavesBySupernodes.Count == 0
            ? ""
            : $"; supernodes per leaf: {string.Join(", ", LeavesBySupernodes.Reverse().Select(bin => $"{bin.Key} for {bin.Value}"))}");
}
