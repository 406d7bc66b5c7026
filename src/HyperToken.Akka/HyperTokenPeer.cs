using Akka.Actor;
using HyperToken.Configuration;
using HyperToken.Inspection;
using HyperToken.Links;
using HyperToken.Log;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Strategy;
using HyperToken.Peers;
using HyperToken.Seeds;
using HyperToken.Topics;

namespace HyperToken;

/// <summary>
/// The application's handle to a running peer. Thread-safe. A call fails with <see cref="PeerUnavailableException"/> if the peer has
/// stopped or crashes before it responds, and with <see cref="AskTimeoutException"/> if it does not respond within
/// <c>hypertoken.ask-timeout</c>. That time-out excludes the time allowed for delivering a message. Broadcasts have their own time-out,
/// <c>hypertoken.publish.max-wait</c>.
/// </summary>
/// <remarks>The peer leaves its network by itself when its actor system shuts down: see <see cref="HyperTokenExtension"/>.</remarks>
public sealed partial class HyperTokenPeer : IAsyncDisposable
{
    private readonly TimeSpan _timeout;
    private readonly PeerMemory _memory;
    private readonly CancellationToken _stopped;
    private readonly Lock _lock = new();
    private Task _leaving = Task.CompletedTask;

    internal HyperTokenPeer(
        Contact contact, KeyPair? keys, IActorRef actor, HyperTokenExtension extension, HyperTokenSettings settings,
        PeerMemory memory, LogHandle log)
    {
        Contact = contact;
        Keys = keys;
        Settings = settings;
        Actor = actor;
        Extension = extension;
        _timeout = settings.AskTimeout;
        _memory = memory;
        _stopped = memory.Stopped;
        Log = log;
    }

    /// <summary>The peer's id.</summary>
    public PeerId Id => Contact.Id;

    /// <summary>The record that other peers need to join a network through this one.</summary>
    public Contact Contact { get; }

    /// <summary>The peer's actor. Watch it to learn when the peer stops.</summary>
    public IActorRef Actor { get; }

    /// <summary>The key with which the peer proves its id; null if only peers of the same process can reach it.</summary>
    internal KeyPair? Keys { get; }

    /// <summary>The settings the peer was started with.</summary>
    internal HyperTokenSettings Settings { get; }

    /// <summary>The extension that started the peer.</summary>
    internal HyperTokenExtension Extension { get; }

    /// <summary>Cancelled when the peer has stopped, on request or because it crashed too often.</summary>
    public CancellationToken Stopped => _stopped;

    /// <summary>Runs the handshake on the peer's connections. Available only if the peer has <see cref="Keys"/>.</summary>
    internal PeerAuthentication Authentication => _memory.Authentication!;

    /// <summary>Why the peer has not joined its network yet; null if it has joined, or has no network to join.</summary>
    internal string? Obstacle { get; set; }

    /// <summary>Why the peer is currently isolated. Unlike <see cref="Obstacle"/>, it is set again when the peer loses all neighbours.</summary>
    internal string? WhyAlone { get; set; }

    /// <summary>
    /// Whether a component started the peer for its own use. <see cref="HyperTokenExtension.FindPeer"/> skips such peers.
    /// </summary>
    internal bool IsPrivate { get; set; }

    /// <summary>Distinguishes a requested stop from a crash.</summary>
    internal bool WasToldToLeave { get; private set; }

    /// <summary>Exchanges status reports with other peers; null if that service was not started.</summary>
    internal NetworkStatus? Status { get; set; }

    /// <summary>Queries about the peer's environment, such as its cluster, for a host's admin endpoint.</summary>
    internal IReadOnlyList<IInspectionQuery> HostQueries { get; set; } = [];

    /// <summary>Counts the clients of the peer's relay; null if it has none.</summary>
    internal Func<int>? CountClients { get; set; }

    /// <summary>Returns the validity dates of the server's HTTPS certificate; null without a certificate.</summary>
    internal Func<CertificateDates>? Certificate { get; set; }

    /// <summary>Returns why the peer's subscription may be stuck, and the remedy. Only a program that knows its subscriber sets it.</summary>
    internal Func<string?>? WhyStuck { get; set; }

    /// <summary>The strategy the peer follows now, read without asking its actor; <see cref="RoutingStrategy.Auto"/> until the peer has chosen one.</summary>
    internal RoutingStrategy Strategy => _memory.Strategy;

    /// <summary>The state that outlives the peer's actors. Other threads may read only the parts that are documented as thread-safe.</summary>
    internal PeerMemory Memory => _memory;

    /// <summary>Joins a network.</summary>
    /// <param name="seeds">The bootstrap peers to join through; none, if this is the first peer of its network.</param>
    /// <returns>The number of peers found. If it is zero, no bootstrap peer has responded yet, and the peer keeps retrying.</returns>
    /// <remarks>A peer with a key and no address is a leaf: it cannot start a network, and with bootstrap peers it waits until a peer accepts it.</remarks>
    public Task<JoinCompleted> JoinAsync(params IReadOnlyList<Contact> seeds)
    {
        ArgumentNullException.ThrowIfNull(seeds);
        foreach (var seed in seeds)
            ArgumentNullException.ThrowIfNull(seed, nameof(seeds));

        return seeds.Count > 0 || Contact.IsDialable ? AskAsync<JoinCompleted>(new PeerRequests.Join(seeds)) : JoinNobodyAsync();
    }

    /// <summary>Connects to a peer whose address is known and whose id is not. The result can be used as a bootstrap peer for <see cref="JoinAsync"/>.</summary>
    /// <param name="address">Where the other peer listens: <c>ws://host:port/overlay</c> or <c>wss://…</c>, with or without the path.</param>
    /// <exception cref="DialException">No peer answers there in time, or this peer has no key.</exception>
    public Task<Contact> IntroduceAsync(string address)
    {
        ArgumentException.ThrowIfNullOrEmpty(address);
        return AskAsync<Contact>(new TransportActor.Introduce(PeerAddress.Parse(address) ?? address));
    }

    /// <summary>Looks up the live peers closest to an id.</summary>
    public async Task<LookupResult> FindNodeAsync(PeerId target) =>
        (await AskAsync<LookupCompleted>(new PeerRequests.FindNode(target)).ConfigureAwait(false)).Result;

    /// <summary>Finds the supernodes that a leaf is attached to, from the record that the leaf has published. Works with the strategy hybrid.</summary>
    public async Task<LocateResult> LocateAsync(PeerId leaf) =>
        (await AskAsync<LocateCompleted>(new PeerRequests.Locate(leaf)).ConfigureAwait(false)).Result;

    /// <summary>
    /// Switches to another strategy without losing or repeating a message. With <see cref="RoutingStrategy.Auto"/> the peer picks the strategy that
    /// suits the current size of the network. Subscribers receive every switch as <see cref="PeerStrategyChanged"/>.
    /// </summary>
    /// <exception cref="InvalidOperationException">Other peers cannot dial this one, so it is always a leaf and follows the strategy of its supernodes.</exception>
    public Task SwitchStrategyAsync(RoutingStrategy strategy) =>
        Contact.IsDialable
            ? AskAsync<PeerRequests.Done>(new PeerRequests.SwitchStrategy(strategy))
            : throw new InvalidOperationException("A peer that nobody can dial is a leaf, and follows its supernodes: its strategy cannot be switched.");

    /// <summary>Runs a round of maintenance now: the peer pings every contact and looks for more where its table is sparse.</summary>
    public Task<MaintenanceCompleted> MaintainAsync() =>
        AskAsync<MaintenanceCompleted>(PeerRequests.Maintain.Instance);

    /// <summary>Reports the peer's state: its table, links, role and counters.</summary>
    public Task<PeerReport> InspectAsync() => AskAsync<PeerReport>(PeerRequests.Inspect.Instance);

    /// <summary>
    /// Leaves the network gracefully and stops. The peer waits up to <c>hypertoken.publish.leave-wait</c> for its last messages to be
    /// acknowledged, then notifies its neighbours.
    /// </summary>
    public Task LeaveAsync() => LeaveAsync(Settings.Publish.LeaveWait);

    /// <summary>Stops the peer immediately, as a crash would, without notifying its neighbours.</summary>
    public async Task KillAsync()
    {
        // Flush accepted messages first: their publishers' tasks have already completed.
        if (_memory.Topics is { } topics && Settings.SelectiveTopics.Count > 0)
            await AskUnlessStoppedAsync(topics.Actor, new TopicHost.SendAdmitted()).ConfigureAwait(false);

        Actor.Tell(PeerRequests.SendPack.Instance, ActorRefs.NoSender);
        await Actor.GracefulStop(_timeout).ConfigureAwait(false);
        await Log.Closed.WaitAsync(_timeout).ConfigureAwait(false);
    }

    /// <summary>Stops the peer as <see cref="KillAsync"/> does, if it still runs. Prefer <see cref="LeaveAsync()"/>, which notifies the neighbours.</summary>
    public async ValueTask DisposeAsync() => await KillAsync().ConfigureAwait(false);

    /// <summary>
    /// Leaves because the actor system is shutting down. A peer that is linked only within this system skips the goodbye: its neighbours
    /// are stopping too, and thousands of goodbyes would delay the shutdown.
    /// </summary>
    internal Task LeaveAtShutdownAsync(LeavePhase phase) =>
        IsLinkedToOtherSystems || IsLeafWithoutLinks ? phase.LeaveAsync(this) : Task.CompletedTask;

    internal bool HasLinks => Extension.Network.TryFind(Id, out var endpoint) && endpoint.Open.Any();

    /// <summary>Leaves, and waits at most this long for the acknowledgements of its last messages.</summary>
    internal Task LeaveAsync(TimeSpan wait)
    {
        WasToldToLeave = true;

        // The actor responds to only one caller. The application and the shutdown may both call this, so they share one task.
        lock (_lock)
            return _leaving = _leaving.IsCompleted ? LeaveOnceAsync(wait) : _leaving;
    }

    private bool IsLinkedToOtherSystems =>
        Extension.Network.TryFind(Id, out var endpoint) && endpoint.Open.Any(open => open is StreamLink { IsWithinSystem: false });

    /// <summary>Such a leaf may hold messages for the next supernode that it finds.</summary>
    private bool IsLeafWithoutLinks => Keys is not null && _memory.Self.Mode == ContactMode.Leaf && !HasLinks;

    /// <summary>A peer that cannot be dialled cannot start a network, so a normal join would never complete.</summary>
    private async Task<JoinCompleted> JoinNobodyAsync()
    {
        var links = (await InspectAsync().ConfigureAwait(false)).Links.Count;
        if (links == 0)
            Extension.Limits.WarnOf(nameof(JoinAsync), $"Peer {Id.ShortId} has a key but no address, so nobody can join through it. Set PeerOptions.Address, or let it join another peer.");

        return new JoinCompleted(links, 0, 0);
    }

    private async Task LeaveOnceAsync(TimeSpan wait)
    {
        // Stop subscriptions first, because subscribers may publish while they handle their last messages.
        await StopSubscriptionsAsync().ConfigureAwait(false);
        try
        {
            wait = await LeaveTopicsAsync(wait).ConfigureAwait(false);
            await (Status?.SayGoodbyeAsync() ?? Task.CompletedTask).ConfigureAwait(false);
            _memory.Publications.SetLeaving(true);
            await AskAsync<PeerRequests.Done>(new PeerRequests.Leave(wait), wait + Settings.Link.CloseTimeout).ConfigureAwait(false);
        }
        finally
        {
            // If the peer crashed instead of leaving, it restarts and must accept messages again. Otherwise the queue stays closed.
            _memory.Publications.SetLeaving(false);
        }

        await KillAsync().ConfigureAwait(false);
    }

    /// <param name="request">The request.</param>
    /// <param name="way">The time that the peer may spend waiting for other peers. It is added to the ask time-out.</param>
    private Task<TAnswer> AskAsync<TAnswer>(object request, TimeSpan way = default) => AskAsync<TAnswer>(Actor, request, way);

    /// <summary>Asks the peer's actor, or another actor that stops with the peer.</summary>
    internal async Task<TAnswer> AskAsync<TAnswer>(IActorRef actor, object request, TimeSpan way = default)
    {
        try
        {
            var limit = way == Timeout.InfiniteTimeSpan ? way : _timeout + way;
            return await actor.Ask<TAnswer>(request, limit, _stopped).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_stopped.IsCancellationRequested)
        {
            throw HasStopped();
        }
    }

    private PeerUnavailableException HasStopped() => new($"Peer {Id.ShortId} has stopped.");
}
