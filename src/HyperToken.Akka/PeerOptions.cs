using HyperToken.Configuration;
using HyperToken.LifeCycle;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Runtime;
using HyperToken.Transport;

namespace HyperToken;

/// <summary>The options for starting a peer. Every option has a default.</summary>
public sealed record PeerOptions
{
    /// <summary>
    /// The id of a peer without a key; by default, a new one. A peer with <see cref="Keys"/> or an <see cref="Address"/> has the id of its
    /// key, and fails to start with any other.
    /// </summary>
    public PeerId? Id { get; init; }

    /// <summary>
    /// The key with which the peer proves its id to peers on the network. Do not dispose it until the peer has stopped. A peer with a key
    /// and without an <see cref="Address"/> can dial others but cannot be dialled, so it joins as a leaf. By default, a peer with an
    /// address gets a new key.
    /// </summary>
    public KeyPair? Keys { get; init; }

    /// <summary>
    /// The address at which other peers can dial this one: <c>ws://host:port/overlay</c> or <c>wss://…</c>, with or without the path. A
    /// listener of HyperToken.Relay has to listen there. Without an address, only peers of the same actor system can open links to this
    /// one.
    /// </summary>
    public string? Address { get; init; }

    /// <summary>
    /// Whether <see cref="Address"/> is only where the peer listens: <c>ws://</c> with an IP address of this machine, or 0.0.0.0. The peer
    /// then advertises the address at which its neighbours see it and can dial it, as on a cloud VM or behind a forwarded port. It also
    /// follows a new address from DHCP, for which the listener has to be bound to 0.0.0.0. By default, the address stays as it is given.
    /// </summary>
    public bool LearnsAddress { get; init; }

    /// <inheritdoc cref="HyperTokenPeer.IsAuxiliary"/>
    internal bool IsAuxiliary { get; init; }

    /// <summary>The settings of this peer. By default, those of the actor system's configuration.</summary>
    public HyperTokenSettings? Settings { get; init; }

    /// <summary>
    /// Judges each of the application's broadcasts, this peer's own too, before it is delivered or forwarded, and each direct message for
    /// this peer, which alone has a <see cref="EnvelopeBody.Target"/>. Topics do not pass it.
    /// It must be thread-safe, and may be asked about a message more than once. Its token is cancelled after
    /// <c>hypertoken.broadcast.validation.timeout</c>. A time-out or an exception counts as <see cref="MessageVerdict.Ignore"/>.
    /// </summary>
    public Func<EnvelopeBody, CancellationToken, ValueTask<MessageVerdict>>? Validator { get; init; }

    /// <summary>
    /// Judges each genuine claim before this peer makes it, stores it, or takes it for a contradiction. All peers need the same one. It
    /// must be thread-safe, and may be asked about a claim more than once. After <see cref="MessageVerdict.Ignore"/>, an exception or
    /// <c>hypertoken.broadcast.validation.timeout</c>, the verdict on the key is <see cref="ClaimVerdict.Undecided"/>. It also judges each
    /// version of a record, because records fill the same keepers: see <see cref="Claim.RecordName"/>.
    /// </summary>
    public Func<Claim, CancellationToken, ValueTask<MessageVerdict>>? ClaimValidator { get; init; }

    /// <summary>Creates a dialler for addresses that are not WebSocket URLs.</summary>
    internal Func<PeerAuthentication, LinkSettings, IDialler>? Dialler { get; init; }

    /// <summary>The random seed of the peer's decisions, for reproducible runs. By default, each peer gets its own.</summary>
    public ulong? RandomSeed { get; init; }

    /// <summary>Called for every message that the peer sends, receives or loses, to measure it.</summary>
    internal IPeerObserver? Observer { get; init; }

    /// <summary>Takes the place of <see cref="HyperTokenPeer.DisposeAsync"/> for a peer that owns its listener and its files.</summary>
    internal Func<Task>? Disposal { get; init; }

    /// <inheritdoc cref="Overlay.Peer.PeerSettings.DelaysAcks"/>
    internal bool DelaysAcks { get; init; }

    /// <summary>The cluster of which the peer's node is a member, or null.</summary>
    internal ICluster? Cluster { get; init; }
}
