using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using HyperToken.Configuration;
using HyperToken.Operations;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Relay.Access;
using HyperToken.Relay.Overlay;
using HyperToken.Relay.Rooms;

namespace HyperToken.Relay.Clients;

/// <summary>
/// Lets HyperToken's clients, such as browsers, take part in a peer's network. They connect by WebSocket, so something has to listen for
/// them: a <see cref="RelayServer"/>, or the web server of an application (see <see cref="RelayRoute"/>). When the actor system shuts down,
/// the relay moves the pages in its rooms to other relays, and closes the remaining connections with 1012.
/// </summary>
public sealed class ClientRelay : IAsyncDisposable
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The clients' last writes need this time, even if <c>leave-wait</c> is shorter.</summary>
    private static readonly TimeSpan MinDrainTime = TimeSpan.FromSeconds(3);

    private static readonly ConditionalWeakTable<HyperTokenPeer, SemaphoreSlim> StartLocks = [];
    private readonly IActorRef _actor;

    /// <summary>Whether the relay was started implicitly for server code in rooms, and has not been opened for clients yet.</summary>
    private bool _isForServerCodeOnly;

    private ClientRelay(IActorRef actor, SharedRelayState shared)
    {
        _actor = actor;
        Shared = shared;
        Endpoint = new ClientEndpoint(shared, actor);
    }

    /// <summary>How many clients are connected.</summary>
    public int Clients => Endpoint.Clients;

    /// <summary>Describes the relay and its network. The report is at most a second old.</summary>
    internal RelayReport Report => Shared.Report;

    /// <summary>Cancelled when the relay has stopped, because it was disposed, its peer stopped, or it crashed too often.</summary>
    public CancellationToken Stopped => Shared.Stopped;

    internal IActorRef Actor => _actor;

    internal SharedRelayState Shared { get; }

    internal ClientEndpoint Endpoint { get; }

    /// <summary>Describes the HTTPS certificate of the <see cref="RelayServer"/>, if there is one.</summary>
    internal Func<CertificateDates>? Certificate { get; set; }

    /// <summary>Starts a relay for a peer. It stops when the peer stops.</summary>
    /// <param name="peer">The peer that connects it to the network.</param>
    /// <param name="settings">
    /// Limits for clients, and how the relay works. Null means the built-in defaults. The token and the origins in
    /// <c>hypertoken.relay</c> apply unless the settings have their own, and so does <c>public-lobby</c>. To apply the rest, pass the
    /// result of <c>ClientSettings.Create</c>.
    /// </param>
    /// <exception cref="HyperTokenConfigurationException">The relay has a token or an access check, but its network is open.</exception>
    public static async Task<ClientRelay> StartAsync(HyperTokenPeer peer, ClientSettings? settings = null)
    {
        ArgumentNullException.ThrowIfNull(peer);
        settings = (settings ?? new ClientSettings()).WithAccessOf(peer.Extension.System.Settings.Config);
        return await StartUnderLockAsync(peer, settings).ConfigureAwait(false);
    }

    /// <summary>Returns the peer's relay. If it has none, it starts one with the settings of the actor system.</summary>
    internal static Task<ClientRelay> FindOrStartAsync(HyperTokenPeer peer) => StartUnderLockAsync(peer, settings: null);

    /// <summary>Lists the busiest clients.</summary>
    internal Task<ClientsView> ListClientsAsync() => Shared.Peer.Requester.AskAsync<ClientsView>(_actor, new RelayMessages.ListClients());

    /// <summary>Applies new limits, tokens, origins and TURN servers to future clients. The other settings need a restart.</summary>
    internal void Reload(ClientSettings settings, OverlayListenerSettings listener)
    {
        settings.Warnings.WriteTo(Shared.Peer.Extension.LimitLog);
        var running = Shared.Settings;
        Shared.Settings = settings with
        {
            MaxMessageBytes = running.MaxMessageBytes,
            RoomFolder = running.RoomFolder,
            ClientPath = running.ClientPath,
            Authorize = running.Authorize,
            AuthorizeChannel = running.AuthorizeChannel,
            Validator = running.Validator,
            HasPublicLobby = running.HasPublicLobby,
            Authenticator = settings.Authenticator ?? running.Authenticator,
            Relay = running.Relay with { Ice = settings.Relay.Ice },
        };
        Endpoint.Reload(settings, listener);
        _actor.Tell(new RelayMessages.SettingsReloaded(), ActorRefs.NoSender);
    }

    /// <summary>Hands its rooms and their pages to the relays that stay, closes the other connections with 1012, and stops.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Stopped.IsCancellationRequested)
            return;

        if (!Shared.Peer.LifeCycle.IsDraining)
            Shared.Peer.Drain.LookForSuccessors();

        var limit = Shared.Peer.Stop.DrainLimit;
        _actor.Tell(new RelayMessages.Stop(limit > MinDrainTime ? limit : MinDrainTime), ActorRefs.NoSender);
        await Task.Delay(limit + StopTimeout, Shared.Stopped).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>
    /// Starts a relay, or reuses the running one. A relay is identified by its peer, so server code and clients must share one relay.
    /// Starts are therefore serialized per peer.
    /// </summary>
    /// <param name="peer">The relay's peer.</param>
    /// <param name="settings">The settings of a relay for clients; null if the caller is server code, which accepts any relay.</param>
    private static async Task<ClientRelay> StartUnderLockAsync(HyperTokenPeer peer, ClientSettings? settings)
    {
        var startLock = StartLocks.GetValue(peer, _ => new SemaphoreSlim(1));
        await startLock.WaitAsync().ConfigureAwait(false);
        try
        {
            var system = peer.Extension.System;
            var running = peer.Protocols.Find<RelayProtocol>().Select(attached => attached.Relay)
                .FirstOrDefault(relay => !relay.Stopped.IsCancellationRequested);
            if (running is not null && (settings is null || running._isForServerCodeOnly))
                return settings is null ? running : running.OpenForClients(settings);
            if (settings is null && (peer.Stopped.IsCancellationRequested || CoordinatedShutdown.Get(system).ShutdownReason is not null))
                throw new PeerUnavailableException($"Peer {peer.Id.ShortId} has stopped.");

            var relay = await StartNewAsync(peer, settings ?? ClientSettings.Create(system.Settings.Config)).ConfigureAwait(false);
            relay._isForServerCodeOnly = settings is null;
            return relay;
        }
        finally
        {
            startLock.Release();
        }
    }

    private static async Task<ClientRelay> StartNewAsync(HyperTokenPeer peer, ClientSettings settings)
    {
        settings.Warnings.WriteTo(peer.Extension.LimitLog);
        AccessRules.ThrowIfOpenAndChecked(peer.Settings, settings);
        AccessRules.GuardLinks(peer);
        if (settings.RoomFolder is { } folder)
            RoomFiles.Prepare(folder);

        var shared = new SharedRelayState(peer, settings);

        // No probe may pass before the actor has started and reported. Afterwards, a relay without a network is ready at once.
        peer.LifeCycle.Update(new Holding(KeptKind.RemovedUsers) { IsCounting = true });
        var actor = await peer.StartProtocolActorAsync(RelayActor.Props(shared), "relay").ConfigureAwait(false);
        var relay = new ClientRelay(actor, shared);
        var protocol = new RelayProtocol(relay);
        peer.Protocols.Attach(protocol);
        shared.Stopped.Register(() => peer.Protocols.Detach(protocol));
        await peer.Requester.AskAsync<ActorIdentity>(relay._actor, new Identify(messageId: null)).ConfigureAwait(false);
        peer.Memory.MustStayServer = true;
        RelayMeter.Add(relay);
        shared.Stopped.Register(() => RelayMeter.Remove(relay));
        peer.Extension.RelayShutdownTask.Add(relay, () => relay.DisposeAsync().AsTask(), shared.Stopped);
        return relay;
    }

    /// <summary>Reuses this relay for clients, because a new relay would not have its rooms.</summary>
    private ClientRelay OpenForClients(ClientSettings settings)
    {
        AccessRules.ThrowIfOpenAndChecked(Shared.Peer.Settings, settings);
        var running = Shared.Settings;
        var relay = running.Relay with { Address = settings.Relay.Address, Ice = settings.Relay.Ice };
        if (relay != settings.Relay || running.RoomFolder != settings.RoomFolder)
        {
            Logging.GetLogger(Shared.Peer.Extension.System, typeof(ClientRelay)).Warning(
                "Server code has entered a room before the relay was started, so Relay and RoomFolder of the given ClientSettings "
                + "are not used. Put them into the configuration, under hypertoken.relay");
        }

        _isForServerCodeOnly = false;
        Shared.Settings = settings with { Relay = relay, RoomFolder = running.RoomFolder };
        Reload(Shared.Settings, OverlayListenerSettings.Of(Shared.Peer));
        return this;
    }
}
