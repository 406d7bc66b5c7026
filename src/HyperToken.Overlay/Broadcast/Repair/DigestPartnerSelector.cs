using System.Runtime.CompilerServices;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// Chooses the contacts that get this peer's digests: a random contact, or the closest contacts in turn. A peer may be in few routing
/// tables, but it is in those of the peers closest to it. So a peer that a broadcast skipped most likely learns of the message from them.
/// Suspects (contacts that have failed to respond) are left out.
/// </summary>
internal static class DigestPartnerSelector
{
    /// <summary>
    /// The number of closest contacts to rotate through: about as many as can get a digest while a message is recent. With fewer, a peer at
    /// the edge of a dense part of the id space could be left out, because it is not among the closest contacts of any neighbour.
    /// </summary>
    private const int ClosestCount = 20;

    // Give up after this many suspects, and choose no contact.
    private const int Tries = 8;

    public static Contact? PickRandom(PeerNeighbours neighbours, RandomSource random) =>
        neighbours.Table.Count > 0
            ? PickRandomFromTable(neighbours.Table, neighbours.Table.Count, random)
            : PickRandomLinked(neighbours, random);

    /// <summary>Returns the closest contact in round 0, the second closest in round 1, and so on, wrapping around.</summary>
    public static Contact? PickNthClosest(PeerNeighbours neighbours, int round, RandomSource random)
    {
        var table = neighbours.Table;
        if (table.Count == 0)
            return PickRandomLinked(neighbours, random);

        // Sort only as many as this round needs.
        var closest = new Closest();
        var found = table.Closest(table.Self, closest[..Math.Min(round + 1, ClosestCount)], skipSuspects: true);
        return found == 0 ? null : closest[round % found];
    }

    private static Contact? PickRandomFromTable(NeighbourSnapshot table, int count, RandomSource random)
    {
        for (var i = 0; i < Tries; i++)
        {
            var index = random.Next(count);
            var depth = PeerId.Bits - 1 - table.LowestBucket;
            while (index >= table.SizeAt(depth))
                index -= table.SizeAt(depth--);

            ref readonly var entry = ref table.BucketAtDepth(depth)[index];
            if (!entry.IsSuspect)
                return entry.Contact;
        }

        return null;
    }

    private static Contact? PickRandomLinked(PeerNeighbours neighbours, RandomSource random)
    {
        var count = neighbours.Linked.Count;
        return count == 0 ? null : neighbours.Linked.ElementAt(random.Next(count));
    }

    [InlineArray(ClosestCount)]
    private struct Closest
    {
        private Contact _first;
    }
}
