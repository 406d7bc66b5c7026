using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// The settings of a peer.
/// Simulations start from the defaults here and apply their options. Live peers take their defaults from <c>reference.conf</c>.
/// </summary>
public sealed record PeerSettings
{
    /// <summary>How the peer organises its network.</summary>
    public RoutingStrategy Strategy { get; init; } = RoutingStrategy.Kademlia;

    /// <summary>The routing table and its lookups.</summary>
    public KademliaSettings Kademlia { get; init; } = new();

    /// <summary>Broadcasts.</summary>
    public BroadcastSettings Broadcast { get; init; } = new();

    /// <summary>Supernodes and leaves.</summary>
    public SupernodeSettings Supernode { get; init; } = new();

    /// <summary>The automatic choice of a strategy.</summary>
    public AutoSettings Auto { get; init; } = new();

    /// <summary>The locate records kept for other peers. Each names the supernodes of a leaf.</summary>
    public RecordSettings Records { get; init; } = new();

    /// <summary>The claims that this peer stores as a keeper.</summary>
    public ClaimSettings Claims { get; init; } = new();

    /// <summary>Whether messages are signed, and whether unsigned ones are accepted. A peer without a key signs nothing.</summary>
    public SignaturePolicy Signatures { get; init; } = SignaturePolicy.On;

    /// <summary>The number of lookups that joining runs in parallel, 1 to 64. Periodic maintenance runs one at a time.</summary>
    public int RefreshParallelism { get; init; } = 4;

    /// <summary>
    /// The interval at which the peer looks up its own id and refreshes sparsely populated parts of its buckets. The interval grows up to
    /// tenfold while there is almost no churn. The default of 30 s grows to an hour while there is none at all.
    /// </summary>
    public TimeSpan MaintenanceInterval
    {
        get => ConfiguredMaintenanceInterval ?? TimeSpan.FromSeconds(30);
        init => ConfiguredMaintenanceInterval = value;
    }

    /// <summary>The user's interval, or null for the default.</summary>
    internal TimeSpan? ConfiguredMaintenanceInterval { get; init; }

    /// <summary>The interval at which the routing table is updated with the known contacts that have sent frames.</summary>
    public TimeSpan SeenFlushInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The interval at which a peer without contacts tries its bootstrap peers again.</summary>
    public TimeSpan RejoinInterval { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The maximum time for delivering a routed (direct) message, or one chunk of a large one.</summary>
    public TimeSpan RouteTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The maximum number of hops of a routed message, 1 to 255.</summary>
    public int RouteTimeToLive { get; init; } = 16;

    /// <summary>The maximum number of routed messages in flight through this peer, its own included. Further ones are refused.</summary>
    public int MaxRoutes { get; init; } = 4096;

    internal Channels.ChannelSettings Channels { get; init; } = new();

    /// <summary>How many of the application's calls may wait their turn, and for how long.</summary>
    internal CallSettings Calls { get; init; } = new();

    /// <summary>The maximum number of links that a peer opens under the naive strategy, at least 1.</summary>
    public int MaxNaiveLinks { get; init; } = 128;

    /// <summary>
    /// Whether this peer and its neighbours delay and batch most acknowledgements. The members of a cluster do: over Akka.Remote, an
    /// acknowledgement costs as much as the message.
    /// </summary>
    internal bool DelaysAcks { get; init; }

    /// <summary>
    /// Whether a peer that reaches nobody is really alone, and so keeps no broadcasts for others. Within a process no line can fail, and a
    /// cluster decides itself which members are left.
    /// </summary>
    internal bool KnowsWhoIsLeft
    {
        get => field || DelaysAcks;
        init;
    }

    /// <summary>Whether this peer is a member of a <see cref="Overlay.Broadcast.Signatures.ClosedCluster"/>.</summary>
    internal bool IsInClosedCluster { get; init; }

    /// <summary>Whether the host's links lack encryption, so that a direct message is sealed even for a neighbour.</summary>
    internal bool HasPlainLinks { get; init; }

    /// <summary>Lets a simulated peer, which has no key, seal its direct messages all the same.</summary>
    internal Func<PeerId, IKeyAgreement>? ModelOfKeys { get; init; }

    /// <summary>Whether the peer asks others to dial it, and dials those that ask. The host turns this on for peers on a network.</summary>
    internal bool ChecksReachability { get; init; }

    /// <summary>Whether the peer's links may lose frames. The host turns this on for peers on a network, outside a cluster.</summary>
    internal bool MayLoseFrames { get; init; }

    /// <summary>The address of the peer's listener, if the peer may advertise another one that it finds. Otherwise null.</summary>
    internal string? LocalAddress { get; init; }

    /// <summary>The host's limit on links if opening one takes time, and otherwise 0; see <see cref="Broadcast.Tree.TreeLinks"/>.</summary>
    internal int MaxCostlyLinks { get; init; }

    /// <summary>The region that the host writes into the peer's contact record.</summary>
    internal RegionId Region { get; init; }

    /// <summary>Scales down the large memory limits that have no setting of their own.</summary>
    internal MemoryShare MemoryShare { get; init; }

    /// <summary>
    /// Whether the host writes each pack to disk, and publishers wait for that. If so, even a peer without neighbours lets a pack fill no
    /// longer than usual.
    /// </summary>
    internal bool StoresBroadcasts { get; init; }

    /// <summary>
    /// Adjusts the settings to a peer's address. A peer on a network stores no unsigned records, because anybody could forge
    /// them. A peer that cannot be dialled becomes a leaf and relies on supernodes, whatever strategy the others follow.
    /// </summary>
    public PeerSettings For(Contact self)
    {
        ArgumentNullException.ThrowIfNull(self);
        if (self.Address == Contact.InProcessAddress)
            return this;

        return this with
        {
            Strategy = self.IsDialable ? Strategy : RoutingStrategy.Hybrid,
            Supernode = Supernode with { IsPermanent = Supernode.IsPermanent && self.IsDialable },
            Records = Records with { AcceptsUnsigned = false },
        };
    }
}
