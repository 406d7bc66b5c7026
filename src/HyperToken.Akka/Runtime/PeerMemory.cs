using HyperToken.Configuration;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;

namespace HyperToken.Runtime;

/// <summary>
/// The state from which a peer's actors restart after a crash. The routing table restarts from its last snapshot, and the role from its
/// leaves or supernodes. The peer restarts with its bootstrap peers, the messages it has seen, and a new incarnation number.
/// </summary>
internal sealed class PeerMemory
{
    private volatile NeighbourSnapshot _table;
    private volatile IReadOnlyList<Contact>? _seeds;
    private volatile Contact _self;
    private volatile string _addressForClients;
    private volatile RoleSnapshot? _role;
    private volatile RoleMetrics? _roleMetrics;
    private volatile RoutingStrategy _strategy;
    private volatile bool _isStrategyAutomatic;
    private volatile bool _mustStayServer;
    private volatile BanList _bans = BanList.Empty;
    private ulong _roleIncarnation;
    private ulong _incarnation = ClockSequenceNumber;

    public PeerMemory(Contact self, HyperTokenSettings settings)
    {
        _self = self;
        _addressForClients = self.Address;
        _strategy = settings.Peer.Strategy;
        _isStrategyAutomatic = _strategy == RoutingStrategy.Auto;
        _table = NeighbourSnapshot.Empty(self.Id, settings.Peer.Kademlia.K);
        SeenUnicasts = new SeenCache(settings.Peer.Broadcast.SeenWindow, settings.Peer.Broadcast.SeenCapacity);
        Messages = new MessageMemory(settings.Peer.Broadcast.Repair);

        // A peer with an unsigned contact shares its envelopes with the other peers of its process, so an archive would save no memory.
        if (self.IsSigned)
            Messages.UseArchive();
    }

    /// <summary>
    /// The time in microseconds, as a start value for counters that must increase across process restarts. No counter grows faster than
    /// this clock.
    /// </summary>
    public static ulong ClockSequenceNumber => (ulong)(DateTimeOffset.UtcNow.Ticks / TimeSpan.TicksPerMicrosecond);

    /// <summary>The peer's latest contact record.</summary>
    public Contact Self
    {
        get => _self;
        set => _self = value;
    }

    /// <summary>The peer's address, or none while that is provisional: clients would send their tokens there.</summary>
    public string AddressForClients
    {
        get => _addressForClients;
        set => _addressForClients = value;
    }

    /// <summary>
    /// The role, with its supernodes or leaves, as last published; null in a network without roles, and before a role was published.
    /// </summary>
    public RoleSnapshot? Role
    {
        get => _role;
        set => _role = value;
    }

    /// <summary>
    /// The strategy the peer follows; <see cref="RoutingStrategy.Auto"/> until the size of the network was seen for the first time.
    /// </summary>
    public RoutingStrategy Strategy
    {
        get => _strategy;
        set => _strategy = value;
    }

    /// <summary>Whether the size of the network decides on the strategy.</summary>
    public bool IsStrategyAutomatic
    {
        get => _isStrategyAutomatic;
        set => _isStrategyAutomatic = value;
    }

    /// <summary>Whether the peer keeps state for others, and so does not become a leaf if nobody can dial it.</summary>
    public bool MustStayServer
    {
        get => _mustStayServer;
        set => _mustStayServer = value;
    }

    /// <summary>The latest supernode score and estimate of the network's size.</summary>
    public RoleMetrics? RoleMetrics
    {
        get => _roleMetrics;
        set => _roleMetrics = value;
    }

    public BanList Bans
    {
        get => _bans;
        set => _bans = value;
    }

    /// <summary>The routing table as last published.</summary>
    public NeighbourSnapshot Table
    {
        get => _table;
        set => _table = value;
    }

    /// <summary>The bootstrap peers, or null before the peer has joined.</summary>
    public IReadOnlyList<Contact>? Seeds
    {
        get => _seeds;
        set => _seeds = value;
    }

    /// <summary>The direct messages seen, so that none is delivered again after a restart. For the peer's actor alone.</summary>
    public SeenCache SeenUnicasts { get; }

    /// <summary>The broadcasts seen, and those kept to be sent again. For the peer's actor alone.</summary>
    public MessageMemory Messages { get; }

    /// <summary>When the peer started for the first time. For the peer's actor alone.</summary>
    public Instant FirstStartedAt { get; private set; } = Instant.Never;

    /// <summary>Records a start or restart. <see cref="FirstStartedAt"/> keeps the first.</summary>
    public void RecordStart(Instant now)
    {
        FirstStartedAt = Instant.Min(FirstStartedAt, now);
        Messages.Begin(now);
    }

    /// <summary>Returns a number that increases even across process restarts, so that sequence numbers can start again.</summary>
    public ulong NextIncarnation() => Interlocked.Increment(ref _incarnation);

    /// <summary>Counts the starts of the role's actor from 1, so that each gets a different random seed.</summary>
    public ulong NextRoleIncarnation() => Interlocked.Increment(ref _roleIncarnation);
}
