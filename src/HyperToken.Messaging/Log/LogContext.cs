using Google.Protobuf;
using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Keepers;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;

namespace HyperToken.Messaging.Log;

/// <summary>The settings and services that all parts of one log share.</summary>
/// <remarks>The log's times are stored in files, so they count from 1970 and not from the start of the peer.</remarks>
internal sealed class LogContext(NodeSetup setup, ILogOutput output, ILogHost host) : ComponentContext(host)
{
    private long _lastDeliveryNumber;

    public ILogOutput Output => output;

    public ILogHost Host { get; } = host;

    public Contact Self => setup.Self;

    /// <inheritdoc cref="NodeSetup.ClusterAddress"/>
    public string ClusterAddress => setup.ClusterAddress;

    public LogSettings Settings => setup.Log;

    public PeerSettings PeerSettings => setup.Peer;

    /// <summary>Whether the node belongs to a cluster. If so, the log trusts only other members.</summary>
    public bool IsClusterMember => ClusterAddress.Length > 0;

    /// <summary>The log file in messages to the operator, if there is one.</summary>
    public string FilePath => Settings.Path ?? "its log file";

    /// <inheritdoc cref="NodeSetup.ClockOffset"/>
    public TimeSpan ClockOffset => setup.ClockOffset;

    /// <summary>The time at which the peer started.</summary>
    public Instant StartedAt => setup.StartedAt + ClockOffset;

    /// <summary>
    /// Whether the network is closed to unknown peers. Only then does the log keep group cursors for peers outside a cluster.
    /// </summary>
    public bool IsPrivateNetwork => setup.IsPrivateNetwork;

    /// <inheritdoc cref="NodeSetup.Signer"/>
    public MessageSigner? Signer => setup.Signer;

    /// <summary>The limits for callers that wait to publish to a durable topic.</summary>
    public PublishSettings Publish => setup.Publish;

    public AnnouncedTopics Announced => setup.Announced;

    /// <summary>Identifies the set of durable topics that this node declares.</summary>
    public ulong DurableTopicsId { get; } =
        setup.Log.DurableTopics.Aggregate(0UL, (id, topic) => id ^ Placement.RankOf(topic.Name, node: ""));

    /// <summary>The subscriptions that want a single run. The first may have one.</summary>
    public List<CrashRecords> SingleRunTurns { get; } = [];

    public LogCounters Counters { get; } = new();

    public bool ChecksSignatures => Self.IsSigned && PeerSettings.Signatures != SignaturePolicy.Off;

    /// <summary>The maximum size of a response to a read request.</summary>
    public int MaxPageBytes => Math.Min(256 << 10, PeerSettings.Broadcast.MaxFramePayloadBytes);

    /// <summary>The most bytes that are collected for an entry which arrives in parts.</summary>
    public long MaxEntryBytes => (2L * PeerSettings.Broadcast.MaxPayloadBytes) + MaxPageBytes;

    /// <summary><see cref="LogSettings.MaxDeferred"/>, or fewer if the cursor would not fit into a frame.</summary>
    public int MaxDeferred => Math.Min(Settings.MaxDeferred, PeerSettings.Broadcast.MaxFramePayloadBytes / 16);

    /// <summary><see cref="LogSettings.MaxFailing"/>, or fewer in a small heap, or if the cursor would not fit into a frame.</summary>
    public int MaxFailing { get; } = Math.Min(
        (int)Math.Ceiling(setup.Log.MaxFailing * (1 - setup.Peer.MemoryShare.Reduction)), setup.Peer.Broadcast.MaxFramePayloadBytes / 20);

    /// <inheritdoc cref="NodeSetup.Disk"/>
    public DiskWatch? Disk => setup.Disk;

    /// <inheritdoc cref="DiskWatch.Begin"/>
    public DiskWatch.Operation? UseDisk() => Disk?.Begin(ToPeerTime(Now));

    public void OnFileFailure(IOException failure)
    {
        Counters.FileFailures++;
        Warn(nameof(LogFile), failure.Message);
    }

    public long NextDeliveryNumber() => ++_lastDeliveryNumber;

    public Instant ToPeerTime(Instant time) => time - ClockOffset;

    public ulong AgeOf(Instant time) => (ulong)Math.Max(0, Now.Micros - time.Micros);

    /// <summary>Converts an age from another peer to a local time. The result is late by the transit time, and never early.</summary>
    public Instant TimeOf(ulong age) => new(Now.Micros - (long)Math.Min(age, (ulong)Now.Micros));
}

/// <summary>Writes and reads the ids of streams in log.proto.</summary>
internal static class StreamBytes
{
    public static ByteString ToBytes(this StreamId stream)
    {
        Span<byte> bytes = stackalloc byte[StreamId.Size];
        stream.Write(bytes);
        return ByteString.CopyFrom(bytes);
    }

    /// <summary>Parses a stream's id. <see cref="LogFrame"/> has checked the length.</summary>
    public static StreamId ToStreamId(this ByteString bytes) => StreamId.Read(bytes.Span);
}
