using System.Text.Json.Serialization;
using HyperToken.Peers;

namespace HyperToken.Operations;

/// <summary>Shows who a peer is, and its place in the network. This is the answer to <c>peer</c>.</summary>
/// <param name="Id">The id of the peer, 64 hexadecimal digits.</param>
/// <param name="Address">The address at which it accepts links.</param>
/// <param name="Mode"><c>server</c> if others can dial it, otherwise <c>leaf</c>.</param>
/// <param name="Strategy">The strategy it follows; <c>auto</c> until it has chosen one.</param>
/// <param name="EstimatedPeers">Its estimate of the network's size, itself included; 0 while it has none.</param>
/// <param name="Contacts">Contacts in its table; a leaf has none.</param>
/// <param name="Connections">Its open links.</param>
/// <param name="RunningLookups">Lookups that have not ended.</param>
/// <param name="WaitingBroadcasts">Messages of the peer's own that wait to be published.</param>
/// <param name="UptimeMs">How long ago the peer was started, in milliseconds. Crashes do not reset it.</param>
internal sealed record PeerView(
    string Id,
    string Address,
    string Mode,
    string Strategy,
    int EstimatedPeers,
    int Contacts,
    int Connections,
    int RunningLookups,
    int WaitingBroadcasts,
    double UptimeMs)
{
    /// <summary>Its role: <c>leaf</c>, <c>candidate</c> or <c>supernode</c>; null if peers have no roles.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Role { get; init; }

    /// <summary>Its <c>hypertoken.region</c>; null if that is not set.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Region { get; init; }

    /// <summary>Makes a view of the report of a peer.</summary>
    public static PeerView Of(PeerReport report)
    {
        ArgumentNullException.ThrowIfNull(report);
        return new PeerView(
            report.Self.Id.ToString(),
            report.Self.Address,
            ViewFormat.Of(report.Self.Mode),
            ViewFormat.Of(report.Strategy),
            report.EstimatedPeers,
            report.Table.Count,
            report.Links.Count,
            report.RunningLookups,
            report.WaitingBroadcasts,
            ViewFormat.Milliseconds(report.Uptime))
        {
            Role = report.Role is { } role ? ViewFormat.Of(role.Snapshot.Role) : null,
            Region = report.Region,
        };
    }
}
