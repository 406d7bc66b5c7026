using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Keepers;

/// <summary>
/// Chooses the few nodes that keep something, by rendezvous hashing. Nodes that know the same candidates choose alike, and a node that
/// joins or leaves moves only its own share.
/// </summary>
internal static class Placement
{
    /// <summary>Returns the best candidates for a key: nodes with files first, and among those, one of each region in turn.</summary>
    public static T[] Choose<T>(
        string key, IEnumerable<T> candidates, int count, Func<T, (string Name, bool HasFile, RegionId Region)> describe)
    {
        var taken = new Dictionary<RegionId, int>();
        var ranked = candidates.Select(candidate => (Candidate: candidate, Node: describe(candidate)))
            .OrderBy(each => (!each.Node.HasFile, RankOf(key, each.Node.Name)));
        var turns = new List<(T Candidate, bool HasFile, int Turn)>();
        foreach (var (candidate, node) in ranked)
        {
            taken[node.Region] = taken.GetValueOrDefault(node.Region) + 1;
            turns.Add((candidate, node.HasFile, taken[node.Region]));
        }

        return [.. turns.OrderBy(each => (!each.HasFile, each.Turn)).Take(count).Select(each => each.Candidate)];
    }

    /// <summary>The lowest rank comes first.</summary>
    public static ulong RankOf(string key, string node) =>
        BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{key}\n{node}")));
}
