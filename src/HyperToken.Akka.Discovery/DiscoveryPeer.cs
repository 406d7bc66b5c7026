using System.Net;
using Akka;
using Akka.Actor;
using Akka.Event;
using HyperToken.Overlay.Identity;
using HyperToken.Relay.Overlay;
using HyperToken.Seeds;

namespace HyperToken.Discovery;

/// <summary>
/// Provides the peer for service discovery. It starts a dedicated peer if the settings configure one, and otherwise uses the application's
/// peer.
/// </summary>
internal sealed class DiscoveryPeer
{
    private readonly ExtendedActorSystem _system;
    private readonly HyperTokenExtension _extension;
    private readonly DiscoverySettings _settings;
    private readonly Task<(HyperTokenPeer Peer, SeedKeeper Keeper)>? _dedicated;

    public DiscoveryPeer(ExtendedActorSystem system, DiscoverySettings settings)
    {
        _system = system;
        _extension = HyperTokenExtension.For(system);
        _settings = settings;
        _dedicated = settings.HasOwnPeer ? Task.Run(StartAsync) : null;
    }

    /// <summary>Completes when the dedicated peer, if any, is running. Fails if that peer cannot start.</summary>
    public Task Started => _dedicated ?? Task.CompletedTask;

    /// <summary>Why the dedicated peer has not joined its network; null if it has.</summary>
    public string? NotReadyReason =>
        _dedicated is { IsCompletedSuccessfully: true } ? _dedicated.Result.Peer.LifeCycle.WhyNotJoined : null;

    /// <summary>Returns the peer. For a dedicated peer, waits for its first attempt to join.</summary>
    /// <exception cref="InvalidOperationException">The application has started no peer, or several.</exception>
    public async Task<HyperTokenPeer> GetAsync(CancellationToken stop)
    {
        if (_dedicated is null)
        {
            return _extension.FindPeer()
                ?? throw new InvalidOperationException(
                    $"No HyperToken peer runs on {_system.Name} that could find services. "
                    + "Set akka.discovery.hypertoken.peer.seeds, or start one.");
        }

        var (peer, keeper) = await _dedicated.WaitAsync(stop).ConfigureAwait(false);
        await keeper.Tried.WaitAsync(stop).ConfigureAwait(false);
        return peer;
    }

    private async Task<(HyperTokenPeer Peer, SeedKeeper Keeper)> StartAsync()
    {
        var keys = KeyPair.Generate();
        var listener = _settings.ListenEndpoint is { } endpoint ? await OverlayListener.StartAsync(endpoint).ConfigureAwait(false) : null;
        try
        {
            if (listener is null && _settings.Address is not null)
                Logging.GetLogger(_system, this).Warning(
                    "akka.discovery.hypertoken.peer.address has no effect without peer.listen, because nobody could connect there.");

            var address = listener is null ? null : _settings.Address ?? AddressOf(listener);
            var options = new PeerOptions
            {
                Keys = keys,
                Address = address,

                // This peer carries only registrations, which the secret of discovery encrypts, so it may share an overlay with anybody.
                Settings = _extension.Settings.WithoutLogFile with { IsOpen = true },
                IsAuxiliary = true,
            };
            var peer = await _extension.StartPeerAsync(options).ConfigureAwait(false);
            listener?.Serve(peer);
            var keeper = await SeedKeeper.StartAsync(peer, new SeedOptions
            {
                Sources = [.. _settings.Seeds.Select(SeedSource.Parse)],
                ContactsPath = _settings.ContactsPath,
            }).ConfigureAwait(false);

            // Close the listener late: the peer leaves in an earlier phase, and needs its connections for that.
            CoordinatedShutdown.Get(_system).AddTask(
                CoordinatedShutdown.PhaseBeforeActorSystemTerminate, "hypertoken-discovery-stop", async () =>
                {
                    await keeper.DisposeAsync().ConfigureAwait(false);
                    await CloseAsync().ConfigureAwait(false);
                    return Done.Instance;
                });
            return (peer, keeper);
        }
        catch
        {
            await CloseAsync().ConfigureAwait(false);
            throw;
        }

        async Task CloseAsync()
        {
            if (listener is not null)
                await listener.DisposeAsync().ConfigureAwait(false);

            keys.Dispose();
        }
    }

    /// <summary>Returns the address to advertise. A peer that listens on all interfaces uses the actor system's host name.</summary>
    private string? AddressOf(OverlayListener? listener)
    {
        if (listener is null)
            return null;

        var endpoint = listener.Endpoint;
        if (!endpoint.Address.Equals(IPAddress.Any) && !endpoint.Address.Equals(IPAddress.IPv6Any))
            return $"ws://{endpoint}/overlay";

        return _system.Provider.DefaultAddress.Host is { Length: > 0 } host
            ? $"ws://{host}:{endpoint.Port}/overlay"
            : throw new InvalidOperationException(
                $"The peer listens at {endpoint}, so akka.discovery.hypertoken.peer.address has to say how others reach it.");
    }
}
