using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;

namespace HyperToken;

/// <summary>Says how a peer goes online. All other settings come from the actor system's section <c>hypertoken</c>.</summary>
public sealed record ConnectOptions
{
    /// <summary>
    /// Where other peers connect, as in <c>0.0.0.0:4100</c>; port 0 picks a free one. Without it, the peer is a leaf: it only dials, which
    /// works behind NAT. Beyond loopback, the peer needs a <see cref="Secret"/> or <see cref="IsOpen"/>.
    /// </summary>
    public string? Listen { get; init; }

    /// <summary>
    /// The address at which others reach <see cref="Listen"/>, such as a name or a proxy. By default, the peer finds its IP.
    /// </summary>
    public string? Advertise { get; init; }

    /// <summary>
    /// The bootstrap peers: <c>host:port</c>, <c>wss://…</c>, <c>dns://name:port</c> or <c>file:PATH</c>. The first peer of a network
    /// needs none.
    /// </summary>
    public IReadOnlyList<string> Join { get; init; } = [];

    /// <summary>
    /// A folder for the peer's key, contacts and bans, and for the claims and records that it keeps for others. It is created if it does
    /// not exist, and serves one peer at a time. Without it, the peer has a new id at each start, and remembers nothing.
    /// </summary>
    public string? Folder { get; init; }

    /// <summary>The name of the network (<c>hypertoken.network</c>). Peers whose names differ do not link.</summary>
    public string? Network { get; init; }

    /// <summary>The secret that all peers of a private network share (<c>hypertoken.network-secret</c>).</summary>
    public string? Secret { get; init; }

    /// <summary>Whether anybody who reaches this peer may join (<c>hypertoken.open</c>).</summary>
    public bool IsOpen { get; init; }

    /// <inheritdoc cref="PeerOptions.Validator"/>
    public Func<EnvelopeBody, CancellationToken, ValueTask<MessageVerdict>>? Validator { get; init; }

    /// <inheritdoc cref="PeerOptions.ClaimValidator"/>
    public Func<Claim, CancellationToken, ValueTask<MessageVerdict>>? ClaimValidator { get; init; }

    /// <summary>
    /// Gets the peer before any other can reach it. Handlers and readers that are added here miss nothing that arrives during the join.
    /// </summary>
    public Action<HyperTokenPeer>? BeforeJoin { get; init; }

    /// <summary>Leaves out the secret, because options end up in logs.</summary>
    public override string ToString() =>
        $"{nameof(ConnectOptions)} {{ Listen = {Listen}, Join = {string.Join(' ', Join)}, Folder = {Folder}, Network = {Network} }}";
}
