using Akka.Actor;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Peers;
using HyperToken.Seeds;

namespace HyperToken.Facade;

/// <summary>Runs a manager's peer from connect to disconnect. Open it once. Close it at any time after that, even repeatedly.</summary>
internal sealed class PeerSession
{
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile HyperTokenPeer? _peer;
    private IAsyncDisposable? _subscription;
    private SeedKeeper? _keeper;

    /// <summary>The peer, once it runs and its events are subscribed to.</summary>
    public HyperTokenPeer? Peer => _peer;

    /// <summary>Starts the peer, and returns the result of its first attempt to join: through the relay if there is one.</summary>
    public async Task<JoinCompleted> OpenAsync(
        HyperTokenExtension extension, PeerOptions options, Action<IPeerEvent> handler, IReadOnlyList<Contact> seeds, SeedOptions? relay)
    {
        var peer = await StartAsync(extension, options, handler).ConfigureAwait(false);
        if (relay is null)
            return await peer.JoinAsync(seeds).ConfigureAwait(false);

        _keeper = await SeedKeeper.StartAsync(peer, relay).ConfigureAwait(false);
        return await _keeper.Tried.ConfigureAwait(false);
    }

    /// <summary>Leaves the network, and waits until all events so far have been handled.</summary>
    public async Task CloseAsync()
    {
        await _started.Task.ConfigureAwait(false);
        if (_peer is not { } peer)
            return;

        // A seed keeper that starts after this point ends by itself when the peer has stopped.
        if (_keeper is { } keeper)
            await keeper.DisposeAsync().ConfigureAwait(false);

        try
        {
            await peer.LeaveAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (e is PeerUnavailableException or AskTimeoutException)
        {
            // The peer has already stopped, or it has just crashed and restarted.
            await peer.KillAsync().ConfigureAwait(false);
        }

        await _subscription!.DisposeAsync().ConfigureAwait(false);
    }

    private async Task<HyperTokenPeer> StartAsync(HyperTokenExtension extension, PeerOptions options, Action<IPeerEvent> handler)
    {
        try
        {
            var peer = await extension.StartPeerAsync(options).ConfigureAwait(false);
            try
            {
                _subscription = await peer.SubscribeAsync(handler).ConfigureAwait(false);
            }
            catch
            {
                await peer.KillAsync().ConfigureAwait(false);
                throw;
            }

            _peer = peer;
            return peer;
        }
        finally
        {
            _started.SetResult();
        }
    }
}
