using System.Security.Authentication;
using HyperToken.Links;
using HyperToken.Overlay.Wire;

namespace HyperToken.Configuration;

/// <summary>The queue limits and time-outs of links (<c>hypertoken.links</c> and <c>hypertoken.link</c>).</summary>
public sealed record LinkSettings
{
    /// <summary>How peers in the same process are linked (<c>hypertoken.links</c>).</summary>
    public required LinkKind Kind { get; init; }

    /// <summary>
    /// The maximum number of payload (broadcast) frames queued for one link: 2 to 1,000,000. A full queue drops its oldest frames, large
    /// ones first. A direct link within a process drops the new frame instead.
    /// </summary>
    public required int QueueFrames { get; init; }

    /// <summary>The maximum bytes of payload frames queued for one link. An empty queue accepts one larger frame.</summary>
    public required int QueueBytes { get; init; }

    /// <summary>The maximum number of control frames queued for one link: 16 to 1,000,000. An overflow fails the link.</summary>
    public required int ControlFrames { get; init; }

    /// <summary>The maximum bytes of control frames queued for one link. An empty queue accepts one larger frame.</summary>
    public required int ControlBytes { get; init; }

    /// <summary>The approximate number of bytes written between flushes.</summary>
    public required int BatchBytes { get; init; }

    /// <summary>The size of the buffer between a link and its connection, in bytes. The writer waits while it is full.</summary>
    public required int PipeBytes { get; init; }

    /// <inheritdoc cref="Overlay.Peer.PeerSettings.IsInClosedCluster"/>
    internal bool IsInClosedCluster { get; init; }

    /// <summary>The abilities that the protocols on top of the peer add to its hello.</summary>
    internal LinkAbilities ProtocolAbilities { get; init; }

    /// <summary>Returns the <see cref="HelloFrame.Announcements"/> for a new link.</summary>
    internal Func<IReadOnlyList<string>> Announce { get; init; } = static () => [];

    /// <summary>Whether the peer is a member of a cluster, and has no address for outside peers.</summary>
    internal bool HasOnlyClusterAddress { get; init; }

    internal SendQueueLimits SendQueue => new(QueueFrames, QueueBytes, ControlFrames, ControlBytes, BatchBytes);

    /// <summary>The maximum number of frames from one link in the peer's mailbox: 1 to 1,000,000. Reading pauses at the limit.</summary>
    public required int InFlightFrames { get; init; }

    /// <summary>The maximum bytes from one link in the peer's mailbox. A larger frame is accepted if it is the only one.</summary>
    public required int InFlightBytes { get; init; }

    /// <summary>
    /// A link over a byte stream closes after being idle for this long, or up to a quarter longer. Links between leaves and supernodes stay
    /// open, as do those of the naive strategy.
    /// </summary>
    public required TimeSpan IdleTimeout { get; init; }

    /// <summary>The time-out for the other side of a new link to identify itself.</summary>
    public required TimeSpan HandshakeTimeout { get; init; }

    /// <summary>The time-out for a link to send its queued frames and close gracefully.</summary>
    public required TimeSpan CloseTimeout { get; init; }

    /// <summary>The maximum number of concurrent outgoing connection attempts: 1 to 10,000.</summary>
    public required int MaxDials { get; init; }

    /// <summary>
    /// The maximum number of queued connection attempts: 0 to 100,000. At the limit, sending to further peers without a link fails.
    /// </summary>
    public required int MaxWaitingDials { get; init; }

    /// <summary>The time after which a silent network connection is pinged, and the time-out for the response.</summary>
    public required TimeSpan KeepAlive { get; init; }

    /// <summary>Whether <see cref="KeepAlive"/> was set. If not, a TCP connection is pinged later, and must respond sooner.</summary>
    internal bool IsKeepAliveSet { get; init; } = true;

    /// <summary>Whether the peer asks others to dial it, and dials those that ask.</summary>
    internal bool ChecksReachability { get; init; } = true;

    /// <summary>Whether links over a network need TLS. If not, they never use it.</summary>
    internal bool IsEncrypted { get; init; } = true;

    /// <summary>The versions of TLS to offer; <c>None</c> lets the operating system choose. Tests force TLS 1.2 with it.</summary>
    internal SslProtocols TlsVersions { get; init; }

    /// <summary>The port for direct links between members of a cluster: 0 for any, or null if Akka.Remote carries all links.</summary>
    internal int? ClusterPort { get; init; }

    internal static LinkSettings Read(SettingsReader root)
    {
        var link = root.Section("link");
        return new LinkSettings
        {
            Kind = root.Choice("links", LinkKind.Direct, LinkKind.Pipe),
            QueueFrames = link.Int("queue-frames", 2, 1_000_000),
            QueueBytes = link.Size("queue", 1 << 10, 1 << 30),
            ControlFrames = link.Int("control-frames", 16, 1_000_000),
            ControlBytes = link.Size("control", 1 << 10, 1 << 30),
            BatchBytes = link.Size("batch", 1 << 10, 16 << 20),
            PipeBytes = link.Size("pipe", 1 << 10, 64 << 20),
            InFlightFrames = link.Int("in-flight-frames", 1, 1_000_000),
            InFlightBytes = link.Size("in-flight", 1 << 10, 1 << 30),
            IdleTimeout = link.Duration("idle-timeout", TimeSpan.FromMilliseconds(100), TimeSpan.FromDays(1)),
            HandshakeTimeout = link.Duration("handshake-timeout", TimeSpan.FromMilliseconds(10), TimeSpan.FromMinutes(5)),
            MaxDials = link.Int("max-dials", 1, 10_000),
            MaxWaitingDials = link.Int("max-waiting-dials", 0, 100_000),
            KeepAlive = link.Duration("keep-alive", TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1)),
            IsKeepAliveSet = link.IsSet("keep-alive"),
            CloseTimeout = link.Duration("close-timeout", TimeSpan.FromMilliseconds(10), TimeSpan.FromMinutes(5)),
            ChecksReachability = link.Flag("check-reachability"),
            IsEncrypted = link.Choice("encryption", Enum.GetValues<Encryption>()) != Encryption.Off,
            ClusterPort = link.IntOrOff("cluster-port", 0, ushort.MaxValue),
        };
    }

    /// <summary>The values of <c>hypertoken.link.encryption</c>. The first two mean the same.</summary>
    private enum Encryption
    {
        On,
        Required,
        Off,
    }
}
