using System.Text.Json.Serialization;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;

namespace HyperToken.Operations;

/// <summary>Shows what a routing table knows about one contact.</summary>
/// <param name="Id">The id of the contact.</param>
/// <param name="Bucket">The bucket it is in, 0 to 255.</param>
/// <param name="Failures">How often in a row it has not answered, 0 to 255. The peer avoids a contact that has failed.</param>
/// <param name="SeenMs">How long ago the peer last received a frame from it, to a tenth of a second.</param>
internal sealed record EntryView(string Id, int Bucket, int Failures, double SeenMs)
{
    /// <summary>The address at which it accepts links; null for a peer of the same process.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Address { get; init; }

    /// <summary>The smoothed round-trip time; null if none was measured yet.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public double? RoundTripMs { get; init; }

    /// <summary>Lists all contacts of a table: the farthest bucket first, and in each the least recently seen first.</summary>
    internal static IReadOnlyList<EntryView> Of(NeighbourSnapshot table, Instant now)
    {
        var entries = new List<EntryView>(table.Count);
        for (var bucket = PeerId.Bits - 1; bucket >= table.LowestBucket; bucket--)
        {
            foreach (ref readonly var entry in table.Bucket(bucket))
                entries.Add(Of(entry, bucket, now));
        }

        return entries;
    }

    /// <summary>Rounds down to a tenth of a second, because tables store nothing finer.</summary>
    private static double SeenMsOf(TimeSpan ago) => Math.Max(0, Math.Floor(ago.TotalMilliseconds / 100) * 100);

    private static EntryView Of(in TableEntry entry, int bucket, Instant now) => new(
        entry.Contact.Id.ToString(), bucket, entry.Failures, SeenMsOf(now - entry.LastSeen))
    {
        Address = ViewFormat.AddressOf(entry.Contact),
        RoundTripMs = entry.RoundTrip is { } roundTrip ? ViewFormat.Milliseconds(roundTrip) : null,
    };
}
