using System.Numerics;
using HyperToken.Overlay;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Warm;

/// <summary>
/// Generates routing tables that look as if all peers had joined and run two maintenance rounds. A joining peer looks up points all over
/// the id space, so it learns about existing peers evenly over the id range of a bucket. It also adopts some contacts from other peers'
/// tables. The earliest of the other peers fill the rest of the bucket. Near buckets contain all existing peers.
/// </summary>
internal sealed class WarmTableGenerator
{
    private const int TriesPerContact = 16;

    /// <summary>
    /// Joins overlap, so a peer also meets some that join just after it. With 118, the 100th peer chooses from about the first 118.
    /// </summary>
    private const int PoolPercent = 118;

    /// <summary>
    /// Of 1,024 contacts in the farthest bucket, this many are adopted from other peers' tables. Each nearer bucket has fewer.
    /// </summary>
    private const int AdoptedInFarthestBucket = 360;
    private const int AdoptedDecreasePerDepth = 60;
    private const int MinAdopted = 110;

    private readonly SimulationWorld _world;
    private readonly Generation[] _generations;
    private readonly WarmTable?[] _tables;
    private readonly WarmTable.Network _network;
    private readonly int _k;

    public WarmTableGenerator(SimulationWorld world, Instant now)
    {
        _world = world;
        _network = new WarmTable.Network(world.Contacts, world.Links, now);
        _k = world.Options.K;
        _tables = new WarmTable?[world.Contacts.Length];

        // Generation g consists of the first 2^g peers, and the last one of all peers.
        var count = BitOperations.Log2((uint)Math.Max(1, world.Contacts.Length - 1)) + 2;
        _generations = new Generation[count];
        Parallel.For(0, count, Parallelism, g => _generations[g] = new Generation(world.Contacts, Math.Min(1 << g, world.Contacts.Length)));
    }

    private ParallelOptions Parallelism => new() { MaxDegreeOfParallelism = _world.Workers.Length };

    /// <summary>Generates the tables in order of joining, because a peer may adopt contacts from tables of earlier generations.</summary>
    /// <param name="report">Receives the number of finished tables.</param>
    /// <param name="stop">Stops early. The remaining peers then have no table.</param>
    /// <returns>The tables by peer index.</returns>
    public WarmTable?[] Generate(Action<int> report, CancellationToken stop)
    {
        const int Step = 16_384;
        for (var first = 0; first < _tables.Length && !stop.IsCancellationRequested;)
        {
            // A step must not cross the end of a generation, because the next generation reads the complete tables of the one
            // before.
            var last = Math.Min(
                _tables.Length, Math.Min(first + Step, first == 0 ? 1 : (int)BitOperations.RoundUpToPowerOf2((uint)first + 1)));
            var finishedTables = first == 0 ? 0 : 1 << BitOperations.Log2((uint)first);
            Parallel.For(first, last, Parallelism, peer => _tables[peer] = GenerateTable(peer, finishedTables));
            first = last;
            report(last);
        }

        return _tables;
    }

    private WarmTable GenerateTable(int peer, int finishedTables)
    {
        var random = new RandomSource(
            Engine.StatelessRandom.Bits(_world.Options.Seed ^ Engine.StatelessRandom.Salt("table"), (ulong)peer, 0));
        var pool = (int)Math.Min(_tables.Length, ((peer + 1L) * PoolPercent / 100) + 1);

        // The smallest generation that contains the whole pool.
        var early = _generations[Math.Min(_generations.Length - 1, BitOperations.Log2((uint)Math.Max(1, pool - 1)) + 1)];
        var all = _generations[^1];
        var prefix = _world.Contacts[peer].Id.Prefix;
        var buckets = new List<int[]>();
        var ownEarly = early.Root;
        var ownAll = all.Root;
        for (var depth = 0; ownAll.Count > 1; depth++)
        {
            (ownEarly, var otherEarly) = early.Split(ownEarly, prefix, depth);
            (ownAll, var otherAll) = all.Split(ownAll, prefix, depth);
            var bucket = new BucketBuilder(_k, prefix, depth);
            if (otherAll.Count > _k && otherEarly.Count > _k)
                Fill(ref bucket, early, otherEarly, ownEarly, pool, finishedTables, random);
            if (!bucket.IsFull)
                bucket.AddEarliest(all, otherAll);

            buckets.Add([.. bucket.Chosen]);
            random.Shuffle(buckets[^1].AsSpan());
        }

        while (buckets.Count > 0 && buckets[^1].Length == 0)
            buckets.RemoveAt(buckets.Count - 1);

        RoutingTableHoles.Punch(buckets, _world.Options.Holes, random);
        return new WarmTable(_network, peer, buckets);
    }

    private void Fill(
        ref BucketBuilder bucket, Generation early, PrefixRange others, PrefixRange own, int pool, int finishedTables, RandomSource random)
    {
        var adoptedShare = Math.Max(MinAdopted, AdoptedInFarthestBucket - (AdoptedDecreasePerDepth * bucket.Depth));
        for (var tries = TriesPerContact * _k; tries > 0 && !bucket.IsFull; tries--)
        {
            var isAdopted = random.Next(1024) < adoptedShare;
            if (isAdopted && AdoptContact(early, own, bucket.Depth, finishedTables, random) is { } contact)
            {
                bucket.TryAdd(contact, _world.Contacts[contact].Id.Prefix);
                continue;
            }

            var place = others.First + random.Next(others.Count);
            if (early[place] < pool)
                bucket.TryAddEvenly(early[place], early.PrefixAt(place));
        }
    }

    /// <summary>Returns a random contact from the same bucket of an earlier peer in <paramref name="own"/>, or null.</summary>
    private int? AdoptContact(Generation early, PrefixRange own, int depth, int finishedTables, RandomSource random)
    {
        if (own.Count == 0)
            return null;

        var acquaintance = early[own.First + random.Next(own.Count)];
        if (acquaintance >= finishedTables || _tables[acquaintance] is not { } table)
            return null;

        var size = table.SizeAt(depth);
        return size == 0 ? null : table.PeerAt(depth, random.Next(size));
    }
}

/// <summary>A range of a <see cref="Generation"/>: the peers whose ids share a prefix.</summary>
internal readonly record struct PrefixRange(int First, int Count);
