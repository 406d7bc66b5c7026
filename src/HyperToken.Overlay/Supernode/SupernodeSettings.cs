namespace HyperToken.Overlay.Supernode;

/// <summary>
/// The settings for supernodes and their leaves.
/// Simulations start from the defaults here and apply their options. Live peers take their defaults from <c>reference.conf</c>.
/// </summary>
public sealed record SupernodeSettings
{
    /// <summary>
    /// Whether this peer is always a supernode, whatever its <see cref="SupernodeScore"/> and the number of others. For relays and servers.
    /// </summary>
    public bool IsPermanent { get; init; }

    /// <summary>The minimum requirements for becoming a supernode.</summary>
    public SupernodeMinima Minima { get; init; } = new();

    /// <summary>
    /// The minimum score for becoming a supernode, 0 to 1, except in an election (<see cref="ElectionDelay"/>). A supernode that falls
    /// below it may step down after <see cref="GracePeriod"/>, if the network has a supernode to spare.
    /// </summary>
    public double MinScore { get; init; } = 0.7;

    /// <summary>The interval at which a peer evaluates its role: above zero, 60 s by default.</summary>
    public TimeSpan EvaluationInterval { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// The time after which a supernode that is surplus, too slow or has a low score may become a leaf again: at least 0, 300 s by default.
    /// </summary>
    public TimeSpan GracePeriod { get; init; } = TimeSpan.FromSeconds(300);

    /// <summary>
    /// The interval of heartbeats between a leaf and its supernodes: above zero, 5 s by default. A silent primary (the supernode that sends
    /// the leaf its messages) is normally replaced within this time of its first unanswered request. Unless the interval is set, standbys
    /// that respond promptly get every second heartbeat.
    /// </summary>
    public TimeSpan HeartbeatInterval
    {
        get => ConfiguredHeartbeatInterval ?? TimeSpan.FromSeconds(5);
        init => ConfiguredHeartbeatInterval = value;
    }

    /// <summary>Null unless <see cref="HeartbeatInterval"/> was set.</summary>
    internal TimeSpan? ConfiguredHeartbeatInterval { get; init; }

    /// <summary>
    /// The time without a known supernode after which peers elect one among themselves, whatever the minimum requirements:
    /// above zero, 10 s by default.
    /// </summary>
    public TimeSpan ElectionDelay { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The maximum number of primary leaves of a supernode, 1 to 10,000. Further ones are referred to others.</summary>
    public int MaxLeaves { get; init; } = 100;

    /// <summary>The maximum number of standby leaves of a supernode, 0 to 20,000. They get only message ids from it.</summary>
    public int MaxStandbyLeaves { get; init; } = 400;

    /// <summary>
    /// The number of supernodes that a leaf attaches to, 1 to 16: one primary and the rest standbys. Unless it is set, it is 3, and 5 while
    /// the network loses frames.
    /// </summary>
    public int SupernodesPerLeaf
    {
        get => ConfiguredSupernodesPerLeaf ?? 3;
        init => ConfiguredSupernodesPerLeaf = value;
    }

    /// <summary>Null unless <see cref="SupernodesPerLeaf"/> was set.</summary>
    internal int? ConfiguredSupernodesPerLeaf { get; init; }

    /// <summary>The number of subtrees into which a supernode divides the other supernodes for a broadcast, 1 to 255.</summary>
    public int MeshFanOut { get; init; } = 24;

    /// <summary>The minimum number of supernodes, at least 1. Larger networks aim for more; see <see cref="SupernodeTarget"/>.</summary>
    public int MinSupernodes { get; init; } = 5;

    /// <summary>The number of peers per supernode in a large network, at least 1; see <see cref="SupernodeTarget"/>.</summary>
    public int LeavesPerSupernode { get; init; } = 70;

    /// <summary>
    /// The bytes per second that this peer offers to send for other peers, at least 0. If it is not set, the peer assumes 1,000,000. If its
    /// links then saturate at a lower rate, its score uses the measured rate for an hour.
    /// </summary>
    public double Bandwidth
    {
        get => ConfiguredBandwidth ?? 1_000_000;
        init => ConfiguredBandwidth = value;
    }

    /// <summary>Null unless <see cref="Bandwidth"/> was set.</summary>
    internal double? ConfiguredBandwidth { get; init; }

    /// <summary>
    /// The time that a leaf waits for its primary to send a message of which it has only the id, before it asks a standby: at least 0,
    /// 200 ms by default. Unless it is set, a leaf without a region waits as little as 70 ms while that rarely brings a second copy.
    /// </summary>
    public TimeSpan AnnouncementWait
    {
        get => ConfiguredAnnouncementWait ?? TimeSpan.FromMilliseconds(200);
        init => ConfiguredAnnouncementWait = value;
    }

    /// <summary>Null unless <see cref="AnnouncementWait"/> was set.</summary>
    internal TimeSpan? ConfiguredAnnouncementWait { get; init; }
}
