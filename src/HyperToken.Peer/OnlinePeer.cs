using Akka.Actor;
using Akka.Event;
using HyperToken.Listeners.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Relay.Overlay;
using HyperToken.Seeds;

namespace HyperToken.Online;

/// <summary>
/// A peer with all that keeps it online: its folder, key, listener and <see cref="SeedKeeper"/>. They end when the peer does.
/// </summary>
internal sealed class OnlinePeer
{
    private readonly ConnectPlan _plan;
    private readonly Action<HyperTokenPeer>? _beforeJoin;
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IDisposable? _folderLock;
    private KeyPair? _keys;
    private OverlayListener? _listener;
    private SeedKeeper? _keeper;
    private volatile string? _lastFailure;

    private OnlinePeer(ConnectPlan plan, Action<HyperTokenPeer>? beforeJoin)
    {
        _plan = plan;
        _beforeJoin = beforeJoin;
    }

    public HyperTokenPeer Peer { get; private set; } = null!;

    /// <summary>Opens the folder and the port, and starts the peer. No other peer reaches it before <see cref="JoinAsync"/>.</summary>
    public static async Task<OnlinePeer> StartAsync(HyperTokenExtension extension, ConnectOptions options)
    {
        var online = new OnlinePeer(new ConnectPlan(options, extension.System.Settings.Config), options.BeforeJoin);
        try
        {
            online.Peer = await online.StartPeerAsync(extension, options).ConfigureAwait(false);
        }
        catch
        {
            await online.ReleaseAsync().ConfigureAwait(false);
            throw;
        }

        online.Peer.Stopped.UnsafeRegister(_ => Task.Run(online.ReleaseAsync), state: null);
        return online;
    }

    /// <summary>Makes the first attempt to join, and keeps the peer joined afterwards. Returns why it has found nobody, or null.</summary>
    public async Task<string?> JoinAsync(CancellationToken stop)
    {
        _beforeJoin?.Invoke(Peer);
        var seeds = new SeedOptions { Sources = _plan.Sources, ContactsPath = _plan.Folder?.Contacts, Report = OnSeedEvent };
        _keeper = await SeedKeeper.StartAsync(Peer, seeds).ConfigureAwait(false);
        _listener?.Serve(Peer);

        var joined = await _keeper.Tried.WaitAsync(stop).ConfigureAwait(false);
        return joined.Contacts > 0 ? null : _lastFailure ?? "It knows no other peer, or none has accepted it as a leaf.";
    }

    /// <summary>Leaves the network, and waits until the port and the folder are free. It may be called again.</summary>
    public async Task LeaveAsync()
    {
        try
        {
            if (!Peer.Stopped.IsCancellationRequested)
                await Peer.LeaveAsync().ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is PeerUnavailableException or AskTimeoutException)
        {
            // The peer has stopped, has crashed or hangs. It warns of what is left when it ends.
        }

        await AbortAsync().ConfigureAwait(false);
    }

    /// <summary>Stops the peer at once, and waits until the port and the folder are free.</summary>
    public async Task AbortAsync()
    {
        if (!Peer.Stopped.IsCancellationRequested)
            await Peer.KillAsync().ConfigureAwait(false);

        await _released.Task.ConfigureAwait(false);
    }

    private async Task<HyperTokenPeer> StartPeerAsync(HyperTokenExtension extension, ConnectOptions options)
    {
        var log = Logging.GetLogger(extension.System, typeof(OnlinePeer));
        _folderLock = _plan.Folder?.Open();
        _keys = _plan.Folder is { } folder ? KeyFile.LoadOrCreate(folder.Key, warning => log.Warning("{0}", warning)) : KeyPair.Generate();
        _listener = _plan.Listen is { } endpoint ? await OverlayListener.StartAsync(endpoint).ConfigureAwait(false) : null;

        var peerOptions = new PeerOptions
        {
            Keys = _keys,
            Address = _listener is null ? null : options.Advertise ?? ListenerAddress.UrlOf(_listener.Endpoint, "ws"),
            LearnsAddress = options.Advertise is null,
            Settings = _plan.Settings,
            Validator = options.Validator,
            ClaimValidator = options.ClaimValidator,
            Disposal = LeaveAsync,
        };
        return await extension.StartPeerAsync(peerOptions).ConfigureAwait(false);
    }

    private void OnSeedEvent(ISeedEvent seedEvent)
    {
        if (seedEvent is SeedFailed failed)
            _lastFailure = failed.Message;
    }

    private async Task ReleaseAsync()
    {
        try
        {
            await (_keeper?.DisposeAsync() ?? ValueTask.CompletedTask).ConfigureAwait(false);
            await (_listener?.DisposeAsync() ?? ValueTask.CompletedTask).ConfigureAwait(false);
        }
        finally
        {
            _keys?.Dispose();
            _folderLock?.Dispose();
            _released.SetResult();
        }
    }
}
