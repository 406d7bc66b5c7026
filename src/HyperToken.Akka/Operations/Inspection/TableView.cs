using System.Text.Json.Serialization;
using HyperToken.Peers;

namespace HyperToken.Operations;

/// <summary>Shows a peer's routing table. This is the answer to <c>table</c>.</summary>
/// <param name="Id">The id of the peer.</param>
/// <param name="Contacts">How many contacts all buckets hold.</param>
/// <param name="Connections">How many links the peer has open.</param>
/// <param name="EstimatedPeers">Its estimate of the network's size, itself included; 0 while it has none.</param>
/// <param name="Buckets">The buckets that hold contacts, farthest first.</param>
/// <param name="Entries">What the peer knows about each contact, in the same order.</param>
internal sealed record TableView(
    string Id, int Contacts, int Connections, int EstimatedPeers, IReadOnlyList<BucketView> Buckets, IReadOnlyList<EntryView> Entries)
{
    /// <summary>The supernodes of a leaf, its primary first. A leaf has these instead of a table.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Supernodes { get; init; }

    /// <summary>Makes a view of the report of a peer.</summary>
    public static TableView Of(PeerReport report)
    {
        ArgumentNullException.ThrowIfNull(report);
        return new TableView(
            report.Self.Id.ToString(),
            report.Table.Count,
            report.Links.Count,
            report.EstimatedPeers,
            BucketView.Of(report.Table),
            EntryView.Of(report.Table, report.Time))
        {
            Supernodes = report.Role is { Snapshot: { IsLeaf: true, Supernodes: { Count: > 0 } supernodes } }
                ? ViewFormat.Ids(supernodes)
                : null,
        };
    }
}
