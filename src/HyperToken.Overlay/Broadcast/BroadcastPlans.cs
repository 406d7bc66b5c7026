using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Broadcast;

/// <summary>The rules of a broadcast plan that forwards without acknowledgements. Implementations have no state.</summary>
internal interface IBroadcastPlan
{
    /// <summary>Chooses the contacts that a message is forwarded to.</summary>
    /// <param name="neighbours">The peer's routing table and links.</param>
    /// <param name="origin">The message's publisher, which needs no copy.</param>
    /// <param name="from">The contact that the message came from, or null if this peer published it.</param>
    /// <param name="random">The peer's source of randomness.</param>
    /// <param name="nextHops">Receives the contacts, each of them once.</param>
    void ChooseNextHops(PeerNeighbours neighbours, in PeerId origin, Contact? from, RandomSource random, ICollection<Contact> nextHops);
}

/// <summary>
/// The epidemic (gossip) plan. It forwards each message to k contacts, taking one from every bucket of the routing table in random order
/// and starting over until it has enough. So it covers near and far parts of the id space alike. It costs about k copies per peer, and
/// misses peers only by chance.
/// </summary>
internal sealed class EpidemicPlan : IBroadcastPlan
{
    private const int StackBuckets = 64;
    private readonly int _fanOut;

    public EpidemicPlan(int fanOut) => _fanOut = fanOut;

    public void ChooseNextHops(
        PeerNeighbours neighbours, in PeerId origin, Contact? from, RandomSource random, ICollection<Contact> nextHops)
    {
        var table = neighbours.Table;
        var bucketCount = PeerId.Bits - table.LowestBucket;
        Span<short> buckets = bucketCount <= StackBuckets ? stackalloc short[bucketCount] : new short[bucketCount];
        for (var i = 0; i < bucketCount; i++)
            buckets[i] = (short)(table.LowestBucket + i);

        random.Shuffle(buckets);

        // Visit the contacts of each bucket in random order without shuffling them: start at a random index, and advance by a stride
        // that is coprime to the bucket's size.
        Span<Walk> walks = bucketCount <= StackBuckets ? stackalloc Walk[bucketCount] : new Walk[bucketCount];
        for (var i = 0; i < bucketCount; i++)
            walks[i] = Walk.Through(table.Bucket(buckets[i]).Length, random);

        var fromId = from?.Id ?? origin;
        var isExhausted = false;
        while (!isExhausted && nextHops.Count < _fanOut)
        {
            // Each round takes one contact from every bucket that has any left.
            isExhausted = true;
            for (var i = 0; i < bucketCount && nextHops.Count < _fanOut; i++)
            {
                if (NextEligible(table.Bucket(buckets[i]), ref walks[i], origin, fromId) is not { } contact)
                    continue;

                nextHops.Add(contact);
                isExhausted = false;
            }
        }
    }

    private static Contact? NextEligible(ReadOnlySpan<TableEntry> bucket, ref Walk walk, in PeerId origin, in PeerId from)
    {
        while (walk.TryNext(bucket.Length, out var index))
        {
            if (IsEligible(bucket[index], origin, from))
                return bucket[index].Contact;
        }

        return null;
    }

    private static bool IsEligible(in TableEntry entry, in PeerId origin, in PeerId from) =>
        !entry.IsSuspect && entry.Contact.Id != origin && entry.Contact.Id != from;

    /// <summary>Visits every index of a bucket once, in random order.</summary>
    private struct Walk
    {
        private int _start;
        private int _stride;
        private int _steps;

        public static Walk Through(int size, RandomSource random) =>
            size == 0 ? default : new Walk { _start = random.Next(size), _stride = StrideFor(size, random) };

        public bool TryNext(int size, out int index)
        {
            index = 0;
            if (_steps == size)
                return false;

            index = (_start + (_steps++ * _stride)) % size;
            return true;
        }

        private static int StrideFor(int size, RandomSource random)
        {
            var stride = 1 + random.Next(size);
            while (GreatestCommonDivisor(stride, size) != 1)
                stride++;

            return stride;
        }

        private static int GreatestCommonDivisor(int a, int b)
        {
            while (b != 0)
                (a, b) = (b, a % b);

            return a;
        }
    }
}

/// <summary>
/// Flooding: forwards each new message over every link except those to its sender and its origin. It reaches every connected peer.
/// </summary>
internal sealed class NaivePlan : IBroadcastPlan
{
    public void ChooseNextHops(
        PeerNeighbours neighbours, in PeerId origin, Contact? from, RandomSource random, ICollection<Contact> nextHops)
    {
        foreach (var contact in neighbours.Linked)
        {
            if (contact.Id != origin && contact.Id != from?.Id)
                nextHops.Add(contact);
        }
    }
}
