using System.ComponentModel;
using System.Text.Json.Serialization;
using HyperToken.Overlay.Strategy;
using HyperToken.Simulation.Options;

namespace HyperToken.Simulation.Results;

/// <summary>
/// The measurements of a simulation. Figures "per peer" are divided by the number of broadcasts times the number of live peers
/// that should receive them. They count only broadcast frames, not joining, lookups or heartbeats.
/// </summary>
public sealed record SimulationResult
{
    /// <summary>The name that the scenario gives to this run, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Case { get; init; }

    /// <summary>
    /// The settings that are tried with several values, each with its value in this run as on the command line. Null if there are none.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Swept { get; init; }

    /// <summary>The topology of the network.</summary>
    public required Topology Topology { get; init; }

    /// <summary>The broadcast plan.</summary>
    public required BroadcastPlan Plan { get; init; }

    /// <summary>How the network was built.</summary>
    public required NetworkBuild Build { get; init; }

    /// <summary>The number of peers.</summary>
    public required int Peers { get; init; }

    /// <summary>The random seed.</summary>
    public required ulong Seed { get; init; }

    /// <summary>The number of broadcasts made. It is lower than requested if the run ended early, or if no publisher was up.</summary>
    public required int Broadcasts { get; init; }

    /// <summary>The share of peers reached, out of those that should be. Null without broadcasts.</summary>
    public required double? DeliveryRate { get; init; }

    /// <summary>
    /// The same share, counting only deliveries within a time. The keys are <c>1s</c>, <c>2s</c>, <c>3s</c>, <c>10s</c>,
    /// <c>13s</c> and <c>30s</c>.
    /// </summary>
    public required IReadOnlyDictionary<string, double>? DeliveredWithin { get; init; }

    /// <summary>
    /// The number of missed deliveries to peers that were up from publishing to the end, unless they were cut off or asleep meanwhile.
    /// </summary>
    public required long UnexplainedMisses { get; init; }

    /// <summary>The number of messages delivered twice to a peer without a restart in between. Anything above 0 is a defect.</summary>
    public required long DeliveredTwice { get; init; }

    /// <summary>The number of payload frames received per peer, including repair. With full delivery, the minimum is 1.00.</summary>
    public required double? CopiesPerPeer { get; init; }

    /// <summary>The number of payload frames sent per peer, including those that were lost or sent to dead peers.</summary>
    public required double? PayloadsSentPerPeer { get; init; }

    /// <summary>The part of <see cref="PayloadsSentPerPeer"/> that was sent on request for repair.</summary>
    public required double? RepairPayloadsPerPeer { get; init; }

    /// <summary>The number of control frames sent per peer: acknowledgements, offers, requests for repair and the like.</summary>
    public required double? ControlFramesPerPeer { get; init; }

    /// <summary>
    /// The number of control frames sent per peer, by kind. The keys are <c>ack</c>, <c>offer</c>, <c>have</c>, <c>want</c>,
    /// <c>serve</c>, <c>done</c> and <c>fetch</c>.
    /// </summary>
    public required IReadOnlyDictionary<string, double>? ControlByKind { get; init; }

    /// <summary>The number of repair digests sent per peer during the broadcast phase.</summary>
    public required double? DigestFramesPerPeer { get; init; }

    /// <summary>The number of payload and control frames sent per peer.</summary>
    public required double? MessagesPerPeer { get; init; }

    /// <summary>The bytes of payload and control frames sent per peer.</summary>
    public required double? BytesPerPeer { get; init; }

    /// <summary>The bytes of payload frames sent per peer.</summary>
    public required double? PayloadBytesPerPeer { get; init; }

    /// <summary>The bytes of control frames sent per peer.</summary>
    public required double? ControlBytesPerPeer { get; init; }

    /// <summary>The bytes of repair digests sent per peer, which <see cref="BytesPerPeer"/> does not include.</summary>
    public required double? DigestBytesPerPeer { get; init; }

    /// <summary>How evenly the payload frames sent are distributed over the peers.</summary>
    public required ForwardLoad? ForwardLoad { get; init; }

    /// <summary>The number of open links per live peer at the end.</summary>
    public required MinAvgMax Connections { get; init; }

    /// <summary>The number of contacts in the routing tables of live peers at the end.</summary>
    public required MinAvgMax Contacts { get; init; }

    /// <summary>The number of hops that first copies made.</summary>
    public required Hops? Hops { get; init; }

    /// <summary>
    /// The time from publishing to delivery, in milliseconds of virtual time. Large broadcasts among small ones are left out; see
    /// <see cref="LargeLatencyMs"/>.
    /// </summary>
    public required Latencies? LatencyMs { get; init; }

    /// <summary>The results of random lookups, or null if there were none.</summary>
    public required LookupFigures? Lookups { get; init; }

    /// <summary>The supernodes and leaves at the end, or null in a network without leaves.</summary>
    public RoleFigures? Roles { get; init; }

    /// <summary>The number of frames and timers processed during the whole run.</summary>
    public required long Events { get; init; }

    /// <summary>The seconds spent on processing events.</summary>
    public required double LoopSeconds { get; init; }

    /// <summary>The seconds that the whole run took.</summary>
    public required double WallSeconds { get; init; }

    /// <summary><see cref="Events"/> ÷ <see cref="LoopSeconds"/>.</summary>
    public required double EventsPerSecond { get; init; }

    /// <summary>The process's peak memory so far (resident set size), in bytes.</summary>
    public required long PeakMemoryBytes { get; init; }

    /// <summary>The latency of large broadcasts among small ones. Null without <see cref="SimulationOptions.Large"/>.</summary>
    public Latencies? LargeLatencyMs { get; init; }

    /// <summary>The outcome of the claims, or null if there were none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ClaimFigures? Claims { get; init; }

    /// <summary>The share of hostile peers in the routing tables of honest peers at the end. Null without hostile peers.</summary>
    public double? HostileContactsRate { get; init; }

    /// <summary>The time that lookups took, in milliseconds of virtual time. Null without any.</summary>
    public Latencies? LookupLatencyMs { get; init; }

    /// <summary>The traffic between regions. Null without <see cref="SimulationOptions.Regions"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public CrossRegionFigures? CrossRegion { get; init; }

    /// <summary>The share of the supernodes that have <see cref="SimulationOptions.SlowLines"/> at the end. Null without either.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public double? SlowSupernodesRate { get; init; }

    /// <summary>
    /// All bytes that live peers would send meanwhile, per peer and broadcast: also digests, lookups, signatures and framing.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public double? WireBytesPerPeer { get; init; }

    /// <summary>How publishers have fared. Null if lines and processors had no limit, and no broadcast was refused.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LoadFigures? Load { get; init; }

    /// <summary>How the light publishers have fared. Null without <see cref="SimulationOptions.Light"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LightFigures? Light { get; init; }

    /// <summary>How far the junk has got. Null without <see cref="SimulationOptions.Junk"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JunkFigures? Junk { get; init; }

    /// <summary>The figures of the <see cref="SimulationOptions.Channels"/> but the large one, or null if there were none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ChannelFigures? Channels { get; init; }

    /// <summary>The figures of the channel with <see cref="ChannelOptions.LargeMembers"/>, or null if there was none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ChannelFigures? LargeChannel { get; init; }

    /// <summary>The outcome of the direct messages, or null if there were none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SendFigures? Sends { get; init; }

    /// <summary>A fingerprint of every event at every peer, in 16 hexadecimal digits. Identical runs have identical fingerprints.</summary>
    public required string TraceHash { get; init; }

    /// <summary>Whether the run was stopped early. The figures then cover only the time until then.</summary>
    [JsonPropertyName("partial")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPartial { get; init; }

    /// <summary>
    /// The latency distribution in ascending order, for plots. Null or empty if nothing was delivered. It is not part of the JSON output.
    /// </summary>
    [JsonIgnore]
    public IReadOnlyList<LatencyPoint>? LatencyCdf { get; init; }
}

/// <summary>The minimum, average and maximum over all live peers.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MinAvgMax(int Min, double Avg, int Max);

/// <summary>How evenly work is distributed.</summary>
/// <param name="Gini">The Gini coefficient: 0 if all peers do the same, close to 1 if a few do everything.</param>
/// <param name="MaxOverMean">The highest load divided by the average.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ForwardLoad(double Gini, double MaxOverMean);

/// <summary>The number of hops of delivered messages.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Hops(double Avg, int Max);

/// <summary>The percentiles of a latency in milliseconds.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Latencies(double P50, double P90, double P99, double Max);

/// <summary>Statistics about supernodes and leaves.</summary>
/// <param name="Supernodes">The number of live supernodes.</param>
/// <param name="AttachedRate">
/// The share of live leaves that are attached to as many live supernodes as a leaf seeks (primary and standbys), or to all that exist.
/// Null without leaves.
/// </param>
/// <param name="MaxLeavesOverMean">
/// The highest number of leaves that get their payloads from one supernode, divided by the average. Null without leaves.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RoleFigures(int Supernodes, double? AttachedRate, double? MaxLeavesOverMean);

/// <summary>The cost and success of random lookups or, with the hybrid topology, of locating random leaves.</summary>
/// <param name="Count">The number of lookups.</param>
/// <param name="QueriesAvg">The average number of queries per lookup.</param>
/// <param name="RoundsAvg">The average length of the longest chain of responses.</param>
/// <param name="ClosestFoundRate">
/// The share of lookups that found the closest live peer. For leaves: one of the supernodes that the leaf is attached to.
/// </param>
/// <param name="Recall">The share of the k closest live peers that were found. For leaves: of the supernodes they are attached to.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LookupFigures(int Count, double QueriesAvg, double RoundsAvg, double ClosestFoundRate, double Recall);

/// <summary>The outcome of direct messages between random live peers.</summary>
/// <param name="Count">The number of messages.</param>
/// <param name="Failed">The number of these whose sender got no confirmation.</param>
/// <param name="ConfirmedMs">The time until the sender had the confirmation.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SendFigures(int Count, int Failed, Latencies? ConfirmedMs);

/// <summary>The outcome of the claims.</summary>
/// <param name="Made">The number of claims that at least one peer has kept.</param>
/// <param name="Lost">The number of these that were not found later.</param>
/// <param name="FoundRate">The share that was found.</param>
/// <param name="KeepersAvg">The number of live peers that keep a claim, on average over the claims.</param>
/// <param name="ContactsMax">The highest number of peers that were asked to make or find a claim, lookups included.</param>
/// <param name="FindMs">The time that a search took.</param>
/// <param name="ToldRate">
/// The share of live peers that were notified of a contradiction (a second claim for the same key). Null without contradictions.
/// </param>
/// <param name="ToldMs">
/// The time from the second claim, or from the end of the partition, until a peer was notified. Null without contradictions.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClaimFigures(
    int Made, int Lost, double FoundRate, double KeepersAvg, int ContactsMax, Latencies? FindMs, double? ToldRate, Latencies? ToldMs);

/// <summary>The bytes that went from one region to another, per peer and broadcast.</summary>
/// <param name="PayloadBytes">The bytes of payload frames.</param>
/// <param name="ControlBytes">The bytes of acknowledgements, offers and requests.</param>
/// <param name="DigestBytes">The bytes of repair digests.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CrossRegionFigures(double PayloadBytes, double ControlBytes, double DigestBytes);

/// <summary>A point of a latency distribution.</summary>
/// <param name="Milliseconds">The latency in milliseconds of virtual time.</param>
/// <param name="Share">The share of expected deliveries that were made within this time, 0 to 1.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LatencyPoint(double Milliseconds, double Share);

/// <summary>The figures of a network under load.</summary>
/// <param name="Refused">The number of broadcasts that their origin has refused, because it was busy.</param>
/// <param name="Fairness">Jain's index of the share of each publisher's broadcasts that was accepted. It is 1 if all are equal.</param>
/// <param name="Goodput">
/// The share of the forwarding peers' bandwidth that delivered new payload, during the last two thirds of the calls. Null without a limit.
/// </param>
/// <param name="FromCallMs">The latency, including the time that the publisher has waited.</param>
/// <param name="DroppedFrames">The number of frames that did not fit into their link's queue.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LoadFigures(int Refused, double Fairness, double? Goodput, Latencies? FromCallMs, long DroppedFrames);

/// <summary>The figures of the light publishers.</summary>
/// <param name="Calls">The number of broadcasts that they have asked for.</param>
/// <param name="Unpublished">The number of these that were refused, or still waited at the end.</param>
/// <param name="FromCallMs">The latency, including the time that the publisher has waited.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LightFigures(int Calls, int Unpublished, Latencies? FromCallMs);

/// <summary>The figures of the junk.</summary>
/// <param name="Published">The number of junk messages. Flow control may have refused further ones.</param>
/// <param name="Delivered">The number of times that an application has got one.</param>
/// <param name="Forwarded">The number of copies that have travelled beyond their first hop.</param>
/// <param name="Mutes">The number of times that a peer has muted an origin.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record JunkFigures(long Published, long Delivered, long Forwarded, long Mutes);
