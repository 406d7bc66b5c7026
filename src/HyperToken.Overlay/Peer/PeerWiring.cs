using HyperToken.Overlay.Broadcast.Validation;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Connects the components of a peer. This is the only place that decides which component receives which signal. Hosts just
/// look up the addressees here, so a simulated peer and a live one behave the same.
/// </summary>
internal static class PeerWiring
{
    /// <summary>Returns the parts of a peer that receive a signal.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The signal has no addressee, because a new signal was not wired.</exception>
    public static PeerPart AddresseesOf(PeerSignal signal) => signal switch
    {
        // Lookups, links and frames report what they learn about contacts to the routing table.
        ContactSeen or ContactsSeen or RoundTripMeasured or PingAnswered => PeerPart.Table,
        ContactSuspected or ContactDistrusted => PeerPart.Table | PeerPart.Role,
        ContactFailed or QueryReceived => PeerPart.Table,
        ProbeAll or BucketTouched or SettleTable => PeerPart.Table,

        // The routing table feeds the peer, and through it broadcasts, answers and further lookups.
        SnapshotPublished => PeerPart.Peer | PeerPart.Role,
        TableSettled or TableRestarted or ProbesFinished or BucketStale => PeerPart.Peer,
        ContactReturned or ContactOverSubnetLimit => PeerPart.Peer,
        ContactAdded or ContactEvicted => PeerPart.Peer | PeerPart.Application,

        LookupRequested or QueryAnswered => PeerPart.Lookups,
        LookupCompleted { Purpose: LookupPurpose.Application } => PeerPart.Peer | PeerPart.Application,
        LookupCompleted or LeafLocated => PeerPart.Peer,

        // An unreachable contact leaves the routing table and fails in running lookups. The peer may reroute the unsent frame.
        SendFailed => PeerPart.Peer | PeerPart.Table | PeerPart.Lookups | PeerPart.Role,
        LinkWanted or LinkUnwanted => PeerPart.Links,
        LinkOpened { RoundTrip: not null } => PeerPart.Peer | PeerPart.Table | PeerPart.Role | PeerPart.Application,
        LinkOpened => PeerPart.Peer | PeerPart.Role | PeerPart.Application,
        LinkClosed { Lost: true } => PeerPart.Peer | PeerPart.Table | PeerPart.Lookups | PeerPart.Role | PeerPart.Application,
        LinkClosed => PeerPart.Peer | PeerPart.Role | PeerPart.Application,

        // The role decides whether the peer is in the mesh of supernodes, which determines its contact record and how broadcasts
        // reach it.
        RoleStarted or RoleFrameReceived => PeerPart.Role,
        LinksInUse or Loss.LossChanged => PeerPart.Role,
        MeshEntered => PeerPart.Peer | PeerPart.Role,
        RolePublished or MeshWanted or NeighboursWanted or SupernodeAnswered => PeerPart.Peer,
        SendQueuesWanted => PeerPart.Links,
        SendQueuesSampled { ForBroadcasts: true } => PeerPart.Peer,
        SendQueuesSampled => PeerPart.Role,

        // The role estimates the size of the network and chooses a strategy. The peer applies it.
        StrategyWanted => PeerPart.Role,
        StrategyChosen => PeerPart.Peer,
        StrategyChanged => PeerPart.Role | PeerPart.Application,
        MeshUnwanted => PeerPart.Peer | PeerPart.Table,
        SelfChanged => PeerPart.Peer | PeerPart.Table | PeerPart.Links,
        RoleChanged => PeerPart.Application,

        // A peer finds the address at which its neighbours can dial it. If there is none, it becomes a leaf.
        DialBackWanted or LocalAddressLost => PeerPart.Links,
        DialBackEnded or DialBackReceived or MachineChanged => PeerPart.Peer,
        ReachabilityInDoubt => PeerPart.Role,
        AddressFound or ReachabilityMeasured => PeerPart.Peer | PeerPart.Role | PeerPart.Links,

        JoinCompleted => PeerPart.Peer | PeerPart.Role | PeerPart.Application,

        // In PartReceived and PartsGivenUp, a part is a chunk of a large broadcast.
        MaintenanceCompleted or ReachKnown or BroadcastProgressed or PartReceived or PartsGivenUp or LocateCompleted =>
            PeerPart.Application,

        // Requests and their responses are direct messages. The host runs the handlers.
        SendCompleted => PeerPart.Peer | PeerPart.Application,
        RequestPartArrived => PeerPart.Peer,
        RequestReceived or RequestCompleted => PeerPart.Application,
        ClaimCompleted or ClaimConflict or Broadcast.Repair.BroadcastsLost => PeerPart.Application,
        Broadcast.Repair.PeerWoke or Broadcast.Offline.NetworkExpected => PeerPart.Peer,
        Broadcast.Repair.AbsenceNoticed => PeerPart.Application,
        Broadcast.TooLongReceived or Broadcast.RefusedAsTooLong => PeerPart.Application,

        // The host runs what may block: the file of claims, and the validator for claims.
        Claims.ClaimBatch or Claims.ClaimToJudge => PeerPart.Claims,
        Claims.ClaimBatchDone or Claims.ClaimJudged => PeerPart.Peer,

        // The host calls the application's validator, which may take its time.
        ValidationWanted or BroadcastsDeclined or DirectMessageUndecided or AuthorMuted => PeerPart.Application,
        Validated => PeerPart.Peer,

        // A channel dispatches the signals of its own broadcasts itself.
        Channels.ChannelSignal => PeerPart.Application,
        Channels.ChannelInput => PeerPart.Peer,
    };
}

/// <summary>The parts of a peer. Each component has one owner: an actor, or a field of a simulated peer.</summary>
[Flags]
internal enum PeerPart
{
    /// <summary>No part.</summary>
    None = 0,

    /// <summary><see cref="PeerComponent"/>: frames, broadcasts, joining and maintenance.</summary>
    Peer = 1,

    /// <summary><see cref="RoutingTableComponent"/>.</summary>
    Table = 2,

    /// <summary>Every running <see cref="LookupComponent"/>.</summary>
    Lookups = 4,

    /// <summary>The owner of the links.</summary>
    Links = 8,

    /// <summary>The application that uses the peer.</summary>
    Application = 16,

    /// <summary><see cref="Supernode.SupernodeComponent"/>, in networks that have roles.</summary>
    Role = 32,

    /// <summary>The host's file of claims and its validator for claims, if it has them.</summary>
    Claims = 64,
}
