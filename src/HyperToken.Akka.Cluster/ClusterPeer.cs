using Akka.Actor;
using HyperToken.Clustering.Hosting;
using HyperToken.Clustering.Links;
using HyperToken.Inspection;
using HyperToken.Metrics;
using HyperToken.Seeds;
using HyperToken.Topics;

namespace HyperToken.Clustering;

/// <summary>
/// The peer of one node of an Akka cluster. It finds the peers of the other members through the cluster's membership, and is linked to them
/// over Akka.Remote. It leaves automatically when the actor system shuts down, including when the cluster has downed the node.
/// </summary>
public sealed class ClusterPeer : IAsyncDisposable
{
    private readonly SeedKeeper _keeper;

    private ClusterPeer(HyperTokenPeer peer, HyperTokenTopics topics, NetworkStatus status, SeedKeeper keeper)
    {
        Peer = peer;
        Topics = topics;
        Status = status;
        _keeper = keeper;
    }

    /// <summary>The peer.</summary>
    public HyperTokenPeer Peer { get; }

    /// <summary>Publishes objects to the other nodes, and subscribes to what they publish.</summary>
    public HyperTokenTopics Topics { get; }

    /// <summary>Queries the status of all nodes.</summary>
    public NetworkStatus Status { get; }

    /// <summary>
    /// Completes after the node's first attempt to join the other peers, successful or not. Publish calls wait until the node has joined.
    /// </summary>
    public Task Tried => _keeper.Tried;

    /// <summary>
    /// Returns the peer of a node. If Akka.Hosting has yet to start the peer, this starts it. It blocks until the peer runs, but does
    /// not wait for the cluster.
    /// </summary>
    /// <exception cref="InvalidOperationException">No peer was started, and no host will start one.</exception>
    public static ClusterPeer Of(ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        if (Find(system) is { } peer)
            return peer;
        if (HolderOf(system).Starting is { IsFaulted: false } starting)
            return starting.GetAwaiter().GetResult();

        return HostedPeer.OptionsOf(system) is { } options
            ? FindOrStartAsync(system, options).GetAwaiter().GetResult()
            : throw new InvalidOperationException(
                $"No HyperToken peer runs on {system.Name}: call AddHyperToken, WithHyperToken or ClusterPeer.StartAsync first.");
    }

    /// <summary>Returns the peer of a node, or null if none was started yet.</summary>
    internal static ClusterPeer? Find(ActorSystem system) => HolderOf(system).Peer;

    /// <summary>
    /// Starts the peer of a node. If <c>HyperTokenPubSub</c> has started one, this takes it over, provided that the options are the
    /// defaults or equal that peer's.
    /// </summary>
    /// <param name="system">The node. Its provider has to be <c>cluster</c>.</param>
    /// <param name="options">The peer's options, or null for the defaults.</param>
    /// <exception cref="InvalidOperationException">The actor system is not a cluster node, or has such a peer already.</exception>
    /// <exception cref="ArgumentException">The address in the options is invalid.</exception>
    public static async Task<ClusterPeer> StartAsync(ActorSystem system, ClusterPeerOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(system);
        return await TakeOverOrStart(system, options ?? new ClusterPeerOptions()).ConfigureAwait(false);
    }

    /// <summary>Returns the node's running or starting peer, or starts a new one.</summary>
    /// <param name="system">The node.</param>
    /// <param name="options">The options to use unless the host provides its own.</param>
    internal static Task<ClusterPeer> FindOrStartAsync(ActorSystem system, ClusterPeerOptions options)
    {
        var holder = HolderOf(system);
        lock (holder.Lock)
        {
            if (holder.Starting is { IsFaulted: false } starting)
                return starting;

            holder.Options = HostedPeer.OptionsOf(system) ?? options;
            holder.HasOwner = false;
            return holder.Starting = StartPartsAsync(system, holder.Options, holder);
        }
    }

    /// <summary>Returns the peer for a host. Another component may already have started it on demand.</summary>
    /// <exception cref="InvalidOperationException">The application has started a peer with other options.</exception>
    internal static async Task<ClusterPeer> StartHostedAsync(ActorSystem system)
    {
        var options = HostedPeer.OptionsOf(system)!;
        var peer = await FindOrStartAsync(system, options).ConfigureAwait(false);
        return HolderOf(system).Options == options ? peer : throw AlreadyRunningException(system);
    }

    /// <exception cref="InvalidOperationException">The actor system is not a cluster node.</exception>
    internal static void CheckIsNode(ExtendedActorSystem system)
    {
        if (system.Provider is not Akka.Cluster.ClusterActorRefProvider)
            throw new InvalidOperationException($"{system.Name} is not a cluster node: set akka.actor.provider = cluster.");
    }

    /// <summary>Starts a peer that can link to the peers of other nodes. The caller must join it to the network.</summary>
    internal static async Task<HyperTokenPeer> StartPeerAsync(ActorSystem system, PeerOptions options)
    {
        var node = (ExtendedActorSystem)system;
        CheckIsNode(node);
        ClusterTls.WarnIfUnrestricted(system);
        RemoteLinkSerializer.Register(system);
        var port = (options.Settings ?? system.HyperToken().Settings).Link.ClusterPort;
        var direct = port is null ? null : DirectLinks.UnlessThrottled(node);
        var peer = await system.HyperToken().StartPeerAsync(options with
        {
            Address = MemberAddress.Format(options.Address, node.Provider.DefaultAddress),
            Dialler = (authentication, settings) => new RemoteDialler(node, authentication, settings, direct),
            DelaysAcks = true,
            Cluster = new AkkaCluster(system),
        }).ConfigureAwait(false);
        if (direct is not null)
            await direct.StartAsync(peer, port!.Value).ConfigureAwait(false);

        try
        {
            system.ActorOf(Props.Create<RemoteListener>(peer, direct).WithDeploy(Deploy.Local), RemoteListener.Name);
            return peer;
        }
        catch (InvalidActorNameException taken)
        {
            await peer.KillAsync().ConfigureAwait(false);
            throw new InvalidOperationException(
                $"Another HyperToken peer of {system.Name} already accepts this node's links, or is still stopping.", taken);
        }
    }

    /// <summary>Leaves the overlay. The node stays in the cluster.</summary>
    public async ValueTask DisposeAsync()
    {
        await _keeper.DisposeAsync().ConfigureAwait(false);
        if (!Peer.Stopped.IsCancellationRequested)
            await Peer.LeaveAsync().ConfigureAwait(false);
    }

    private static PeerHolder HolderOf(ActorSystem system) => system.WithExtension<PeerHolder, PeerHolderProvider>();

    private static InvalidOperationException AlreadyRunningException(ActorSystem system) =>
        new($"A HyperToken peer runs on {system.Name} already: ClusterPeer.Of returns it.");

    private static Task<ClusterPeer> TakeOverOrStart(ActorSystem system, ClusterPeerOptions options)
    {
        var holder = HolderOf(system);
        lock (holder.Lock)
        {
            // An existing peer can be taken over only if neither the application nor a host owns it.
            var isRunningOrStarting = holder is { Peer.Peer.Stopped.IsCancellationRequested: false } or { Starting.IsCompleted: false };
            if (!isRunningOrStarting)
            {
                holder.Options = options;
                holder.Starting = StartPartsAsync(system, options, holder);
            }
            else if (holder.HasOwner || HostedPeer.OptionsOf(system) is not null)
                throw AlreadyRunningException(system);
            else if (options != new ClusterPeerOptions() && options != holder.Options)
                throw new InvalidOperationException(
                    $"A HyperToken peer runs on {system.Name} already, with other options: HyperTokenPubSub has started it. " +
                    "Call ClusterPeer.StartAsync before HyperTokenPubSub.Get, and leave the mediator out of akka.extensions.");

            holder.HasOwner = true;
            return holder.Starting!;
        }
    }

    private static async Task<ClusterPeer> StartPartsAsync(ActorSystem system, ClusterPeerOptions options, PeerHolder holder)
    {
        if (SingleProcess.Is(system))
            SingleProcess.Start(system);

        var peerOptions = new PeerOptions
        {
            Keys = options.Keys,
            Settings = options.Settings,
            Address = options.Address,
            Validator = options.Validator,
            ClaimValidator = options.ClaimValidator,
        };
        var peer = await StartPeerAsync(system, peerOptions).ConfigureAwait(false);
        try
        {
            if (SingleProcess.Is(system))
                SingleProcess.WarnOfMissingCopies(system, peer.Settings);

            var topics = await HyperTokenTopics.StartAsync(peer).ConfigureAwait(false);
            var status = await NetworkStatus.StartAsync(peer, ((ExtendedActorSystem)system).Provider.DefaultAddress.HostPort())
                .ConfigureAwait(false);
            var metrics = await PeerMetrics.StartAsync(peer).ConfigureAwait(false);
            peer.Stopped.Register(metrics.Dispose);
            status.ClusterQuery = new ClusterQuery(system);
            var keeper = await SeedKeeper.StartAsync(peer, new SeedOptions { Sources = [new ClusterMembers(system, options.Role)] })
                .ConfigureAwait(false);

            // A message published before the join would reach other nodes only by repair and out of order, and new nodes would skip it.
            _ = peer.Sender.Gate.CloseUntilAsync(JoinAsync(system, keeper, peer.Stopped));
            _ = peer.Sender.HoldBroadcastsAsync(keeper.Tried);
            return holder.Peer = new ClusterPeer(peer, topics, status, keeper);
        }
        catch
        {
            await peer.KillAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Ends when the peer has found another, or has looked for one while its node was a member.</summary>
    private static async Task JoinAsync(ActorSystem system, SeedKeeper keeper, CancellationToken stop)
    {
        if ((await keeper.Tried.ConfigureAwait(false)).Contacts > 0)
            return;

        await ClusterMembers.WaitForLeaderAsync(system, TimeSpan.MaxValue, stop).ConfigureAwait(false);
        await keeper.DialNowAsync().WaitAsync(stop).ConfigureAwait(false);
    }

    /// <summary>Remembers the peer of an actor system.</summary>
    private sealed class PeerHolder : IExtension
    {
        public Lock Lock { get; } = new();

        public ClusterPeer? Peer { get; set; }

        /// <summary>The options of the latest start.</summary>
        public ClusterPeerOptions? Options { get; set; }

        /// <summary>Whether <see cref="StartAsync"/> has started or taken over the peer, so that a second call must fail.</summary>
        public bool HasOwner { get; set; }

        /// <summary>The task of the latest start. It remains set after it has completed.</summary>
        public Task<ClusterPeer>? Starting { get; set; }
    }

    private sealed class PeerHolderProvider : ExtensionIdProvider<PeerHolder>
    {
        public override PeerHolder CreateExtension(ExtendedActorSystem system) => new();
    }
}
