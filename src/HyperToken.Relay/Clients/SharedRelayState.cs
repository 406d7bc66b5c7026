using System.Buffers.Binary;
using System.Security.Cryptography;
using HyperToken.Common;
using HyperToken.Relay.Validation;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Clients;

/// <summary>The relay's state that survives a crash of its actor. Other threads read it without asking the actor.</summary>
internal sealed class SharedRelayState
{
    private readonly CancellationTokenSource _stopped = new();
    private volatile RelayReport _report = new(0, 0, 0, new RelayCounters());
    private volatile bool _hadLink;
    private volatile bool _hasStoppedWaiting;
    private volatile bool _isStopping;
    private volatile bool _areRemovalsUnknown;

    public SharedRelayState(HyperTokenPeer peer, ClientSettings settings)
    {
        Peer = peer;
        Settings = settings;
    }

    /// <summary>The peer that connects the relay to its network.</summary>
    public HyperTokenPeer Peer { get; }

    /// <summary>The settings of the relay. A client keeps the limits with which it has connected.</summary>
    public ClientSettings Settings { get; set; }

    public PeerClock Clock { get; } = new();

    public ClientCounters Counters { get; } = new();

    public ValidatorThreads ValidatorThreads { get; } = new();

    /// <summary>The latest report, at most a second old.</summary>
    public RelayReport Report
    {
        get => _report;
        set => _report = value;
    }

    /// <summary>Whether the peer should join a network, and has never had a link. Rooms would then wrongly seem empty.</summary>
    public bool IsJoining
    {
        get
        {
            if (!_hadLink && Peer.Connections.HasLinks)
                _hadLink = true;

            return !_hadLink && (Peer.LifeCycle.WhyNotJoined is not null || Peer.Cluster is { IsJoining: true });
        }
    }

    /// <summary>The number of members of the peer's cluster. Null if it is in none, or also has bootstrap peers outside of it.</summary>
    public int? ClusterSize =>
        Peer.Cluster is { IsJoining: false } cluster && !Peer.Drain.HasBootstrapPeers ? cluster.MemberCount : null;

    /// <summary>Whether the relay has waited long enough for its network, and takes pages even while it <see cref="IsJoining"/>.</summary>
    public bool HasStoppedWaiting
    {
        get => _hasStoppedWaiting;
        set => _hasStoppedWaiting = value;
    }

    /// <summary>Whether the relay cannot read from its folder which users are removed.</summary>
    public bool AreRemovalsUnknown
    {
        get => _areRemovalsUnknown;
        set => _areRemovalsUnknown = value;
    }

    /// <summary>Whether the relay has begun to stop. It takes no clients then, but may hand its rooms over for a long time.</summary>
    public bool IsStopping => _isStopping;

    /// <summary>Cancelled when the relay has stopped for good.</summary>
    public CancellationToken Stopped => _stopped.Token;

    /// <summary>Returns 64 bits from a cryptographic random source.</summary>
    public static ulong GenerateSecret() => BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(sizeof(ulong)));

    public void MarkStopping() => _isStopping = true;

    public void MarkStopped()
    {
        MarkStopping();
        _stopped.Cancel();
    }
}
