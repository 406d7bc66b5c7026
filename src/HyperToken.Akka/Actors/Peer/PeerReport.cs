using HyperToken.Actors;
using HyperToken.Links;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;
using HyperToken.Runtime;

namespace HyperToken.Peers;

/// <summary>A snapshot of a peer's state.</summary>
/// <param name="Self">The peer's contact record.</param>
/// <param name="Table">Its routing table.</param>
/// <param name="Links">The contacts it has open links to.</param>
/// <param name="Counters">Its counters since it started or last crashed.</param>
/// <param name="FrameErrors">Frames it has rejected, by kind of error.</param>
/// <param name="RunningLookups">Lookups that have not ended.</param>
/// <param name="EstimatedPeers">
/// Its estimate of the network's size, itself included; 0 while it has none. A leaf uses its supernodes' estimate.
/// </param>
/// <param name="Traffic">The traffic of its links since it started or last crashed, including closed links.</param>
/// <param name="LinkReports">Its open links, one by one.</param>
/// <param name="WaitingBroadcasts">The peer's own messages that wait to be published.</param>
/// <param name="Strategy">
/// The strategy it follows; <see cref="RoutingStrategy.Auto"/> while the size of the network has not been seen.
/// </param>
/// <param name="Role">Its role, in a network that has roles.</param>
public sealed record PeerReport(
    Contact Self,
    NeighbourSnapshot Table,
    IReadOnlyList<Contact> Links,
    PeerCounters Counters,
    IReadOnlyDictionary<FrameError, long> FrameErrors,
    int RunningLookups,
    int EstimatedPeers,
    LinkTraffic Traffic,
    IReadOnlyList<LinkReport> LinkReports,
    int WaitingBroadcasts,
    RoutingStrategy Strategy,
    RoleReport? Role)
{
    /// <summary>The time of the snapshot, on the same clock as the times in <see cref="Table"/>.</summary>
    public Instant Time { get; init; }

    /// <summary>How long the peer has been running. A restart after a crash does not reset it.</summary>
    public TimeSpan Uptime { get; init; }

    /// <summary>The longest that broadcasts have waited for the peer's line lately.</summary>
    internal TimeSpan LineDelay { get; init; }

    internal LatestLoss? LatestLoss { get; init; }

    /// <summary>The longest backlog among the subscribers of the peer's events.</summary>
    internal long SubscriberBacklogBytes { get; init; }

    /// <inheritdoc cref="Subscribers.Dropped"/>
    internal long DroppedForSubscribers { get; init; }

    internal ValidationReport Validation { get; init; } = ValidationReport.None;

    /// <summary>The name of the peer's region, or null.</summary>
    internal string? Region { get; init; }

    /// <summary>The sections that the peer's protocols have added, each of a type that its protocol knows.</summary>
    internal IReadOnlyList<object> Sections { get; init; } = [];

    internal LifeCycleReport LifeCycle { get; init; } = new(LifeStage.Joining, []);

    /// <summary>The peer's store of claims, or null if it has not been used yet.</summary>
    internal Overlay.Claims.StoreFigures? Claims { get; init; }

    /// <inheritdoc cref="Overlay.Claims.ClaimExchange.IsEstablished"/>
    internal bool IsEstablishedKeeper { get; init; }
}
