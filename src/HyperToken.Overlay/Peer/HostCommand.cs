using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>What a host (an actor, the simulator or a test) tells a <see cref="PeerComponent"/> to do.</summary>
internal closed record HostCommand
{
    /// <summary>
    /// Joins a network through bootstrap peers. Without any, the peer is the first of its network. A <see cref="JoinCompleted"/> signal
    /// follows.
    /// </summary>
    internal sealed record Join(IReadOnlyList<Contact> Seeds) : HostCommand;

    /// <summary>Sends all buffered messages, and notifies all linked peers that this peer is leaving.</summary>
    internal sealed record Leave : HostCommand;

    /// <summary>Pings all contacts and refreshes the routing table. A <see cref="MaintenanceCompleted"/> signal follows.</summary>
    internal sealed record Maintain : HostCommand;

    /// <summary>
    /// Changes the strategy, or lets it follow the size of the network. Broadcasts in flight continue with the plan they name, and links
    /// stay open for <see cref="RepairSettings.Window"/>, so nothing is lost or delivered twice. If the strategy changes, a
    /// <see cref="StrategyChanged"/> signal follows.
    /// </summary>
    internal sealed record SwitchStrategy(RoutingStrategy Wanted) : HostCommand;

    /// <summary>Keeps the peer from becoming a leaf if nobody can dial it, because it keeps state for others.</summary>
    internal sealed record StayServer : HostCommand;

    /// <summary>Holds the application's messages back from now on, until the host has answered <see cref="ValidationWanted"/>.</summary>
    internal sealed record UseValidator : HostCommand;

    /// <summary>Bans these peers from now on, in place of those that were banned before.</summary>
    internal sealed record UseBans(BanList Bans) : HostCommand;

    /// <summary>Gives the claims their store. It has to precede all frames.</summary>
    internal sealed record HostClaims(ClaimHosting Hosting) : HostCommand;

    /// <inheritdoc cref="ClaimCatchUp"/>
    internal sealed record CatchUpOnClaims : HostCommand;

    /// <inheritdoc cref="ClaimExchange.SetDraining"/>
    internal sealed record SetDraining(bool IsDraining) : HostCommand;

    /// <inheritdoc cref="ClaimExchange.UseStore"/>
    internal sealed record UseClaimStore(Func<ClaimStore, object> Work, Action<object?> Then) : HostCommand;

    /// <inheritdoc cref="PeerDispatcher.BeforeLinkOpens"/>
    internal sealed record ExpectLink : HostCommand;

    /// <inheritdoc cref="ClosedCluster.OnLinkUp"/>
    internal sealed record TrustLink(Contact Remote, LinkTrust Trust, LinkAbilities Abilities) : HostCommand;

    /// <inheritdoc cref="ClosedCluster.OnArchiveStarted"/>
    internal sealed record RequireSignatures : HostCommand;

    /// <inheritdoc cref="BroadcastRouter.SendOfferedMessages"/>
    internal sealed record SendOfferedMessages : HostCommand;
}
