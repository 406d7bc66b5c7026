using HyperToken.Messaging.Log;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;

namespace HyperToken.Messaging;

/// <summary>The identity and the settings of a node.</summary>
/// <param name="Self">Its peer.</param>
/// <param name="Peer">The settings of the peer.</param>
/// <param name="Log">The settings of its log, with the effective node name.</param>
internal sealed record NodeSetup(Contact Self, PeerSettings Peer, LogSettings Log)
{
    /// <summary>The node's address in its cluster, or empty.</summary>
    public string ClusterAddress { get; init; } = "";

    public PublishSettings Publish { get; init; } = new();

    public AnnouncedTopics Announced { get; init; } = new(Log.DurableTopics);

    /// <summary>The topics and patterns that go only to the nodes with subscribers.</summary>
    public IReadOnlyList<string> SelectiveTopics { get; init; } = [];

    /// <summary>The maximum number of links that the peer keeps.</summary>
    public int MaxLinks { get; init; } = int.MaxValue;

    /// <summary>Whether the network is closed to unknown peers.</summary>
    public bool IsPrivateNetwork { get; init; }

    /// <summary>The time at which the peer started, by its own clock.</summary>
    public Instant StartedAt { get; init; }

    /// <summary>How far the log's clock is ahead of the peer's. It is fixed, so that the log's time never jumps.</summary>
    public TimeSpan ClockOffset { get; init; }

    /// <summary>Watches the disk under the log file. Null without a file.</summary>
    public DiskWatch? Disk { get; init; }

    /// <summary>Signs the messages that the peer has published unsigned in a <see cref="ClosedCluster"/>.</summary>
    public MessageSigner? Signer { get; init; }
}
