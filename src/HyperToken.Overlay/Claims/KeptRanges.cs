using System.Numerics;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// Finds the keys that a peer keeps. All peers in one of its buckets are closer to a key than the peer itself exactly if the key differs
/// from the peer's id in that bucket's bit. So the keys with few closer peers form a few ranges.
/// </summary>
internal static class KeptRanges
{
    /// <summary>Beyond this many, ranges that the peer keeps only in part count as kept.</summary>
    public const int MaxRanges = 64;

    /// <summary>The significant bits of the radius. Each further one would add a range.</summary>
    private const int RadiusPrecision = 3;

    /// <summary>Returns the keys to which fewer than a number of other peers are closer, or that lie within a radius.</summary>
    public static IdRange[] Of(PeerId peer, IEnumerable<PeerId> others, int width, ulong radius = 0)
    {
        // The number of other peers that share at least so many leading bits with the peer.
        var sharing = new int[PeerId.Bits + 2];
        foreach (var other in others.Where(other => other != peer))
            sharing[peer.DistanceTo(other).LeadingZeros]++;
        for (var bits = PeerId.Bits; bits >= 0; bits--)
            sharing[bits] += sharing[bits + 1];

        var insignificant = Math.Max(0, 64 - BitOperations.LeadingZeroCount(radius) - RadiusPrecision);
        radius = radius >> insignificant << insignificant;

        var kept = new List<IdRange>();
        var open = new Queue<(IdRange Range, int Closer)>([(IdRange.All, 0)]);
        while (open.TryDequeue(out var next))
        {
            var (range, closer) = next;
            var distances = new IdRange(default(PeerId).DistanceTo(range.First).From(peer), range.Bits);
            if (closer >= width && distances.First.Prefix >= radius)
                continue;

            if (closer + sharing[range.Bits] < width || distances.Last.Prefix < radius || kept.Count + open.Count + 2 > MaxRanges)
            {
                kept.Add(range);
                continue;
            }

            var isPeerInUpperHalf = default(PeerId).DistanceTo(peer).Bit(PeerId.Bits - 1 - range.Bits);
            var bucketSize = sharing[range.Bits] - sharing[range.Bits + 1];
            open.Enqueue((range.LowerHalf, closer + (isPeerInUpperHalf ? bucketSize : 0)));
            open.Enqueue((range.UpperHalf, closer + (isPeerInUpperHalf ? 0 : bucketSize)));
        }

        return [.. kept];
    }
}
