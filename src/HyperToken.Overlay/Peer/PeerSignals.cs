using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>A message from one component of a peer to others. <see cref="PeerWiring"/> decides which components receive it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public closed record PeerSignal;

/// <summary>A valid frame arrived from this contact.</summary>
internal sealed record ContactSeen(Contact Contact) : PeerSignal;

/// <summary>Valid frames arrived from these contacts within the last <see cref="PeerSettings.SeenFlushInterval"/>.</summary>
internal sealed record ContactsSeen(IReadOnlyList<Contact> Contacts) : PeerSignal;

/// <summary>A contact did not answer in time or, if <paramref name="Refused"/> is true, is certainly gone or has become a leaf.</summary>
internal sealed record ContactFailed(Contact Contact, bool Refused) : PeerSignal;

/// <summary>A contact did not answer a broadcast frame or a lookup's query, so the routing table should ping it.</summary>
internal sealed record ContactSuspected(Contact Contact) : PeerSignal;

/// <summary>A contact answered again after a long silence. Either side may have missed messages that the other has.</summary>
internal sealed record ContactReturned(Contact Contact) : PeerSignal;

/// <summary>A round trip to a contact was measured.</summary>
internal sealed record RoundTripMeasured(PeerId Contact, TimeSpan RoundTrip) : PeerSignal;

/// <summary>A supernode took <paramref name="RoundTrip"/> to answer a heartbeat. Its acknowledgements may take as long.</summary>
internal sealed record SupernodeAnswered(Contact Supernode, TimeSpan RoundTrip) : PeerSignal;

/// <summary>A contact was added to the routing table.</summary>
internal sealed record ContactAdded(Contact Contact) : PeerSignal;

/// <summary>A contact was evicted from the routing table.</summary>
internal sealed record ContactEvicted(Contact Contact) : PeerSignal
{
    /// <summary>Whether the contact has said that it leaves or is a leaf. Any other eviction may be due to this peer's own line.</summary>
    internal bool HasLeft { get; init; }
}

/// <summary>A live contact was refused, because the routing table has enough contacts of the same IP network.</summary>
internal sealed record ContactOverSubnetLimit(Contact Contact) : PeerSignal;

/// <summary>A contact's score (<see cref="Broadcast.NeighbourScores"/>) has fallen below the threshold, so it should be replaced.</summary>
internal sealed record ContactDistrusted(Contact Contact) : PeerSignal;

/// <summary>The routing table has changed. This is its current state.</summary>
internal sealed record SnapshotPublished(NeighbourSnapshot Neighbours) : PeerSignal;

/// <summary>All pings of a maintenance round were answered or have failed.</summary>
internal sealed record ProbesFinished(int Pinged, int Failed) : PeerSignal;

/// <summary>
/// Asks the routing table to process all earlier signals and publish its state. A <see cref="TableSettled"/> signal with the
/// same purpose follows.
/// </summary>
internal sealed record SettleTable(SettlePurpose Purpose) : PeerSignal;

/// <summary>
/// The routing table has processed all signals before the <see cref="SettleTable"/> signal with this purpose, and has published its state.
/// </summary>
internal sealed record TableSettled(SettlePurpose Purpose) : PeerSignal;

/// <summary>Why a <see cref="SettleTable"/> signal was sent.</summary>
internal enum SettlePurpose
{
    /// <summary>Joining or maintenance.</summary>
    Maintenance = 0,

    /// <summary>A report about the peer.</summary>
    Report = 1,
}

/// <summary>The routing table crashed and was restored from its last snapshot. Requests to it may be lost.</summary>
internal sealed record TableRestarted : PeerSignal
{
    /// <summary>The only instance.</summary>
    public static readonly TableRestarted Instance = new();

    private TableRestarted()
    {
    }
}

/// <summary>Asks the routing table to ping all of its contacts.</summary>
internal sealed record ProbeAll : PeerSignal
{
    /// <summary>The only instance.</summary>
    public static readonly ProbeAll Instance = new();

    private ProbeAll()
    {
    }
}

/// <summary>A lookup has refreshed a bucket.</summary>
internal sealed record BucketTouched(int Bucket) : PeerSignal;

/// <summary>A bucket needs a refresh.</summary>
internal sealed record BucketStale(int Bucket) : PeerSignal;

/// <summary>Asks for another lookup of the peer's own id, because close neighbours may have joined at the same time as this peer.</summary>
internal sealed record NeighboursWanted : PeerSignal
{
    /// <summary>The only instance.</summary>
    public static readonly NeighboursWanted Instance = new();

    private NeighboursWanted()
    {
    }
}

/// <summary>A contact answered a ping.</summary>
internal sealed record PingAnswered(Contact From, ulong Request) : PeerSignal;

/// <summary>
/// A contact asks for the contacts closest to an id. The routing table itself answers, so the response takes all earlier
/// <see cref="ContactSeen"/> signals into account, which a snapshot might not.
/// </summary>
internal sealed record QueryReceived(Contact From, ulong Request, PeerId Target, int Count) : PeerSignal;

/// <summary>A contact answered a lookup's query.</summary>
internal sealed record QueryAnswered(Contact From, ulong Request, IReadOnlyList<Contact> Contacts) : PeerSignal;

/// <summary>Starts a lookup.</summary>
/// <param name="Number">Identifies the lookup among the lookups of this peer.</param>
/// <param name="Purpose">What the result is for.</param>
/// <param name="Target">The id to search for.</param>
/// <param name="Width">The number of closest contacts that must answer.</param>
/// <param name="Alpha">The number of queries in flight.</param>
/// <param name="Wanted">The number of contacts that each query asks for.</param>
/// <param name="Seeds">The contacts to query first.</param>
internal sealed record LookupRequested(
    uint Number, LookupPurpose Purpose, PeerId Target, int Width, int Alpha, int Wanted, IReadOnlyList<Contact> Seeds) : PeerSignal
{
    /// <summary>The range of ids around the target in which every contact must respond, or null.</summary>
    internal LookupRange? Range { get; init; }

    /// <summary>The time-outs of a latency-sensitive lookup, or null for maintenance.</summary>
    internal LookupTiming? Timing { get; init; }

    /// <summary>
    /// For a routine lookup, the number of contacts to ask for while no contact is silent; otherwise null. A routine lookup checks the
    /// peer's own neighbourhood, which it mostly knows already.
    /// </summary>
    internal int? RoutineWanted { get; init; }

    /// <summary>Whether the leaves among the seeds are queried too. They then appear in the result.</summary>
    internal bool BeginsAtLeaves { get; init; }
}

/// <summary>A lookup has ended.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LookupCompleted(uint Number, LookupPurpose Purpose, LookupResult Result) : PeerSignal;

/// <summary>What the result of a lookup is for.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum LookupPurpose
{
    /// <summary>Joining or maintenance.</summary>
    Maintenance = 0,

    /// <summary>A request from the application.</summary>
    Application = 1,

    /// <summary>Storing or finding a locate record, which names a leaf's supernodes.</summary>
    Locate = 2,

    /// <summary>Making or finding a claim.</summary>
    Claim = 3,
}

/// <summary>The search for a leaf's supernodes has ended. No component needs this signal, but hosts may watch for it.</summary>
internal sealed record LeafLocated(LocateResult Result) : PeerSignal;

/// <summary>
/// The application's search for a leaf has ended. The result is empty if the search was refused because too many were running.
/// </summary>
internal sealed record LocateCompleted(uint Number, LocateResult Result) : PeerSignal;

/// <summary>The application's claim or its search for claims has ended.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClaimCompleted(uint Number, ClaimResult Result) : PeerSignal;

/// <summary>
/// Two claims contradict each other: they give the same key different values, or have different authors. The same two claims are reported
/// once.
/// </summary>
internal sealed record ClaimConflict(Claim First, Claim Second) : PeerSignal
{
    /// <summary>The type of the broadcasts that announce a conflict. Neither applications nor clients of relays receive them.</summary>
    public const string MessageType = InternalMessageTypes.Conflict;
}

/// <summary>Requests a link to a contact although there is nothing to send yet.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LinkWanted(Contact Contact) : PeerSignal;

/// <summary>A link to a contact is no longer needed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LinkUnwanted(Contact Contact) : PeerSignal;

/// <summary>The peer starts its <see cref="SupernodeComponent"/>, which makes it a leaf or a supernode.</summary>
/// <param name="Seeds">The bootstrap peers through which to join. Without any, the peer is the first.</param>
/// <param name="Strategy">The strategy that the peer follows.</param>
/// <param name="IsServer">
/// Whether the peer is already a server (a peer that is in routing tables) and so starts as a supernode. Otherwise it starts as a leaf.
/// </param>
internal sealed record RoleStarted(IReadOnlyList<Contact> Seeds, RoutingStrategy Strategy, bool IsServer) : PeerSignal;

/// <summary>The application asks for another strategy, or for one that follows the size of the network.</summary>
internal sealed record StrategyWanted(RoutingStrategy Strategy) : PeerSignal;

/// <summary>The automatic choice prefers another strategy for a network of this size.</summary>
internal sealed record StrategyChosen(RoutingStrategy Strategy, int NetworkSize) : PeerSignal;

/// <summary>The peer has changed its strategy.</summary>
/// <param name="From">The previous strategy, or <see cref="RoutingStrategy.Auto"/> if this is the first choice.</param>
/// <param name="To">The new strategy.</param>
/// <param name="NetworkSize">The size of the network that led to the choice, or 0 if the application chose.</param>
/// <param name="LinksStayUntil">
/// Until this time no link is closed as unneeded, so that missing messages can still be repaired over it.
/// </param>
internal sealed record StrategyChanged(RoutingStrategy From, RoutingStrategy To, int NetworkSize, Instant LinksStayUntil) : PeerSignal;

/// <summary>A frame about supernode roles arrived.</summary>
internal sealed record RoleFrameReceived(Contact From, Frame Frame) : PeerSignal;

/// <summary>The peer's role, its supernodes or its leaves have changed. This is their current state.</summary>
internal sealed record RolePublished(RoleSnapshot Snapshot) : PeerSignal;

/// <summary>A leaf waits for responses from peers that are not its supernodes, so it must not close those links before a time.</summary>
internal sealed record LinksInUse(Instant Until) : PeerSignal;

/// <summary>The peer's role has changed.</summary>
internal sealed record RoleChanged(PeerRole Role) : PeerSignal;

/// <summary>The peer's own contact record has changed.</summary>
internal sealed record SelfChanged(Contact Self) : PeerSignal;

/// <summary>Asks the peer to join the mesh of supernodes through these contacts. A <see cref="MeshEntered"/> signal follows.</summary>
internal sealed record MeshWanted(IReadOnlyList<Contact> Seeds) : PeerSignal;

/// <summary>The peer has filled its routing table with supernodes and is now one of them.</summary>
internal sealed record MeshEntered : PeerSignal
{
    /// <summary>The only instance.</summary>
    public static readonly MeshEntered Instance = new();

    private MeshEntered()
    {
    }
}

/// <summary>The peer leaves the mesh of supernodes and becomes a leaf.</summary>
internal sealed record MeshUnwanted : PeerSignal
{
    /// <summary>The only instance.</summary>
    public static readonly MeshUnwanted Instance = new();

    private MeshUnwanted()
    {
    }
}

/// <summary>A link was opened.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LinkOpened(Contact Contact) : PeerSignal
{
    /// <summary>The round trip that the link's handshake has measured, or null if it had none.</summary>
    internal TimeSpan? RoundTrip { get; init; }

    /// <summary>The IP addresses of the link, or null if they are unknown.</summary>
    internal LinkEnds? Ends { get; init; }
}

/// <summary>A link was closed. If <paramref name="Lost"/> is true, neither side intended it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LinkClosed(Contact Contact, bool Lost) : PeerSignal;

/// <summary>No link could be opened. <paramref name="Frame"/> is the unsent frame, or null if only a link was requested.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SendFailed(Contact Contact, Frame? Frame) : PeerSignal;

/// <summary>
/// Joining has ended, either with contacts or after three attempts without a response. In the second case the peer keeps trying.
/// </summary>
public sealed record JoinCompleted(int Contacts, int Lookups, int Queries) : PeerSignal;

/// <summary>A maintenance round has ended.</summary>
public sealed record MaintenanceCompleted(int Pinged, int Failed, int Lookups, int Queries) : PeerSignal;

/// <summary>The number of peers that a broadcast has reached, if its publisher asked for that count.</summary>
/// <param name="Id">The message's id.</param>
/// <param name="Reached">The number of peers that are known to have the message, not counting the origin.</param>
/// <param name="IsComplete">
/// Whether the count covers the whole network. Otherwise the time limit came first or a peer failed meanwhile, and more peers may
/// have the message.
/// </param>
public sealed record ReachKnown(Broadcast.MessageId Id, long Reached, bool IsComplete) : PeerSignal;

/// <summary>Other peers have acknowledged a part of a large broadcast of this peer, and will forward it.</summary>
/// <param name="Id">The message's id.</param>
/// <param name="Bytes">The number of bytes acknowledged so far.</param>
/// <param name="Length">The length of the payload.</param>
internal sealed record BroadcastProgressed(Broadcast.MessageId Id, int Bytes, int Length) : PeerSignal;

/// <summary>A part of a large broadcast has arrived. The parts come in any order. The message itself follows when it is complete.</summary>
/// <param name="Id">The message's id.</param>
/// <param name="Origin">The peer that published the message.</param>
/// <param name="Type">The application's name for this type of message.</param>
/// <param name="Length">The length of the whole payload.</param>
/// <param name="Offset">The position of this part in the payload.</param>
/// <param name="Bytes">The part.</param>
internal sealed record PartReceived(Broadcast.MessageId Id, PeerId Origin, string Type, int Length, int Offset, ReadOnlyMemory<byte> Bytes)
    : PeerSignal
{
    internal static PartReceived Of(Broadcast.EnvelopeBody chunk) =>
        new(chunk.WholeId, chunk.Origin, chunk.Type, chunk.Chunk!.MessageLength, chunk.Chunk.Offset, chunk.Payload);
}

/// <summary>
/// A large broadcast will not be completed, because its missing parts cannot be found, or because there are too many others.
/// </summary>
/// <param name="Id">The message's id.</param>
internal sealed record PartsGivenUp(Broadcast.MessageId Id) : PeerSignal;

/// <summary>The outcome of a direct message is known.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SendCompleted(Broadcast.MessageId Id, SendOutcome Outcome) : PeerSignal;

/// <summary>The outcome of a direct message.</summary>
public enum SendOutcome
{
    /// <summary>The target has received the message.</summary>
    Delivered = 0,

    /// <summary>No route to the target was found.</summary>
    NoRoute = 1,

    /// <summary>No response arrived in time. The target may still have received the message.</summary>
    TimedOut = 2,

    /// <summary>The message was not sent because too many were in flight.</summary>
    Busy = 3,

    /// <summary>The target has refused the message, because it exceeds the target's <c>hypertoken.broadcast.max-payload</c>.</summary>
    TooLong = 4,

    /// <summary>The target's validator has rejected the message, so it was not delivered.</summary>
    Rejected = 5,

    /// <summary>
    /// The message was not delivered, because the target's validator has ignored it, has failed, or was too slow or too busy. It is safe to
    /// send it again.
    /// </summary>
    Undecided = 6,

    /// <summary>
    /// The message was not sent, because it could not be encrypted: the target was reached, but has not told its key. It is safe to send it
    /// again.
    /// </summary>
    NoKey = 7,
}
