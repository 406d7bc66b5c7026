namespace HyperToken.Benchmarks.Protocol;

/// <summary>
/// The shapes of the measured tables. With random ids, only about log2(N / 20) buckets of 20 fill up. A table of 1,000 contacts therefore
/// needs either constructed ids (20 in each of the 50 farthest buckets) or larger buckets.
/// </summary>
public enum TableShape
{
    /// <summary>Random ids, k = 20: the table of a peer in a network of about 10,000.</summary>
    Random200,

    /// <summary>Constructed ids, k = 20: 50 full buckets.</summary>
    Placed1000,

    /// <summary>Random ids, k = 128: a few long buckets, which is the harder case for sorting.</summary>
    Wide1000,
}
