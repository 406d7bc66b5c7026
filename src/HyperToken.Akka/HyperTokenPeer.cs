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
/// A running peer, as the application sees it. It is thread-safe. A call fails with <see cref="PeerUnavailableException"/> if the peer has
/// stopped or crashes before it responds, and with <see cref="AskTimeoutException"/> after <c>hypertoken.ask-timeout</c>. A message's time
/// in transit does not count, and broadcasts have their own time-out, <c>hypertoken.publish.max-wait</c>.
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

    internal HyperTokenSettings Settings { get; }

    internal HyperTokenExtension Extension { get; }

    /// <summary>Cancelled when the peer has stopped, because somebody stopped it or because it crashed too often.</summary>
    public CancellationToken Stopped => _stopped;

    /// <summary>Proves the peer's id on its connections. Available only if the peer has <see cref="Keys"/>.</summary>
    internal PeerAuthentication Authentication => _memory.Authentication!;

    /// <summary>Why the peer has not reached the network it should join; null if it has, or was given none.</summary>
    internal string? Obstacle { get; set; }

    /// <summary>Why the peer is isolated now. Unlike <see cref="Obstacle"/>, it is set again when the peer loses all contacts.</summary>
    internal string? WhyAlone { get; set; }

    /// <summary>Whether <see cref="HyperTokenExtension.FindPeer"/> skips the peer, because a library started it for its own use.</summary>
    internal bool IsPrivate { get; set; }

    /// <summary>Whether a graceful shutdown was requested, so that the peer's stop is not a crash.</summary>
    internal bool WasToldToLeave { get; private set; }

    /// <summary>Exchanges status requests with other peers; null if it was not started.</summary>
    internal NetworkStatus? Status { get; set; }

    /// <summary>Further queries for the admin endpoint, such as the query about the peer's cluster.</summary>
    internal IReadOnlyList<IInspectionQuery> HostQueries { get; set; } = [];

    /// <summary>Counts the clients of the peer's relay; null if it has none.</summary>
    internal Func<int>? CountClients { get; set; }

    /// <summary>Returns the validity of the HTTPS certificate of the peer's server; null without one.</summary>
    internal Func<CertificateDates>? Certificate { get; set; }

    /// <summary>Returns why the peer's subscription may be stuck, and the remedy. Set by programs that know their subscriber.</summary>
    internal Func<string?>? WhyStuck { get; set; }

    /// <summary>The current strategy, read without asking the actor; <see cref="RoutingStrategy.Auto"/> until one is chosen.</summary>
    internal RoutingStrategy Strategy => _memory.Strategy;

    /// <summary>The state that outlives the peer's actors. Other threads may read only the parts that say so.</summary>
    internal PeerMemory Memory => _memory;

    /// <summary>Joins a network.</summary>
    /// <param name="seeds">The bootstrap peers to join through; none, if this is the first peer of its network.</param>
    /// <returns>How many peers it found. If that is none, no bootstrap peer has answered yet, and the peer keeps trying.</returns>
    /// <remarks>A peer with a key and no address is a leaf: it cannot found a network, and waits until a peer accepts it.</remarks>
    public Task<JoinCompleted> JoinAsync(params IReadOnlyList<Contact> seeds)
    {
        ArgumentNullException.ThrowIfNull(seeds);
        foreach (var seed in seeds)
            ArgumentNullException.ThrowIfNull(seed, nameof(seeds));

        return seeds.Count > 0 || Contact.IsDialable ? AskAsync<JoinCompleted>(new PeerRequests.Join(seeds)) : JoinNobodyAsync();
    }

    /// <summary>Connects to a peer of which only the address is known. Pass the result to <see cref="JoinAsync"/>.</summary>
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

    /// <summary>Finds the supernodes of a leaf from the record that the leaf has published. Requires the hybrid strategy.</summary>
    public async Task<LocateResult> LocateAsync(PeerId leaf) =>
        (await AskAsync<LocateCompleted>(new PeerRequests.Locate(leaf)).ConfigureAwait(false)).Result;

    /// <summary>
    /// Switches to another strategy without losing or repeating a message. With <see cref="RoutingStrategy.Auto"/> the peer keeps adapting
    /// its strategy to the size of the network. Subscribers receive <see cref="PeerStrategyChanged"/> for every switch.
    /// </summary>
    /// <exception cref="InvalidOperationException">The peer cannot be dialled, so it is a leaf and follows its supernodes.</exception>
    public Task SwitchStrategyAsync(RoutingStrategy strategy) =>
        Contact.IsDialable
            ? AskAsync<PeerRequests.Done>(new PeerRequests.SwitchStrategy(strategy))
            : throw new InvalidOperationException("A peer that nobody can dial is a leaf, and follows its supernodes: its strategy cannot be switched.");

    /// <summary>Runs a round of maintenance now: the peer pings every contact and looks for more where its table is thin.</summary>
    public Task<MaintenanceCompleted> MaintainAsync() =>
        AskAsync<MaintenanceCompleted>(PeerRequests.Maintain.Instance);

    /// <summary>Reports the peer's state: its table, links, role and counters.</summary>
    public Task<PeerReport> InspectAsync() => AskAsync<PeerReport>(PeerRequests.Inspect.Instance);

    /// <summary>
    /// Leaves the network and stops. The peer waits until others have acknowledged its last messages, for <c>hypertoken.publish.leave-wait</c> at
    /// most, and says goodbye to its neighbours.
    /// </summary>
    public Task LeaveAsync() => LeaveAsync(Settings.Publish.LeaveWait);

    /// <summary>Stops the peer at once, as a crash would, without notifying its neighbours.</summary>
    public async Task KillAsync()
    {
        // Callers were promised that their messages are on their way.
        if (_memory.Topics is { } topics && Settings.SelectiveTopics.Count > 0)
            await AskUnlessStoppedAsync(topics.Actor, new TopicHost.SendAdmitted()).ConfigureAwait(false);

        Actor.Tell(PeerRequests.SendPack.Instance, ActorRefs.NoSender);
        await Actor.GracefulStop(_timeout).ConfigureAwait(false);
        await Log.Closed.WaitAsync(_timeout).ConfigureAwait(false);
    }

    /// <summary>Calls <see cref="KillAsync"/>. Prefer <see cref="LeaveAsync()"/>, which notifies the neighbours.</summary>
    public async ValueTask DisposeAsync() => await KillAsync().ConfigureAwait(false);

    /// <summary>
    /// Leaves because the actor system shuts down. A peer that is linked to peers of the same system only has nobody to say goodbye to: all of
    /// them are about to stop, and thousands of goodbyes would only hold up the shutdown.
    /// </summary>
    internal Task LeaveAtShutdownAsync(LeavePhase phase) =>
        IsLinkedToOtherSystems || IsLeafWithoutLinks ? phase.LeaveAsync(this) : Task.CompletedTask;

    internal bool HasLinks => Extension.Network.TryFind(Id, out var endpoint) && endpoint.Open.Any();

    /// <summary>Leaves, and waits at most this long for the acknowledgements of its last messages.</summary>
    internal Task LeaveAsync(TimeSpan wait)
    {
        WasToldToLeave = true;

        // The actor responds to one caller only. If the application and the actor system's shutdown both call, they share a task.
        lock (_lock)
            return _leaving = _leaving.IsCompleted ? LeaveOnceAsync(wait) : _leaving;
    }

    private bool IsLinkedToOtherSystems =>
        Extension.Network.TryFind(Id, out var endpoint) && endpoint.Open.Any(open => open is StreamLink { IsWithinSystem: false });

    /// <summary>Such a leaf may hold messages for the next supernode that it finds.</summary>
    private bool IsLeafWithoutLinks => Keys is not null && _memory.Self.Mode == ContactMode.Leaf && !HasLinks;

    /// <summary>A peer that nobody can dial cannot begin a network, so it would wait for ever.</summary>
    private async Task<JoinCompleted> JoinNobodyAsync()
    {
        var links = (await InspectAsync().ConfigureAwait(false)).Links.Count;
        if (links == 0)
            Extension.Limits.WarnOf(nameof(JoinAsync), $"Peer {Id.ShortId} has a key but no address, so nobody can join through it. Set PeerOptions.Address, or let it join another peer.");

        return new JoinCompleted(links, 0, 0);
    }

    private async Task LeaveOnceAsync(TimeSpan wait)
    {
        // First, because subscribers may publish while they handle their last messages.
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
            // A peer that has left has closed the queue for good. One that has crashed instead goes on.
            _memory.Publications.SetLeaving(false);
        }

        await KillAsync().ConfigureAwait(false);
    }

    /// <param name="request">The request.</param>
    /// <param name="way">Extends the time-out by how long the actor itself may wait for other peers.</param>
    private Task<TAnswer> AskAsync<TAnswer>(object request, TimeSpan way = default) => AskAsync<TAnswer>(Actor, request, way);

    /// <summary>Asks the peer's actor, or one that stops with it.</summary>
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
