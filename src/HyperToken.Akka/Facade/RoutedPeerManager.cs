using Akka.Actor;
using Akka.Event;
using HyperToken.Bootstrap;
using HyperToken.Configuration;
using HyperToken.Facade;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Peers;
using HyperToken.Seeds;
using HyperToken.Transport;

namespace HyperToken;

/// <summary>
/// A simple, thread-safe facade for a peer: options, a few methods, and .NET events. <see cref="Peer"/> exposes the full API. A manager
/// starts disconnected. While it is disconnected, calls that need a peer throw <see cref="InvalidOperationException"/>; otherwise they fail
/// like those of <see cref="HyperTokenPeer"/>.
/// </summary>
/// <remarks>
/// Events are raised one at a time, in order, on any thread. A handler may call any method here. If it throws, the exception is logged and
/// the other handlers still run. A handler may await <see cref="DisconnectAsync"/> or <see cref="DisposeAsync"/> but must not block on
/// them: they wait until the handler returns.
/// </remarks>
public sealed class RoutedPeerManager : IAsyncDisposable
{
    private readonly HyperTokenExtension _extension;
    private readonly RoutedPeerManagerOptions _options;
    private readonly HyperTokenSettings _settings;
    private readonly ILoggingAdapter _log;
    private readonly SeedOptions? _relay;

    /// <summary>Events come from both the peer and its seed keeper, but handlers run one at a time.</summary>
    private readonly Lock _raising = new();
    private readonly KeyPair? _keys;
    private PeerSession? _session;
    private volatile bool _isDisposed;

    /// <summary>Validates the options. The peer starts with <see cref="ConnectAsync"/>.</summary>
    /// <param name="system">The actor system in which the peer will run.</param>
    /// <param name="options">The options, or null for the defaults.</param>
    /// <exception cref="HyperTokenConfigurationException">
    /// A value is invalid. The message names the option or setting, and the allowed values.
    /// </exception>
    public RoutedPeerManager(ActorSystem system, RoutedPeerManagerOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(system);
        _extension = HyperTokenExtension.For(system);
        _options = options ?? new RoutedPeerManagerOptions();
        _settings = FacadeSettings.Of(_options, system.Settings.Config);
        _log = Logging.GetLogger(system, this);
        if (_options.Url is { } url)
        {
            _relay = PeerAddress.Parse(url) is { } address
                ? new SeedOptions { Sources = [new AddressSeed(address)], Report = Raise }
                : throw new HyperTokenConfigurationException(
                    nameof(_options.Url), $"'{url}'", "an address like wss://relay.example.com or ws://127.0.0.1:4100/overlay");
            _keys = _options.Keys ?? KeyPair.Generate();
        }

        LocalId = _keys?.Id ?? _options.LocalPeerId ?? HyperTokenExtension.NewId();
        if (_options.LocalPeerId is { } id && id != LocalId)
            throw new HyperTokenConfigurationException(
                nameof(_options.LocalPeerId), $"'{id}'", $"with a {nameof(_options.Url)} the id of {nameof(_options.Keys)}, or none");
    }

    /// <summary>Raised once for every message to this peer or to all peers.</summary>
    public event EventHandler<MessageReceived>? MessageReceived;

    /// <summary>Raised when broadcasts that are known to exist have expired at other peers before this one could fetch them.</summary>
    public event EventHandler<MessagesMissed>? MessagesMissed;

    /// <summary>
    /// Raised when the peer is back after it was asleep or cut off for too long to fetch all broadcasts. The time between
    /// <see cref="DisconnectAsync"/> and <see cref="ConnectAsync"/> does not count.
    /// </summary>
    public event EventHandler<MessagesPossiblyMissed>? MessagesPossiblyMissed;

    /// <summary>
    /// Raised when a link to another peer opens. After a crash the local peer reopens its links, which raises the event for each link.
    /// </summary>
    public event EventHandler<Contact>? PeerConnected;

    /// <summary>
    /// Raised whenever the relay at <see cref="RoutedPeerManagerOptions.Url"/> cannot be reached or refuses this peer, with the cause. The
    /// manager keeps trying. A first failure is raised before <see cref="ConnectAsync"/> completes.
    /// </summary>
    public event EventHandler<SeedFailed>? ConnectionFailed;

    /// <summary>Raised when the link to another peer closes. That peer may still be running.</summary>
    public event EventHandler<Contact>? PeerDisconnected;

    /// <summary>
    /// Raised when the peer switches to another strategy, because the application chose it or the network's size has changed.
    /// </summary>
    public event EventHandler<PeerStrategyChanged>? StrategyChanged;

    /// <summary>Raised when the peer gets another role, in a network of supernodes and leaves.</summary>
    public event EventHandler<PeerRoleChanged>? RoleChanged;

    /// <summary>The peer's id, which stays the same when the manager reconnects.</summary>
    public PeerId LocalId { get; }

    /// <summary>The peer itself, for everything that the manager does not offer; null while disconnected.</summary>
    public HyperTokenPeer? Peer => Volatile.Read(ref _session)?.Peer;

    /// <summary>
    /// The strategy that the peer follows. On <see cref="RoutingStrategy.Auto"/> this is the one it has chosen, or Auto if it has not yet.
    /// While disconnected, it is the strategy that the peer would start with.
    /// </summary>
    public RoutingStrategy CurrentStrategy => Peer?.Memory.Strategy ?? _options.RoutingStrategy;

    /// <summary>
    /// Starts the peer and joins a network through the <see cref="RoutedPeerManagerOptions.Url"/> or through bootstrap peers. With neither,
    /// the peer starts a new network. Events may be raised before the task completes. If the connection to the relay is lost, the manager
    /// retries with back-off until it succeeds or is disconnected.
    /// </summary>
    /// <param name="seeds">The bootstrap peers: the <see cref="HyperTokenPeer.Contact"/> of each. Must be empty if a URL is set.</param>
    /// <returns>The number of peers found. If it is zero, the manager still counts as connected, and the peer keeps retrying.</returns>
    /// <exception cref="ArgumentException">There are both bootstrap peers and a URL.</exception>
    /// <exception cref="InvalidOperationException">
    /// The manager is connected or still disconnecting, or the actor system already runs a peer with this id.
    /// </exception>
    public async Task<JoinCompleted> ConnectAsync(params IReadOnlyList<Contact> seeds)
    {
        ArgumentNullException.ThrowIfNull(seeds);
        if (_relay is not null && seeds.Count > 0)
            throw new ArgumentException(
                $"The manager joins through its {nameof(_options.Url)}, so it accepts no bootstrap peers.", nameof(seeds));

        ObjectDisposedException.ThrowIf(_isDisposed, this);
        var session = new PeerSession();
        if (Interlocked.CompareExchange(ref _session, session, null) is not null)
            throw new InvalidOperationException("The manager is already connected, or is still disconnecting.");

        try
        {
            var options = new PeerOptions
            {
                Id = LocalId,
                Keys = _keys,
                Settings = _settings,
                Validator = _options.Validator,
                ClaimValidator = _options.ClaimValidator,
            };
            var joined = await session.OpenAsync(_extension, options, Raise, seeds, _relay).ConfigureAwait(false);
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return joined;
        }
        catch
        {
            await CloseAsync(session).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Leaves the network and stops the peer. The task completes when all events so far have been raised. Does nothing while disconnected.
    /// </summary>
    public async Task DisconnectAsync()
    {
        if (Volatile.Read(ref _session) is { } session)
            await CloseAsync(session).ConfigureAwait(false);
    }

    /// <summary>Publishes a message to every peer.</summary>
    /// <param name="type">The application's name for the kind of message, at most 256 characters.</param>
    /// <param name="payload">The content, at most <c>hypertoken.broadcast.max-payload</c>. Must not be changed afterwards.</param>
    /// <returns>
    /// The message's id, and the number of neighbours it was sent to. To count all peers it reaches, use
    /// <see cref="HyperTokenPeer.BroadcastAcknowledgedAsync"/>.
    /// </returns>
    /// <exception cref="ArgumentException">Type or payload is too long.</exception>
    /// <exception cref="PeerBusyException">The message was not published, because too many earlier messages are queued.</exception>
    /// <exception cref="BroadcastRejectedException">The peer's own validator has not accepted the message.</exception>
    public Task<BroadcastReceipt> BroadcastAsync(string type, ReadOnlyMemory<byte> payload) =>
        RequirePeer().BroadcastAsync(type, payload);

    /// <summary>Sends a message to one peer. Other peers forward it if this peer does not know the receiver.</summary>
    /// <param name="target">The receiver.</param>
    /// <param name="type">The application's name for the kind of message, at most 256 characters.</param>
    /// <param name="payload">The content, at most <c>hypertoken.broadcast.max-payload</c>. Must not be changed afterwards.</param>
    /// <returns>
    /// Whether the message arrived; known after <c>hypertoken.route.timeout</c> at the latest. If the payload is longer than
    /// <c>hypertoken.broadcast.max-whole</c>, the time-out applies to each chunk.
    /// </returns>
    /// <exception cref="ArgumentException">Type or payload is too long.</exception>
    public Task<SendOutcome> SendToPeerAsync(PeerId target, string type, ReadOnlyMemory<byte> payload) =>
        RequirePeer().SendAsync(target, type, payload);

    /// <summary>Switches to another strategy until the manager disconnects, without losing or repeating a message.</summary>
    /// <param name="strategy">
    /// The strategy. With <see cref="RoutingStrategy.Auto"/> the peer picks the strategy that suits the network's current size.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException">There is no such strategy.</exception>
    /// <exception cref="InvalidOperationException">
    /// The manager is not connected, or it joined through a URL and so follows its relay.
    /// </exception>
    public Task SwitchStrategyAsync(RoutingStrategy strategy)
    {
        if (!Enum.IsDefined(strategy))
            throw new ArgumentOutOfRangeException(
                nameof(strategy), strategy, $"Allowed: {string.Join(", ", Enum.GetNames<RoutingStrategy>())}.");

        return RequirePeer().SwitchStrategyAsync(strategy);
    }

    /// <summary>Returns the peer's statistics.</summary>
    public async Task<RoutingStats> GetRoutingStatsAsync() =>
        RoutingStats.Of(await RequirePeer().InspectAsync().ConfigureAwait(false));

    /// <summary>Disconnects. The manager cannot be used afterwards.</summary>
    public async ValueTask DisposeAsync()
    {
        _isDisposed = true;
        await DisconnectAsync().ConfigureAwait(false);
        if (_options.Keys is null)
            _keys?.Dispose();
    }

    /// <summary>
    /// Closes a session. It stays registered, so that <c>ConnectAsync</c> throws, until its peer has stopped and all events were raised.
    /// </summary>
    private async Task CloseAsync(PeerSession session)
    {
        await session.CloseAsync().ConfigureAwait(false);
        Interlocked.CompareExchange(ref _session, null, session);
    }

    internal HyperTokenPeer RequirePeer()
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        return Peer ?? throw new InvalidOperationException("The manager is not connected.");
    }

    private void Raise(IPeerEvent peerEvent)
    {
        switch (peerEvent)
        {
            case MessageReceived message:
                Raise(MessageReceived, message);
                break;
            case MessagesMissed missed:
                Raise(MessagesMissed, missed);
                break;
            case MessagesPossiblyMissed possiblyMissed:
                Raise(MessagesPossiblyMissed, possiblyMissed);
                break;
            case MembershipChanged { Change: MembershipChange.LinkOpened } opened:
                Raise(PeerConnected, opened.Contact);
                break;
            case MembershipChanged { Change: MembershipChange.LinkClosed } closed:
                Raise(PeerDisconnected, closed.Contact);
                break;
            case PeerStrategyChanged changed:
                Raise(StrategyChanged, changed);
                break;
            case PeerRoleChanged changed:
                Raise(RoleChanged, changed);
                break;
        }
    }

    private void Raise(ISeedEvent seedEvent)
    {
        if (seedEvent is SeedFailed failed)
            Raise(ConnectionFailed, failed);
    }

    private void Raise<TArgs>(EventHandler<TArgs>? handlers, TArgs args)
    {
        foreach (var handler in Delegate.EnumerateInvocationList(handlers))
        {
            try
            {
                lock (_raising)
                    handler(this, args);
            }
            catch (Exception e)
            {
                _log.Error(e, "A handler of {0} failed", typeof(TArgs).Name);
            }
        }
    }
}
