using System.Text.Json.Serialization;
using HyperToken.Node.Reporting;
using HyperToken.Operations;

namespace HyperToken.Node.Up.Commands;

internal sealed class TableCommand : ISlashCommand
{
    public string Usage => "/table PEER";

    public string Description => "shows a peer's routing table; PEER is its number or a prefix of its id";

    public async Task<ProgramEvent> RunAsync(string argument, SlashContext context, CancellationToken stop)
    {
        var peer = PeerResolver.Resolve(argument, context.Network);
        var table = TableView.Of(await peer.Peer.InspectAsync());
        return new TableEvent(peer.Index, table.Id, table.Contacts, table.Connections, table.EstimatedPeers, table.Buckets)
        {
            Supernodes = table.Supernodes,
        };
    }
}

internal sealed record TableEvent(
    int Index, string Id, int Contacts, int Connections, int EstimatedPeers, IReadOnlyList<BucketView> Buckets) : ProgramEvent("table")
{
    /// <summary>The supernodes of a leaf, which has no routing table. The first one forwards messages to it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Supernodes { get; init; }

    public override IEnumerable<string> ToLines() =>
    [
        $"table of peer {Index} ({Id[..8]}): {Contacts} contacts in {Buckets.Count} buckets, {Connections} connections, "
            + $"about {NumberFormatter.Count(EstimatedPeers, "peer")} in the network",
        .. Supernodes is null
            ? (string[])[]
            : [$"  a leaf has no table; it is attached to the supernodes {string.Join(' ', Supernodes.Select(id => id[..8]))}; "
                + $"the first one forwards messages to it"],
        .. Buckets.Select(bucket =>
            $"  bucket {bucket.Bucket,3}: {bucket.Contacts.Count,3}  {string.Join(' ', bucket.Contacts.Select(id => id[..8]))}"),
    ];
}
