using Google.Protobuf;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Keepers;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Status;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>The settings and services that all parts of one log share.</summary>
/// <param name="Self">The peer.</param>
/// <param name="ClusterAddress">Its address in a cluster, or empty.</param>
/// <param name="Settings">The settings of the log.</param>
/// <param name="PeerSettings">The settings of the peer.</param>
/// <param name="Output">The host.</param>
/// <remarks>The log's times are stored in files, so they count from 1970 and not from the start of the peer.</remarks>
internal sealed record LogContext(Contact Self, string ClusterAddress, LogSettings Settings, PeerSettings PeerSettings, INodeOutput Output)
    : ComponentContext(Output)
{
    private long _lastDeliveryNumber;

    /// <summary>Whether the node belongs to a cluster. If so, the log trusts only other members.</summary>
    public bool IsClusterMember => ClusterAddress.Length > 0;

    /// <summary>The log file in messages to the operator, if there is one.</summary>
    public string FilePath => Settings.Path ?? "its log file";

    /// <summary>How far the log's clock is ahead of the peer's. It is fixed, so that the log's time never jumps.</summary>
    public required TimeSpan ClockOffset { get; init; }

    /// <summary>The time at which the peer started.</summary>
    public required Instant StartedAt { get; init; }

    /// <summary>
    /// Whether the network is closed to unknown peers. Only then does the log keep group cursors for peers outside a cluster.
    /// </summary>
    public bool IsPrivateNetwork { get; init; }

    /// <summary>Signs the messages that the peer has published unsigned in a <see cref="Overlay.Broadcast.Signatures.ClosedCluster"/>.</summary>
    public MessageSigner? Signer { get; init; }

    /// <summary>The limits for callers that wait to publish to a durable topic.</summary>
    public PublishSettings Publish { get; init; } = new();

    /// <summary>Asks the host whether such a caller has withdrawn its object, just before that gets its sequence number.</summary>
    public Func<HostHandle, bool> IsCancelled { get; init; } = static _ => false;

    /// <summary>Asks the host whether such a caller has its result, after its object was handed back to be broadcast.</summary>
    public Func<HostHandle, bool> HasResult { get; init; } = static _ => true;

    /// <summary>Asks the host for a message's ordering key. That deserializes the message, so it is done only behind a failure.</summary>
    public Func<HostHandle, EnvelopeBody, object?> KeyOf { get; init; } = static (_, _) => null;

    /// <summary>Holds the durable topics if there is no file.</summary>
    public IDurableStore DurableMemory { get; init; } = new DurableMemory();

    /// <summary>Identifies the set of durable topics that this node declares.</summary>
    public ulong DurableTopicsId { get; } =
        Settings.DurableTopics.Aggregate(0UL, (id, topic) => id ^ Placement.RankOf(topic.Name, node: ""));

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

    public void OnFileFailure(IOException failure)
    {
        Counters.FileFailures++;
        Warn(nameof(LogFile), failure.Message);
    }

    public long NextDeliveryNumber() => ++_lastDeliveryNumber;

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
