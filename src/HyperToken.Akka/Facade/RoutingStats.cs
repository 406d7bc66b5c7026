using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Peers;

namespace HyperToken;

/// <summary>
/// A snapshot of the statistics of a <see cref="RoutedPeerManager"/>. Counters start at 0 when its peer starts or restarts after a crash.
/// </summary>
/// <param name="Strategy">The strategy that the peer follows; <see cref="RoutingStrategy.Auto"/> until it has chosen one.</param>
/// <param name="Role">Its role; null if peers have no roles.</param>
/// <param name="ConnectedPeers">Peers to which it has an open link.</param>
/// <param name="KnownPeers">Contacts in its routing table; a leaf has none.</param>
/// <param name="EstimatedPeers">Its estimate of the network's size, itself included; 0 while it has none.</param>
/// <param name="MessagesSent">Broadcasts it has published.</param>
/// <param name="MessagesReceived">Messages delivered to the application, including direct messages.</param>
/// <param name="PayloadsSent">Broadcast frames sent, both its own and forwarded ones.</param>
/// <param name="PayloadsReceived">Broadcast frames received, including duplicates.</param>
/// <param name="Duplicates">Duplicates received. They are not delivered to the application.</param>
/// <param name="BytesSent">Bytes of all frames sent over its links.</param>
/// <param name="BytesReceived">Bytes of all frames received over its links.</param>
/// <param name="StrategyChanges">How often it has changed its strategy, not counting its first choice.</param>
public sealed record RoutingStats(
    RoutingStrategy Strategy,
    PeerRole? Role,
    int ConnectedPeers,
    int KnownPeers,
    int EstimatedPeers,
    long MessagesSent,
    long MessagesReceived,
    long PayloadsSent,
    long PayloadsReceived,
    long Duplicates,
    long BytesSent,
    long BytesReceived,
    long StrategyChanges)
{
    internal static RoutingStats Of(PeerReport report) => new(
        report.Strategy,
        report.Role?.Snapshot.Role,
        report.Links.Count,
        report.Table.Count,
        report.EstimatedPeers,
        report.Counters.Published,
        report.Counters.Delivered,
        report.Counters.PayloadsSent,
        report.Counters.PayloadsReceived,
        report.Counters.Duplicates,
        report.Traffic.BytesOut,
        report.Traffic.BytesIn,
        report.Counters.StrategyChanges);
}
