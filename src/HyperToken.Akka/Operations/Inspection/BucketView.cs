using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;

namespace HyperToken.Operations;

/// <summary>Shows one bucket of a routing table.</summary>
/// <param name="Bucket">The number of the bucket, 0 to 255: the highest bit in which its contacts differ from the peer.</param>
/// <param name="Contacts">The ids of its contacts, least recently seen first.</param>
internal sealed record BucketView(int Bucket, IReadOnlyList<string> Contacts)
{
    /// <summary>Lists the buckets of a table that hold contacts, farthest first.</summary>
    public static IReadOnlyList<BucketView> Of(NeighbourSnapshot table)
    {
        ArgumentNullException.ThrowIfNull(table);
        var buckets = new List<BucketView>();
        for (var bucket = PeerId.Bits - 1; bucket >= table.LowestBucket; bucket--)
        {
            if (table.Bucket(bucket) is { Length: > 0 } entries)
                buckets.Add(new BucketView(bucket, ViewFormat.Ids(entries.ToArray().Select(entry => entry.Contact))));
        }

        return buckets;
    }
}
