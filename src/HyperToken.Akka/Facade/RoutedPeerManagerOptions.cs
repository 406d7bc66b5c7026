using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;

namespace HyperToken;

/// <summary>
/// The options of a <see cref="RoutedPeerManager"/>. They override the actor system's configuration: the strategy always, and each group of
/// settings as a whole if it is given. Everything else comes from the configuration. The defaults of both are the same, except that the
/// strategy is auto here and kademlia there.
/// </summary>
public sealed record RoutedPeerManagerOptions
{
    /// <summary>
    /// The address of a relay or any other peer of the network: <c>wss://relay.example.com</c> or <c>ws://…</c>. Without a path,
    /// <c>/overlay</c> is added. The peer joins as a leaf: it dials the relay, cannot be dialled, and follows the relay's strategy. Without
    /// an address, pass contacts to <see cref="RoutedPeerManager.ConnectAsync"/>.
    /// </summary>
    public string? Url { get; init; }

    /// <summary>
    /// The key that determines and proves the peer's id when <see cref="Url"/> is set. Do not dispose it before the manager. By default,
    /// the manager generates a key. <see cref="KeyFile"/> preserves a key across restarts.
    /// </summary>
    public KeyPair? Keys { get; init; }

    /// <summary>
    /// The strategy by which the peer organises its network. By default, the peer chooses one that suits the network's size, and changes it
    /// with the size.
    /// </summary>
    public RoutingStrategy RoutingStrategy { get; init; } = RoutingStrategy.Auto;

    /// <summary>The settings of Kademlia. By default, those in <c>hypertoken.kademlia</c>.</summary>
    public KademliaConfig? KademliaConfig { get; init; }

    /// <summary>The settings for supernodes and leaves. By default, those in <c>hypertoken.supernode</c>.</summary>
    public SupernodeConfig? SupernodeConfig { get; init; }

    /// <summary>
    /// The sizes at which <see cref="RoutingStrategy.Auto"/> changes the strategy. By default, those in <c>hypertoken.auto</c>.
    /// </summary>
    public AutoRoutingThresholds? AutoThresholds { get; init; }

    /// <summary>
    /// The peer's id, which survives reconnecting. By default, the id of a new key; with a <see cref="Url"/>, always the id of
    /// <see cref="Keys"/>.
    /// </summary>
    public PeerId? LocalPeerId { get; init; }

    /// <inheritdoc cref="PeerOptions.Validator"/>
    public Func<EnvelopeBody, CancellationToken, ValueTask<MessageVerdict>>? Validator { get; init; }

    /// <inheritdoc cref="PeerOptions.ClaimValidator"/>
    public Func<Claim, CancellationToken, ValueTask<MessageVerdict>>? ClaimValidator { get; init; }
}
