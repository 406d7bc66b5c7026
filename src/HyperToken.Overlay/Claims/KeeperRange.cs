using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// The range of ids around a key in which all peers keep the key's claims. It is sized to hold 20 peers on average. This defends against
/// Sybil attacks: an attacker can generate 20 ids that are closest to a key, and could hide its claims if only the closest peers kept them.
/// A range keeps its honest peers however many hostile ids enter it.
/// </summary>
/// <param name="Density">The number of peers in the whole id space that can keep claims, as estimated by one peer.</param>
internal readonly record struct KeeperRange(double Density)
{
    /// <summary>The maximum number of peers that are asked for one key.</summary>
    public const int MaxPeers = 5 * ClaimResult.MaxKeepers;

    /// <summary>
    /// The expected number of peers in the range that a read queries. That range is smaller than the range that an author writes to,
    /// because peers estimate the density differently, and a read should query only peers that the author has reached.
    /// </summary>
    private const double SearchedPeers = 0.6 * ClaimResult.MaxKeepers;

    /// <summary>The number of contacts from which the density is estimated.</summary>
    private const int SampleSize = 20;

    /// <summary>
    /// The number of closest contacts from which the sample is taken. It exceeds <see cref="SampleSize"/>, because some may be hostile.
    /// </summary>
    public const int CandidateCount = 8 * SampleSize;

    /// <summary>Leaving out the densest bucket makes estimates too low by this factor, on average.</summary>
    private const double Bias = 0.8;

    private const double TwoTo64 = 18446744073709551616.0;

    /// <summary>
    /// The empty range, for a peer with too few contacts to estimate the density. Only the 20 closest peers are then keepers.
    /// </summary>
    public static KeeperRange None => new(double.PositiveInfinity);

    /// <summary>The distance from the key, in its first 64 bits, within which an author asks all peers to keep a claim.</summary>
    public ulong Radius => RadiusFor(ClaimResult.MaxKeepers);

    /// <summary>The distance within which a read asks all peers.</summary>
    public ulong SearchRadius => RadiusFor(SearchedPeers);

    /// <summary>
    /// Estimates the density from the distances of a peer's closest contacts. Hostile ids that crowd around one key are all in the same
    /// bucket, so the estimate is the lowest that results if any one bucket is left out.
    /// </summary>
    /// <param name="self">The peer's id.</param>
    /// <param name="known">The peer's closest contacts, closest first: <see cref="CandidateCount"/>, or all if it has fewer.</param>
    public static KeeperRange Of(PeerId self, Contact[] known)
    {
        if (known.Length <= SampleSize)
            return None;

        var distances = Array.ConvertAll(known, contact => self.DistanceTo(contact.Id));
        return new KeeperRange(
            distances.Select(distance => distance.BucketIndex).Distinct().Min(bucket => EstimateWithout(bucket, distances)) / Bias);
    }

    /// <summary>Returns the expected number of keepers that are closer to a key than a peer.</summary>
    public double ExpectedCloser(in PeerId key, in PeerId peer) => key.DistanceTo(peer).Prefix / TwoTo64 * Density;

    /// <summary>Whether a peer is in the range of a key.</summary>
    public bool Contains(in PeerId key, in PeerId peer) => ExpectedCloser(key, peer) < ClaimResult.MaxKeepers;

    /// <summary>Whether a peer should keep the claims of a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="peer">The peer.</param>
    /// <param name="closerCount">The number of known keepers that are closer to the key.</param>
    public bool IsKeeper(in PeerId key, in PeerId peer, int closerCount) =>
        closerCount < ClaimResult.MaxKeepers || Contains(key, peer);

    /// <summary>
    /// Returns a peer's rank among the keepers of a key, which is normally the number of closer keepers. If there are far more than
    /// expected, they may be hostile and silent, so the rank is the expected number instead.
    /// </summary>
    public int RankOf(in PeerId key, in PeerId peer, int closerCount)
    {
        var expected = ExpectedCloser(key, peer);
        var isPlausible = closerCount <= 4 + (2 * expected);
        return isPlausible ? closerCount : (int)expected;
    }

    private ulong RadiusFor(double keepers) => (ulong)Math.Min(keepers / Density * TwoTo64, ulong.MaxValue);

    /// <summary>Estimates the number of peers without one bucket: n - 1 of them are expected within the distance of the nth.</summary>
    private static double EstimateWithout(int bucket, Distance[] distances)
    {
        var last = default(Distance);
        var count = 0;
        for (var i = 0; i < distances.Length && count < SampleSize; i++)
        {
            if (distances[i].BucketIndex != bucket)
            {
                last = distances[i];
                count++;
            }
        }

        if (count < 2)
            return double.MaxValue;

        // The part of the id space that belongs to the bucket is left out, too: 2^bucket ids, scaled to 64-bit prefixes.
        var covered = last.Prefix + 1.0 - (last.BucketIndex > bucket ? Math.ScaleB(1, bucket - PeerId.Bits + 64) : 0);
        return (count - 1) * TwoTo64 / covered;
    }
}
