using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Strategy;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// The settings of broadcasts.
/// Simulations start from the defaults here and apply their options. Live peers take their defaults from <c>reference.conf</c>.
/// </summary>
public sealed record BroadcastSettings
{
    /// <summary>The plan for this peer's own broadcasts, or null to use the plan of its strategy.</summary>
    public BroadcastPlan? Plan { get; init; }

    /// <summary>
    /// The number of contacts that the epidemic plan forwards a message to: 1 to 255, 20 by default (Kademlia's k).
    /// </summary>
    public int FanOut { get; init; } = 20;

    /// <summary>The maximum number of hops of a broadcast: 1 to 255, 10 by default. The tree and supernode plans ignore it.</summary>
    public int TimeToLive { get; init; } = 10;

    /// <summary>The tree plan.</summary>
    public TreeSettings Tree { get; init; } = new();

    /// <summary>Duplicate detection and repair.</summary>
    public RepairSettings Repair { get; init; } = new();

    /// <summary>The limits that apply if the application has a validator.</summary>
    internal ValidationSettings Validation { get; init; } = new();

    /// <summary>
    /// Whether a peer that has just started asks for messages published before, as far as other peers still keep them. Off by
    /// default.
    /// </summary>
    public bool CatchUp { get; init; }

    /// <summary>The minimum time for which the id of a direct message is remembered to detect duplicates, 60 s by default.</summary>
    public TimeSpan SeenWindow { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// The maximum number of ids of direct messages to remember per window, at least 1. Beyond it the oldest are forgotten early and
    /// counted.
    /// </summary>
    public int SeenCapacity { get; init; } = 65_536;

    /// <summary>
    /// The maximum length of a payload that is sent in one piece, 32 KiB by default. Longer ones are cut into chunks of up to
    /// 16 KiB, which spread along different trees.
    /// </summary>
    public int MaxWholeBytes { get; init; } = 32 << 10;

    /// <summary>
    /// The maximum length of a payload that fits into one frame, 1 MiB by default. Live peers derive it from <c>hypertoken.max-frame</c>.
    /// </summary>
    public int MaxFramePayloadBytes { get; init; } = 1 << 20;

    /// <summary>The maximum length of a payload in bytes, 16 MiB by default.</summary>
    public int MaxPayloadBytes { get; init; } = 16 << 20;

    /// <summary>The minimum interval between two packs of this peer, unless the second is full. Zero by default.</summary>
    internal TimeSpan Linger { get; init; }

    /// <summary>Whether a server keeps its own messages while it reaches nobody; see <see cref="Offline.OfflineBacklog"/>.</summary>
    internal bool KeepsWhileOffline { get; init; } = true;
}

/// <summary>
/// Limits for publishing: when a publisher has to wait, and when its message is refused because the peer is busy. Simulations
/// use the defaults here; running peers have theirs in <c>reference.conf</c>.
/// </summary>
public sealed record PublishSettings
{
    private const int DefaultUnacknowledged = 1024;

    /// <summary>
    /// The default in a cluster. It is higher because members delay their acknowledgements. That is safe, since
    /// <see cref="MaxReceiverBacklog"/> keeps the links' queues from overflowing.
    /// </summary>
    private const int UnacknowledgedInCluster = 16_384;

    /// <summary>
    /// The minimum of <see cref="MaxReceiverBacklog"/>. With less, a publisher would stall while the receiver waits to fill a batch of
    /// acknowledgements.
    /// </summary>
    private static readonly PublishCapacity MinReceiverBacklog = new(Messages: 4 * AckPolicy.MaxDelayed, Bytes: 1 << 20);

    /// <summary>
    /// The number of this peer's messages that may wait to be published, 0 to 1,000,000. Further ones are refused as busy.
    /// </summary>
    public int MaxWaiting { get; init; } = 1024;

    /// <summary>The time that a message of this peer may wait before it is refused as busy, above zero.</summary>
    public TimeSpan MaxWait { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The maximum number of this peer's messages that are not yet fully acknowledged, at least 1. Further ones wait, and do so earlier
    /// while acknowledgements are late. By default it is 1,024, and 16,384 in an Akka cluster.
    /// </summary>
    public int MaxUnacknowledged
    {
        get => ConfiguredMaxUnacknowledged ?? (MaxReceiverBacklog is null ? DefaultUnacknowledged : UnacknowledgedInCluster);
        init => ConfiguredMaxUnacknowledged = value;
    }

    /// <summary>The user's limit, or null for the default.</summary>
    internal int? ConfiguredMaxUnacknowledged { get; init; }

    /// <summary>
    /// The maximum backlog of any responsive receiver, in envelopes and bytes. Null outside a cluster, where links differ so much that the
    /// slowest must not set the pace.
    /// </summary>
    internal PublishCapacity? MaxReceiverBacklog { get; private init; }

    /// <summary>
    /// The time that a leaving peer waits until its own last messages are acknowledged, not negative. Unless it is set, the peer waits
    /// longer while they make progress. If it is set, it also limits the hand-over of what the peer keeps for others.
    /// </summary>
    public TimeSpan LeaveWait
    {
        get => ConfiguredLeaveWait ?? TimeSpan.FromSeconds(3);
        init => ConfiguredLeaveWait = value;
    }

    /// <summary>The user's time, or null for the default.</summary>
    internal TimeSpan? ConfiguredLeaveWait { get; init; }

    /// <summary>
    /// Returns these settings for publishers that respect back-pressure, so that their messages wait instead of being refused.
    /// </summary>
    public PublishSettings ForPatient() => this with { MaxWaiting = int.MaxValue, MaxWait = TimeSpan.FromDays(1) };

    /// <summary>
    /// Returns the settings for a cluster member, which waits for the slowest member before the link to it has to drop frames.
    /// </summary>
    /// <param name="queueFrames">The number of broadcasts that a link's queue holds.</param>
    /// <param name="queueBytes">The number of bytes that a link's queue holds.</param>
    internal PublishSettings ForCluster(int queueFrames, int queueBytes) => this with
    {
        MaxReceiverBacklog = new PublishCapacity(
            Math.Max(MinReceiverBacklog.Messages, queueFrames / 4 * 3), Math.Max(MinReceiverBacklog.Bytes, queueBytes / 4 * 3)),
    };
}
