using Akka.Actor;
using Akka.Event;
using HyperToken.Actors;
using HyperToken.Configuration;
using HyperToken.FanOut;
using HyperToken.LifeCycle;
using HyperToken.Messaging;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Strategy;
using HyperToken.Peers;
using HyperToken.Runtime;
using HyperToken.Stopping;
using HyperToken.TopicHosts;
using HyperToken.Transport;

namespace HyperToken;

/// <summary>
/// A running peer, as the application sees it. It is thread-safe. A call fails with <see cref="PeerUnavailableException"/> if the peer has
/// stopped or crashes before it responds, and with <see cref="AskTimeoutException"/> after <c>hypertoken.ask-timeout</c>. That time-out is
/// extended for a direct message in transit, and broadcasts have their own, <c>hypertoken.publish.max-wait</c>.
/// </summary>
/// <remarks>The peer leaves its network by itself when its actor system shuts down: see <see cref="HyperTokenExtension"/>.</remarks>
public sealed class HyperTokenPeer : IAsyncDisposable
{
    /// <summary>Each lookup may dial k peers at once. The dials of more lookups would exceed <c>link.max-waiting-dials</c>.</summary>
    private const int MaxLookups = 16;

    private readonly PeerBlueprint _blueprint;
    private readonly CallQueue _lookups;
    private readonly CallQueue _introductions;
    private readonly PeerNamedRecords _records;
    private readonly PeerBans _bans;

    internal HyperTokenPeer(HyperTokenExtension extension, PeerBlueprint blueprint, MessagingProtocol messaging, IActorRef actor)
    {
        _blueprint = blueprint;
        Extension = extension;
        Actor = actor;
        var runtime = blueprint.Runtime;
        var limitLog = runtime.LimitLog;
        Requester = new PeerRequester(Id, actor, Settings.AskTimeout, blueprint.Stopped);
        _lookups = new CallQueue("lookups", MaxLookups, Settings.Peer.Calls, Requester);
        _introductions = new CallQueue("introductions", Settings.Link.MaxDials, Settings.Peer.Calls, Requester);
        _bans = new PeerBans(Requester, Memory, blueprint.BanFile, runtime.Clock);
        Sender = new PeerSender(blueprint.Publications, blueprint.OwnValidation, Requester, LifeCycle, Settings, limitLog, CreateLog);
        Channels = new PeerChannels(blueprint.Channels.Setup, Requester, Sender);
        Claims = new PeerClaims(Requester, Settings.Peer.Calls, ClaimFile, runtime.Clock);
        _records = new PeerNamedRecords(Claims.AskAsync);
        Subscriptions = new PeerSubscriptions(Id, blueprint.Subscribers, Requester, extension.Guardian, Settings, limitLog);
        Connections = new PeerConnections(Id, blueprint.Authentication, blueprint.Network, Requester, limitLog, CreateLog);
        Drain = new PeerDrain(Id, Requester, LifeCycle, Settings.Publish, runtime);
        var steps = new StopSteps(Requester, Drain, Protocols, blueprint.Publications, LifeCycle, Settings, runtime.Clock);
        Stop = new PeerStop(Requester, Connections, Drain, steps, Protocols, Memory, LifeCycle, Settings, runtime);
        Messaging = new PeerMessaging(messaging, Requester, Memory, blueprint.Validator, runtime);
        messaging.UseRequester(Requester);
        Requests = Protocols.Find<RequestProtocol>().Single();

        ILoggingAdapter CreateLog() => Logging.GetLogger(extension.System, typeof(HyperTokenPeer));
    }

    /// <summary>The peer's id.</summary>
    public PeerId Id => _blueprint.Self.Id;

    /// <summary>The record that other peers need to join a network through this one. It follows a learned address.</summary>
    public Contact Contact =>
        Memory.Self is { IsDialable: true } latest && latest.Address != _blueprint.Self.Address ? latest : _blueprint.Self;

    /// <summary>The peer's actor. Watch it to learn when the peer stops.</summary>
    public IActorRef Actor { get; }

    /// <summary>Cancelled when the peer has stopped, because somebody stopped it or because it crashed too often.</summary>
    public CancellationToken Stopped => _blueprint.Stopped;

    /// <summary>Whether <see cref="HyperTokenExtension.FindPeer"/> skips the peer, because a library started it for its own use.</summary>
    internal bool IsAuxiliary { get; init; }

    /// <summary>The key with which the peer proves its id; null if only peers of the same process can reach it.</summary>
    internal KeyPair? Keys => _blueprint.Keys;

    internal HyperTokenSettings Settings => _blueprint.Settings;

    internal HyperTokenExtension Extension { get; }

    internal PeerRequester Requester { get; }

    internal PeerSender Sender { get; }

    internal PeerChannels Channels { get; }

    internal PeerClaims Claims { get; }

    internal bool SavesBans => _blueprint.BanFile is not null;

    internal Storage.ClaimFile? ClaimFile => _blueprint.ClaimFile;

    internal PeerSubscriptions Subscriptions { get; }

    internal RequestProtocol Requests { get; }

    internal PeerConnections Connections { get; }

    internal PeerDrain Drain { get; }

    internal PeerStop Stop { get; }

    internal PeerProtocols Protocols => _blueprint.Protocols;

    internal PeerMessaging Messaging { get; }

    internal PeerLifeCycle LifeCycle => _blueprint.LifeCycle;

    internal LogHandle Log => Messaging.Log;

    internal MessagingNode Node => Messaging.Node;

    internal ICluster? Cluster => _blueprint.Cluster;

    internal bool IsClusterMember => Cluster is not null;

    /// <summary>The state from which the peer's actors restart. Some parts are for the peer's actor alone, and say so.</summary>
    internal PeerMemory Memory => _blueprint.Memory;

    /// <summary>Joins a network.</summary>
    /// <param name="seeds">The bootstrap peers to join through; none, if this is the first peer of its network.</param>
    /// <returns>How many peers it found. If that is none, no bootstrap peer has answered yet, and the peer keeps trying.</returns>
    /// <remarks>
    /// A peer with a key and no address is a leaf, and its call waits until a peer accepts it. It cannot found a network: without bootstrap
    /// peers, the call completes at once.
    /// </remarks>
    /// <exception cref="ArgumentException">One of two peers has no key, and the other would refuse its unsigned messages.</exception>
    public Task<JoinCompleted> JoinAsync(params IReadOnlyList<Contact> seeds)
    {
        ArgumentNullException.ThrowIfNull(seeds);
        foreach (var seed in seeds)
        {
            ArgumentNullException.ThrowIfNull(seed, nameof(seeds));
            if (IsKeylessBesideSigner(Contact, seed) || IsKeylessBesideSigner(seed, Contact))
            {
                throw new ArgumentException(
                    "A peer with a key refuses the unsigned messages of a peer without one. Give both PeerOptions.Keys or Address.",
                    nameof(seeds));
            }
        }

        return seeds.Count > 0 || Contact.IsDialable
            ? Requester.AskAsync<JoinCompleted>(new PeerRequests.Join(seeds))
            : JoinWithoutSeedsAsync();
    }

    /// <summary>Connects to a peer of which only the address is known. Pass the result to <see cref="JoinAsync"/>.</summary>
    /// <param name="address">
    /// Where the other peer listens: <c>ws://host:port/overlay</c> or <c>wss://…</c>, with or without the path.
    /// </param>
    /// <exception cref="DialException">No peer answers there in time, or this peer has no key.</exception>
    /// <exception cref="PeerBusyException">Too many calls wait their turn, or it has waited too long (<c>hypertoken.calls</c>).</exception>
    public Task<Contact> IntroduceAsync(string address)
    {
        ArgumentException.ThrowIfNullOrEmpty(address);
        return _introductions.AskAsync<Contact>(new TransportActor.Introduce(PeerAddress.Parse(address) ?? address));
    }

    /// <summary>
    /// Publishes a message to every peer. While the send buffer has capacity, the task completes at once, and the message leaves with the
    /// next pack. The task waits under back-pressure, until the first parts of a large message are sent, and until the message is in the
    /// peer's log file, if there is one.
    /// </summary>
    /// <param name="type">The application's name for the kind of message, at most 256 characters.</param>
    /// <param name="payload">The content, at most <c>hypertoken.broadcast.max-payload</c>. Must not be changed afterwards.</param>
    /// <exception cref="ArgumentException">Type or payload is too long.</exception>
    /// <exception cref="PeerBusyException">
    /// The message was not published: too many others are waiting (<c>hypertoken.publish.max-waiting</c>), or it has waited for too long
    /// (<c>publish.max-wait</c>).
    /// </exception>
    /// <exception cref="BroadcastRejectedException">The peer's own validator has not accepted the message.</exception>
    public Task<BroadcastReceipt> BroadcastAsync(string type, ReadOnlyMemory<byte> payload) =>
        Sender.PublishAsync(new ReceiptedPublication(type, payload));

    /// <summary>
    /// Publishes a message to every peer, and reports the progress. The task completes when other peers have all of the message and can
    /// spread it without this peer. For a small message, progress is reported once, when the links have accepted it.
    /// </summary>
    /// <param name="type">The application's name for the kind of message, at most 256 characters.</param>
    /// <param name="payload">The content, at most <c>hypertoken.broadcast.max-payload</c>. Must not be changed afterwards.</param>
    /// <param name="progress">Called on any thread, one report at a time. It may be slow; its exceptions are logged.</param>
    /// <param name="stop">Cancels the wait. Once the call has begun, the message is published nevertheless.</param>
    /// <exception cref="ArgumentException">Type or payload is too long.</exception>
    /// <exception cref="PeerBusyException">The message was not published: the queue is full, or the wait timed out.</exception>
    /// <exception cref="PeerUnavailableException">The peer stopped or crashed during the transfer; the message may be lost.</exception>
    /// <exception cref="BroadcastRejectedException">The peer's own validator has not accepted the message.</exception>
    public Task<BroadcastReceipt> BroadcastAsync(
        string type, ReadOnlyMemory<byte> payload, IProgress<BroadcastProgress> progress, CancellationToken stop = default) =>
        Sender.BroadcastAsync(type, payload, progress, stop);

    /// <summary>
    /// Publishes a message to every peer and counts the receivers: each reports the count for its subtree to its parent in the broadcast
    /// tree.
    /// </summary>
    /// <param name="type">The application's name for the kind of message, at most 256 characters.</param>
    /// <param name="payload">The content, at most <c>hypertoken.broadcast.max-payload</c>. Must not be changed afterwards.</param>
    /// <param name="limit">How long to wait for the reports: more than zero, and less than <c>hypertoken.ask-timeout</c>.</param>
    /// <returns>How many peers are known to have the message, and whether the whole network has reported.</returns>
    /// <exception cref="ArgumentException">Type or payload is too long.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The limit is out of range.</exception>
    /// <exception cref="PeerBusyException">The message was not published: the queue is full, or the wait timed out.</exception>
    /// <exception cref="BroadcastRejectedException">The peer's own validator has not accepted the message.</exception>
    public Task<ReachKnown> BroadcastAcknowledgedAsync(string type, ReadOnlyMemory<byte> payload, TimeSpan limit) =>
        Sender.PublishAsync(new AcknowledgedPublication(type, payload, Sender.CheckReachTimeout(limit)));

    /// <summary>Publishes a message to every peer. The task completes when enough peers have it in their log files.</summary>
    /// <param name="type">The application's name for the kind of message, at most 256 characters.</param>
    /// <param name="payload">The content, at most <c>hypertoken.broadcast.max-payload</c>. Must not be changed afterwards.</param>
    /// <param name="copies">The number of files, 1 to 8. This peer's own file counts as one.</param>
    /// <param name="limit">How long to wait for them, at most an hour.</param>
    /// <exception cref="TimeoutException">The message was published, but too few files are known to have it.</exception>
    /// <exception cref="Storage.LogFileException">The message was sent, but this peer's file cannot be written.</exception>
    /// <exception cref="PeerBusyException">The message was not published: the queue is full, or the wait timed out.</exception>
    /// <exception cref="BroadcastRejectedException">The peer's own validator has not accepted the message.</exception>
    public Task<BroadcastReceipt> BroadcastStoredAsync(string type, ReadOnlyMemory<byte> payload, int copies, TimeSpan limit) =>
        Sender.PublishAsync(new ReceiptedPublication(type, payload) { RequiredDiskCopies = PeerMessaging.CheckCopies(copies, limit) });

    /// <summary>Sends a message to one peer. Other peers may forward it, but cannot read it.</summary>
    /// <param name="target">The receiver.</param>
    /// <param name="type">The application's name for the kind of message, at most 256 characters.</param>
    /// <param name="payload">The content, at most <c>hypertoken.broadcast.max-payload</c>. Must not be changed afterwards.</param>
    /// <returns>
    /// Whether the message arrived, and passed the receiver's validator if there is one.
    /// It may first wait its turn, within the limits of <c>hypertoken.calls</c>. The outcome is then known
    /// after <c>hypertoken.route.timeout</c> at the latest. If the payload is longer than <c>hypertoken.broadcast.max-whole</c>, these
    /// times count for each chunk of it.
    /// </returns>
    /// <exception cref="ArgumentException">Type or payload is too long.</exception>
    public Task<SendOutcome> SendAsync(PeerId target, string type, ReadOnlyMemory<byte> payload) =>
        Sender.SendAsync(target, type, payload);

    /// <summary>Sends every <see cref="IPeerEvent"/> to an actor, until the actor stops or unsubscribes.</summary>
    /// <remarks>
    /// While its mailbox holds more than <c>hypertoken.subscriber-backlog</c>, it gets no messages, and then <see cref="MessagesMissed"/>.
    /// </remarks>
    public Task SubscribeAsync(IActorRef subscriber) => Subscriptions.SubscribeAsync(subscriber);

    /// <summary>Ends a subscription.</summary>
    public Task UnsubscribeAsync(IActorRef subscriber) => Subscriptions.UnsubscribeAsync(subscriber);

    /// <summary>Calls a method for every <see cref="IPeerEvent"/>, one at a time. It may be slow; its exceptions are logged.</summary>
    /// <remarks>
    /// If more than <c>hypertoken.subscriber-backlog</c> waits for it, it gets <see cref="MessagesMissed"/> for the oldest messages.
    /// </remarks>
    /// <returns>The subscription; dispose it to end it.</returns>
    public Task<IAsyncDisposable> SubscribeAsync(Action<IPeerEvent> handler) => Subscriptions.SubscribeAsync(handler);

    /// <summary>
    /// Calls a method for every broadcast since the last one that it has handled, the peer's own included: at least once, one at a time,
    /// and in order for each publisher. Outside a cluster it needs <c>hypertoken.log.path</c> to survive the process.
    /// </summary>
    /// <param name="name">Its name on this node, at most 256 characters. A later subscriber of that name replaces this one.</param>
    /// <param name="start">Where a new subscription starts.</param>
    /// <param name="handler">Handles a message. Success confirms the message; after a failure it is redelivered with back-off.</param>
    /// <param name="onGap">Called when messages are lost.</param>
    /// <returns>The subscription, once it has begun. Dispose it to end it; its cursor stays.</returns>
    public Task<IAsyncDisposable> SubscribeNamedAsync(
        string name, SubscriptionStart start, Func<Confirmable<EnvelopeBody>, Task> handler, Action<SubscriptionGap> onGap) =>
        Messaging.SubscribeNamedAsync(name, start, handler, onGap);

    /// <summary>
    /// Claims a value for a key, and stores the claim on the peers closest to the key. A claim of another value for the key, or of the same
    /// value with another key pair, is detected, and all peers receive <see cref="ClaimsContradicted"/>.
    /// </summary>
    /// <param name="key">What the claim is about. Every byte counts; see <see cref="Claim.KeyOf(string)"/>.</param>
    /// <param name="value">The value, at most 4,096 bytes.</param>
    /// <param name="until">When the claim expires: 1 minute to 366 days from now.</param>
    /// <param name="author">Signs the claim. By default the peer's own key, if it was started with a key or an address.</param>
    /// <returns>The verdict: <see cref="ClaimVerdict.Claimed"/> if a majority of the keepers stores this claim, and no other.</returns>
    /// <exception cref="ClaimRefusedException">The peer's own validator has rejected the claim, or no keeper has a file.</exception>
    /// <exception cref="PeerBusyException">Too many calls wait their turn, or it has waited too long (<c>hypertoken.calls</c>).</exception>
    /// <exception cref="ArgumentException">The value is too long, the expiry is out of range, or there is no key to sign with.</exception>
    public Task<ClaimResult> ClaimAsync(string key, ReadOnlyMemory<byte> value, DateTimeOffset until, KeyPair? author = null) =>
        ClaimAsync(Claim.KeyOf(key), value, until, author);

    /// <inheritdoc cref="ClaimAsync(string, ReadOnlyMemory{byte}, DateTimeOffset, KeyPair?)"/>
    public Task<ClaimResult> ClaimAsync(
        ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, DateTimeOffset until, KeyPair? author = null) =>
        ClaimAsync(Claim.KeyOf(key.Span), value, until, author);

    /// <summary>Asks the peers closest to a key for its claims.</summary>
    /// <param name="key">What the claims are about. Every byte counts; see <see cref="Claim.KeyOf(string)"/>.</param>
    /// <returns>The verdict, with no claim, one, or two that contradict each other.</returns>
    /// <exception cref="PeerBusyException">Too many calls wait their turn, or it has waited too long (<c>hypertoken.calls</c>).</exception>
    public Task<ClaimResult> FindClaimAsync(string key) => Claims.FindAsync(Claim.KeyOf(key), ClaimCaller.Application);

    /// <inheritdoc cref="FindClaimAsync(string)"/>
    public Task<ClaimResult> FindClaimAsync(ReadOnlyMemory<byte> key) => Claims.FindAsync(Claim.KeyOf(key.Span), ClaimCaller.Application);

    /// <summary>
    /// Stores a signed value under a name, in place of the author's earlier one. Every peer can get it, also while the author is offline.
    /// Of this peer's overlapping puts of one record, the last call wins.
    /// </summary>
    /// <param name="name">1 to 256 bytes in UTF-8. Every byte counts.</param>
    /// <param name="value">At most 4,096 bytes. Every peer can read it.</param>
    /// <param name="lifetime">How long the record is found: 1 minute to 366 days.</param>
    /// <param name="author">Signs the record. By default the peer's own key, if it was started with a key or an address.</param>
    /// <returns>The version that a majority of the keepers stores: this one, or that of a later call.</returns>
    /// <exception cref="RecordUndecidedException">Too few keepers confirm it.</exception>
    /// <exception cref="ClaimRefusedException">The peer's own validator has rejected the record, or no keeper has a file.</exception>
    /// <exception cref="PeerBusyException">Too many calls wait their turn, or it has waited too long (<c>hypertoken.calls</c>).</exception>
    /// <exception cref="ArgumentException">The name, value or lifetime is out of range, or there is no key to sign with.</exception>
    public async Task<NamedRecord> PutRecordAsync(string name, ReadOnlyMemory<byte> value, TimeSpan lifetime, KeyPair? author = null) =>
        await _records.PutAsync(NamedRecordCall.Put(SignerOf(author), name, value.Span, lifetime)).ConfigureAwait(false);

    /// <summary>Gets the newest value that an author has put under a name.</summary>
    /// <param name="author">The id of the author's key.</param>
    /// <param name="name">The record's name.</param>
    /// <returns>The record, or null if a majority of the keepers knows that it was never put, or has expired.</returns>
    /// <exception cref="RecordUndecidedException">Too few keepers can tell.</exception>
    /// <exception cref="PeerBusyException">Too many calls wait their turn, or it has waited too long (<c>hypertoken.calls</c>).</exception>
    /// <exception cref="ArgumentException">No record can have that name.</exception>
    public async Task<NamedRecord?> GetRecordAsync(PeerId author, string name) =>
        await _records.GetAsync(NamedRecordCall.Get(author, name)).ConfigureAwait(false);

    /// <summary>
    /// Deletes an author's claims and records at this keeper, and refuses them from now on. Do that at every keeper, and only for an author
    /// that floods the network: its keys can then be claimed again.
    /// </summary>
    /// <returns>The number of claims deleted.</returns>
    /// <exception cref="InvalidOperationException">10,000 other authors are refused.</exception>
    /// <exception cref="Storage.ClaimFileException">The file of claims cannot be written.</exception>
    public Task<long> DeleteClaimsAsync(PeerId author) => Claims.DeleteAsync(author);

    /// <summary>Takes an author's claims again after <see cref="DeleteClaimsAsync"/>. Returns whether they were refused.</summary>
    /// <exception cref="Storage.ClaimFileException">The file of claims cannot be written.</exception>
    public Task<bool> AllowClaimsAsync(PeerId author) => Claims.AllowAsync(author);

    /// <summary>Looks up the live peers closest to an id.</summary>
    /// <exception cref="PeerBusyException">Too many calls wait their turn, or it has waited too long (<c>hypertoken.calls</c>).</exception>
    public async Task<LookupResult> FindNodeAsync(PeerId target) =>
        (await _lookups.AskAsync<LookupCompleted>(new PeerRequests.FindNode(target)).ConfigureAwait(false)).Result;

    /// <summary>Finds the supernodes of a leaf from the locate record that the leaf has published.</summary>
    /// <exception cref="PeerBusyException">Too many calls wait their turn, or it has waited too long (<c>hypertoken.calls</c>).</exception>
    public async Task<LocateResult> LocateAsync(PeerId leaf) =>
        (await _lookups.AskAsync<LocateCompleted>(new PeerRequests.Locate(leaf)).ConfigureAwait(false)).Result;

    /// <summary>
    /// Switches to another strategy without losing or repeating a message. With <see cref="RoutingStrategy.Auto"/> the peer keeps adapting
    /// its strategy to the size of the network. Subscribers receive <see cref="PeerStrategyChanged"/> for every switch.
    /// </summary>
    /// <exception cref="InvalidOperationException">The peer has no address, so it is a leaf and follows its supernodes.</exception>
    public Task SwitchStrategyAsync(RoutingStrategy strategy) =>
        Contact.IsDialable
            ? Requester.AskAsync<PeerRequests.Done>(new PeerRequests.SwitchStrategy(strategy))
            : throw new InvalidOperationException(
                "A peer that nobody can dial is a leaf, and follows its supernodes: its strategy cannot be switched.");

    /// <summary>
    /// Bans another peer for a time, here alone: this peer takes none of its broadcasts, direct messages, new claims and records, and has
    /// no link to it unless both are members of one Akka cluster. Its topics and its relay's clients are spared. A further call sets a new
    /// end. The task completes when the ban is in <c>hypertoken.bans-file</c>, which by default lies beside the key file.
    /// </summary>
    /// <param name="peer">The peer to ban.</param>
    /// <param name="duration">More than zero, and at most 366 days.</param>
    /// <exception cref="ArgumentException">The id is this peer's own, the duration is out of range, or 10,000 peers are banned.</exception>
    /// <exception cref="Storage.BanFileException">The ban cannot be saved, and holds only until this peer stops.</exception>
    public Task BanAsync(PeerId peer, TimeSpan duration)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(duration, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(duration, BanList.MaxDuration);
        return peer == Id
            ? throw new ArgumentException("A peer cannot ban itself.", nameof(peer))
            : _bans.BanAsync(peer, duration);
    }

    /// <summary>Ends a ban. The messages that it has dropped are not fetched again.</summary>
    /// <returns>Whether the peer was banned.</returns>
    /// <exception cref="Storage.BanFileException">The file cannot be written, so the ban returns at the next start.</exception>
    public Task<bool> UnbanAsync(PeerId peer) => _bans.UnbanAsync(peer);

    /// <summary>Runs a round of maintenance now: the peer pings every contact and looks for more where its table is thin.</summary>
    public Task<MaintenanceCompleted> MaintainAsync() => Requester.AskAsync<MaintenanceCompleted>(PeerRequests.Maintain.Instance);

    /// <summary>Reports the peer's state: its table, links, role and counters.</summary>
    public Task<PeerReport> InspectAsync() => Requester.AskAsync<PeerReport>(PeerRequests.GetReport.Instance);

    /// <summary>
    /// Hands what this node keeps for others to the nodes that stay: durable messages, cursors, rooms, removed users and claims. The task
    /// completes when the node's disk may be deleted. The node keeps running, and takes no new copies until
    /// <see cref="UndoDrainAsync"/>, also after a failure.
    /// </summary>
    /// <param name="stop">Cancels the wait, but not the drain.</param>
    /// <exception cref="DrainException">No other node stays, or copying has made no progress for ten seconds.</exception>
    public Task DrainAsync(CancellationToken stop = default) => Drain.DrainAsync(progress: null, stop);

    /// <inheritdoc cref="DrainAsync(CancellationToken)"/>
    /// <param name="progress">Called about once a second, on any thread.</param>
    /// <param name="stop">Cancels the wait, but not the drain.</param>
    public Task DrainAsync(IProgress<DrainProgress> progress, CancellationToken stop = default)
    {
        ArgumentNullException.ThrowIfNull(progress);
        return Drain.DrainAsync(progress, stop);
    }

    /// <summary>Ends a drain, so that the node keeps its share again.</summary>
    /// <exception cref="PeerUnavailableException">The peer is stopping.</exception>
    public Task UndoDrainAsync() => Drain.UndoAsync();

    /// <summary>
    /// Leaves the network and stops. The peer first hands over what it keeps for others, while that makes progress and its host allows.
    /// It then waits until others have its last messages, while they make progress and for five minutes at most. It warns of what it could
    /// not send, and says goodbye to its neighbours. If you set <c>hypertoken.publish.leave-wait</c>, that limits both steps together.
    /// </summary>
    public Task LeaveAsync() => Stop.StopAsync(Settings.Publish.LeaveWait, Stop.DrainLimit);

    /// <summary>
    /// Hands buffered messages to the links and stops the peer, without awaiting acknowledgements or saying goodbye. It warns of messages
    /// that a slow line has not carried yet.
    /// </summary>
    public Task KillAsync() => Stop.KillAsync();

    /// <summary>
    /// Sends a backlog of broadcasts, while that makes progress, and then calls <see cref="KillAsync"/>. Prefer <see cref="LeaveAsync()"/>,
    /// which also waits for the last acknowledgements, and notifies the neighbours. A peer from <c>ConnectAsync</c> does that itself.
    /// </summary>
    public async ValueTask DisposeAsync() => await (_blueprint.Disposal?.Invoke() ?? Stop.SendBacklogAndKillAsync()).ConfigureAwait(false);

    /// <summary>Starts the actor of a protocol. The peer's id follows the given prefix in its name.</summary>
    internal Task<IActorRef> StartProtocolActorAsync(Props props, string name) =>
        Extension.Guardian.Ask<IActorRef>(new HyperTokenGuardian.StartProtocolActor(props, $"{name}-{Id.ShortId}"), Settings.AskTimeout);

    private async Task<ClaimResult> ClaimAsync(PeerId key, ReadOnlyMemory<byte> value, DateTimeOffset until, KeyPair? author) =>
        await Claims.MakeAsync(Claim.Sign(SignerOf(author), key, value.Span, until), ClaimCaller.Application).ConfigureAwait(false);

    private KeyPair SignerOf(KeyPair? author) => author ?? Keys
        ?? throw new ArgumentException("This peer has no key of its own, so the call needs the key of an author.", nameof(author));

    /// <summary>
    /// Completes the join at once, and warns if there is no link. A peer that nobody can dial cannot begin a network, so a real join would
    /// wait for ever.
    /// </summary>
    private async Task<JoinCompleted> JoinWithoutSeedsAsync()
    {
        var links = (await InspectAsync().ConfigureAwait(false)).Links.Count;
        if (links == 0)
        {
            Extension.LimitLog.WarnOf(
                nameof(JoinAsync),
                $"Peer {Id.ShortId} has a key but no address, so nobody can join through it. " +
                "Set PeerOptions.Address, or let it join another peer.");
        }

        return new JoinCompleted(Contacts: links, Lookups: 0, Queries: 0);
    }

    private static bool IsKeylessBesideSigner(Contact peer, Contact other) =>
        peer.Address == Contact.InProcessAddress && other.SignsMessages;
}
