using HyperToken.Configuration;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;

namespace HyperToken.Clustering;

/// <summary>The options for the peer of a cluster node. Every option has a default.</summary>
public sealed record ClusterPeerOptions
{
    /// <summary>The cluster role of the members that run a peer. By default, all members do.</summary>
    public string? Role { get; init; }

    /// <summary>
    /// The key pair that determines the peer's id. By default the peer gets a new one at each start, as the node gets a new identity in the
    /// cluster.
    /// </summary>
    public KeyPair? Keys { get; init; }

    /// <summary>
    /// The address at which peers outside the cluster can connect to this node: <c>ws://host:port/overlay</c> or <c>wss://…</c>. A listener
    /// of HyperToken.Relay has to serve it. By default only members of the cluster can connect.
    /// </summary>
    public string? Address { get; init; }

    /// <summary>The settings of the peer. By default, those of the actor system's configuration.</summary>
    public HyperTokenSettings? Settings { get; init; }

    /// <inheritdoc cref="PeerOptions.Validator"/>
    public Func<EnvelopeBody, CancellationToken, ValueTask<MessageVerdict>>? Validator { get; init; }

    /// <inheritdoc cref="PeerOptions.ClaimValidator"/>
    public Func<Claim, CancellationToken, ValueTask<MessageVerdict>>? ClaimValidator { get; init; }
}
