using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Kademlia;

/// <summary>
/// The parameters of a routing table and its lookups.
/// Simulations start from the defaults here and apply their options. Live peers take their defaults from <c>reference.conf</c>.
/// </summary>
/// <param name="K">The size of a bucket and of a lookup's result: 1 to 255, 20 by default.</param>
/// <param name="Alpha">The number of queries that a lookup keeps in flight: 1 to 32, 3 by default.</param>
public sealed record KademliaSettings(int K = 20, int Alpha = 3)
{
    /// <summary>Creates the default settings. Lookups raise k and α while queries fail, unless the value is set explicitly.</summary>
    public KademliaSettings()
        : this(K: 20)
    {
        AdaptsK = true;
        AdaptsAlpha = true;
    }

    /// <summary>
    /// The size of a bucket and of a lookup's result: 1 to 255, 20 by default. An explicit value does not adapt to failures.
    /// </summary>
    public int K
    {
        get; init
        {
            field = value;
            AdaptsK = false;
        }
    } = K;

    /// <summary>
    /// The number of queries that a lookup keeps in flight: 1 to 32, 3 by default. Near its target, a lookup may query all K closest peers
    /// at once. An explicit value does not adapt to failures.
    /// </summary>
    public int Alpha
    {
        get; init
        {
            field = value;
            AdaptsAlpha = false;
        }
    } = Alpha;

    /// <summary>Whether lookups query more than the <see cref="K"/> closest contacts while queries fail.</summary>
    internal bool AdaptsK { get; private init; }

    /// <summary>Whether lookups keep more than <see cref="Alpha"/> queries in flight while queries fail.</summary>
    internal bool AdaptsAlpha { get; private init; }

    /// <summary>The number of new contacts that may wait for a place in a full bucket, 0 to 255.</summary>
    public int ReplacementCacheSize { get; init; } = 8;

    /// <summary>The number of evicted contacts to keep and ping again later, 0 to 1,000.</summary>
    public int DormantSize { get; init; } = 64;

    /// <summary>
    /// The number of consecutive failures after which a contact is evicted, 1 to 255. A refused connection evicts it at once.
    /// </summary>
    public int MaxFailures { get; init; } = 3;

    /// <summary>
    /// The time after which a lookup with an unanswered query asks another peer. A late response still counts. If all contacts respond
    /// quickly, a lookup may wait only half as long.
    /// </summary>
    public TimeSpan QueryTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The time after which an unanswered query has failed. It must not be below <see cref="QueryTimeout"/>. If all contacts respond
    /// quickly, a lookup may go on without the response after a quarter of this time. On full lines, it may wait four times as long.
    /// </summary>
    public TimeSpan QueryGiveUp { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The number of queries after which a lookup ends with what it has found, at least K. It stops lookups that lying peers
    /// would keep busy.
    /// </summary>
    public int MaxQueries { get; init; } = 400;

    /// <summary>
    /// The number of paths (chains of peers in which each names the next) that a lookup follows to their end, so that hostile peers cannot
    /// capture it. With 1 it queries only the closest contacts. Lookups of fewer than K contacts follow at most 2.
    /// </summary>
    public int Paths { get; init; } = 3;

    /// <summary>The number of paths for lookups of fewer than K contacts, such as refreshes.</summary>
    internal int NarrowPaths => Math.Min(Paths, 2);

    /// <summary>
    /// The maximum number of contacts of one network (IPv4: /24, IPv6: /48, or a domain) in a bucket and its replacement cache, at least 1.
    /// Private addresses and the peer's own network are exempt, also from <see cref="MaxPerNetwork"/>.
    /// </summary>
    public int MaxPerNetworkInBucket { get; init; } = 2;

    /// <summary>The maximum number of contacts of one network in the table, at least 1. Further ones enter only empty buckets.</summary>
    public int MaxPerNetwork { get; init; } = 10;

    /// <summary>The time after which an unanswered ping has failed.</summary>
    public TimeSpan PingTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The maximum number of pings in flight for one routing table, at least 1.</summary>
    public int MaxPings { get; init; } = 64;

    /// <summary>A contact seen within this time is not pinged when a newcomer finds its bucket full.</summary>
    public TimeSpan FreshFor { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// The interval at which one evicted contact and one contact not seen within <see cref="FreshFor"/> are pinged. Leaves skip this.
    /// The default is 5 s; with it, the second kind is pinged only every fourth time while no contact fails.
    /// </summary>
    public TimeSpan ProbeInterval
    {
        get => ConfiguredProbeInterval ?? TimeSpan.FromSeconds(5);
        init => ConfiguredProbeInterval = value;
    }

    /// <summary>The user's interval, or null for the default.</summary>
    internal TimeSpan? ConfiguredProbeInterval { get; init; }

    /// <summary>
    /// A bucket that has had no new contact and no refresh for this long is refreshed (Maymounkov and Mazières 2002, section 2.3).
    /// </summary>
    public TimeSpan BucketRefresh { get; init; } = TimeSpan.FromHours(1);

    /// <summary>
    /// The minimum interval between snapshots of the routing table that only update round trips. A snapshot is published at once when a
    /// contact is added, evicted or suspected.
    /// </summary>
    public TimeSpan SnapshotInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The number of bits that divide a bucket's id range into 8 equal parts, its sub-prefixes. Refreshes and replacements spread contacts
    /// evenly over them.
    /// </summary>
    public const int SubPrefixBits = 3;

    /// <summary>The number of sub-prefixes in a bucket.</summary>
    public const int SubPrefixes = 1 << SubPrefixBits;

    /// <summary>A sub-prefix with fewer contacts than this is thin, and is refreshed.</summary>
    public int ThinBelow => Math.Max(1, K / SubPrefixes);

    /// <summary>The number of contacts to look for when refreshing one sub-prefix.</summary>
    public int RefreshWidth => ThinBelow;

    /// <summary>
    /// The maximum number of contacts in a response to FIND_NODE. It is twice K, so that a response still has K live contacts when half of
    /// them are dead.
    /// </summary>
    public int AnswerSize => Math.Min(2 * K, byte.MaxValue);

    /// <summary>
    /// Returns the number of contacts to request in a lookup for the <paramref name="width"/> closest peers. A refresh, whose width is
    /// below K, needs just a few: it takes any live contacts, and asks one peer after another.
    /// </summary>
    internal int ResponseSizeFor(int width) => width < K ? Math.Min(K, 3 * width) : AnswerSize;

    /// <summary>Returns the number of the table's contacts with which a lookup of the given width begins.</summary>
    internal int InitialContactsFor(int width) => Math.Min(K, ResponseSizeFor(width));

    /// <summary>The maximum number of unqueried contacts that a lookup remembers. The farthest are forgotten first.</summary>
    public int MaxCandidates => Math.Max(64, 8 * K);

    /// <summary>The equivalent of <see cref="MaxCandidates"/> for lookups of fewer than K contacts, such as refreshes.</summary>
    internal int MaxNarrowCandidates => Math.Max(64, 2 * K);

    /// <summary>The maximum number of contacts in a routing table.</summary>
    public int MaxContacts => PeerId.Bits * K;

    /// <summary>Returns the default settings with the k and α that a user has set, if any.</summary>
    internal static KademliaSettings Of(int? k, int? alpha)
    {
        var defaults = new KademliaSettings();
        return new KademliaSettings(k ?? defaults.K, alpha ?? defaults.Alpha) { AdaptsK = k is null, AdaptsAlpha = alpha is null };
    }
}
