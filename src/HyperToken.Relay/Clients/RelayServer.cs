using System.Net;
using System.Security.Cryptography;
using Akka.Event;
using HyperToken.Configuration;
using HyperToken.Listeners;
using HyperToken.Listeners.Overlay;
using HyperToken.Listeners.Tls;
using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Relaying;
using HyperToken.Relay.Access;
using HyperToken.Relay.Overlay;
using HyperToken.Seeds;
using Microsoft.AspNetCore.Http;
using static HyperToken.Overlay.Durations;

namespace HyperToken.Relay.Clients;

/// <summary>
/// Runs a web server for one relay. On a single port it accepts other peers at <see cref="OverlayListener.Path"/> and clients at any other
/// path, and reports its state at <c>/health</c> and <c>/ready</c>. Browsers get the client module at <c>/hypertoken.js</c> and a page to
/// try it at <c>/demo</c>.
/// </summary>
public sealed class RelayServer : IAsyncDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);
    private readonly OverlayAcceptor _overlay = new(settings: null);
    private readonly HealthProbes _probes = new("relay");
    private readonly TaskCompletionSource<ClientRelay> _relay = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CertificateFiles? _certificate;
    private EdgeServer _server = null!;
    private Task _relaysDiscovered = Task.CompletedTask;

    private RelayServer(CertificateFiles? certificate) => _certificate = certificate;

    /// <summary>The address and port on which the server listens, including a port that the system has chosen.</summary>
    public IPEndPoint Endpoint => _server.Endpoint;

    /// <summary>The relay, once it has started.</summary>
    private ClientRelay? Relay => _relay.Task.IsCompletedSuccessfully ? _relay.Task.Result : null;

    /// <summary>Opens the port. Clients that connect early wait until <see cref="ServeAsync"/> has started the relay.</summary>
    /// <param name="endpoint">Where to listen. With port 0 the system chooses a free port.</param>
    /// <param name="certificate">The certificate for HTTPS; null if clients' connections are not encrypted. Peers need none.</param>
    /// <exception cref="IOException">
    /// The port is in use, the address does not belong to this machine, or a file of the certificate cannot be read.
    /// </exception>
    /// <exception cref="CryptographicException">The files hold no certificate with its private key.</exception>
    public static async Task<RelayServer> StartAsync(IPEndPoint endpoint, ServerCertificate? certificate = null)
    {
        ArgumentNullException.ThrowIfNull(endpoint);
        var server = new RelayServer(certificate is null ? null : new CertificateFiles(certificate));
        server._server =
            await EdgeServer.StartAsync(
                endpoint,
                server.HandleAsync,
                server._overlay.AcceptTlsAsync,
                server.OnFileDescriptorLimit,
                server._certificate).ConfigureAwait(false);
        return server;
    }

    /// <summary>
    /// Returns an address that matches this server's certificate. If the certificate does not cover the given host, the host is replaced by
    /// the certificate's only name, or by the name that begins with this machine's name. Without such a name, or without TLS, the address
    /// is unchanged.
    /// </summary>
    /// <param name="address">An address of this server, such as <c>wss://10.0.0.5:3000/overlay</c>.</param>
    /// <exception cref="UriFormatException">The address is not a valid URI.</exception>
    public string CertifiedAddress(string address) =>
        _certificate?.Certificate is { } certificate && !CertificateCheck.CoversHost(certificate, new Uri(address))
        && CertificateCheck.OwnHost(certificate, Environment.MachineName) is { } host
            ? new UriBuilder(address) { Host = host }.Uri.AbsoluteUri
            : address;

    /// <summary>Starts a relay for a peer, and accepts connections for both from now on.</summary>
    /// <param name="peer">The peer that connects the relay to the network.</param>
    /// <param name="settings">
    /// Limits for clients, and how the relay works. Null means the built-in defaults. The token and the origins in
    /// <c>hypertoken.relay</c> apply unless the settings have their own, and so does <c>public-lobby</c>. To apply the rest, pass the
    /// result of <c>ClientSettings.Create</c>.
    /// </param>
    /// <returns>The relay. It stops when the server is disposed.</returns>
    /// <exception cref="ArgumentException">The peer has no key.</exception>
    /// <exception cref="HyperTokenConfigurationException">The relay has a token or an access check, but its network is open.</exception>
    public async Task<ClientRelay> ServeAsync(HyperTokenPeer peer, ClientSettings? settings = null)
    {
        ArgumentNullException.ThrowIfNull(peer);
        var log = Logging.GetLogger(peer.Extension.System, typeof(RelayServer));
        _certificate?.Watch(peer.Contact.Address, message => log.Warning("{Message}", message));
        settings = (settings ?? new ClientSettings()).WithAccessOf(peer.Extension.System.Settings.Config);
        AccessRules.ThrowIfOpenAndChecked(peer.Settings, settings);
        AccessRules.GuardLinks(peer);
        _overlay.Attach(peer);
        var relay = await ClientRelay.StartAsync(peer, settings with { ClientPath = "" }).ConfigureAwait(false);
        relay.Certificate = _certificate is null ? null : _certificate.Dates;
        if (peer.LifeCycle.WhyNotJoined == SeedKeeper.NotTriedYet)
            _relaysDiscovered = DiscoverRelaysAsync(peer, relay, settings.Relay);

        _relay.SetResult(relay);
        return relay;
    }

    /// <summary>Stops the relay, closes every connection and the port.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Relay is { } relay)
            await relay.DisposeAsync().ConfigureAwait(false);

        await _server.DisposeAsync().ConfigureAwait(false);
        _certificate?.Dispose();
    }

    /// <inheritdoc cref="ClientRelay.Reload"/>
    internal void Reload(ClientSettings settings, OverlayListenerSettings listener)
    {
        _overlay.Reload(listener);
        Relay?.Reload(settings, listener);
    }

    /// <summary>
    /// Completes when the peer has joined and discovered the other relays, or has waited long enough for both. Some clients learn
    /// of other relays only from the first message on their connection. If they were admitted earlier, they could not fail over when this
    /// relay stops.
    /// </summary>
    private static async Task DiscoverRelaysAsync(HyperTokenPeer peer, ClientRelay relay, RelaySettings settings)
    {
        var heartbeat = settings.HeartbeatInterval;
        using var limit = new CancellationTokenSource(Longer(settings.AloneTimeout, Shorter(3 * heartbeat, StartTimeout)));
        await WhileAsync(() => peer.LifeCycle.WhyNotJoined == SeedKeeper.NotTriedYet).ConfigureAwait(false);

        // Every other relay announces itself once per heartbeat. The extra quarter allows for delays.
        await Task.Delay(1.25 * heartbeat, limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await WhileAsync(() => relay.Report.Relays == 0 && peer.Connections.HasLinks).ConfigureAwait(false);

        async Task WhileAsync(Func<bool> condition)
        {
            while (condition() && !limit.IsCancellationRequested)
                await Task.Delay(PollInterval).ConfigureAwait(false);
        }
    }

    private void OnFileDescriptorLimit()
    {
        Relay?.Shared.Counters.Count(RefusalReason.Files);
        FileDescriptorLimit.Warn(_overlay.Peer);
    }

    private Task HandleAsync(HttpContext context)
    {
        // A page asks with a plain request why its WebSocket was refused. That request has a module version, and goes through the same
        // admission checks.
        if (!context.WebSockets.IsWebSocketRequest && ClientEndpoint.ModuleVersionOf(context.Request) == 0)
        {
            return HealthProbes.Matches(context) ? HandleProbeAsync(context, Relay)
                : BrowserFile.Find(context.Request, context.Request.Path) is { } file ? file.ServeAsync(context)
                : PlainTextResponse.UpgradeRequiredAsync(context);
        }

        return OverlayEndpoint.Matches(context) ? _overlay.HandleAsync(context) : ConnectAsync(context);
    }

    /// <summary>A relay that stops still passes <c>/health</c>, so that an orchestrator does not kill it during its hand-over.</summary>
    private Task HandleProbeAsync(HttpContext context, ClientRelay? relay) =>
        relay is { Shared.IsStopping: true } && HealthProbes.AsksForReadiness(context)
            ? _probes.RefuseAsStoppedAsync(context)
            : _probes.HandleAsync(context, relay?.Shared.Peer, relay?.Stopped ?? CancellationToken.None, () => Health(relay!));

    private object Health(ClientRelay relay)
    {
        var settings = relay.Shared.Settings;
        return new
        {
            status = "healthy",
            uptime = _probes.Uptime,
            connections = relay.Clients,
            protocol = settings.Relay.Codec == MessageFormat.Json ? "json" : "msgpack",
            rateLimit = settings.MessageLimit is not { } limit ? null : new
            {
                connections = relay.Clients,
                config = new
                {
                    maxMessages = limit.MaxMessages,
                    windowMs = (long)limit.Window.TotalMilliseconds,
                    onExceeded = limit.IsDropping ? "drop" : "close",
                },
            },
        };
    }

    private async Task ConnectAsync(HttpContext context)
    {
        if (Relay is null)
            await Task.WhenAny(_relay.Task, Task.Delay(StartTimeout, context.RequestAborted)).ConfigureAwait(false);

        await _relaysDiscovered.ConfigureAwait(false);
        if (Relay is { } relay)
            await relay.Endpoint.HandleAsync(context, isInline: true).ConfigureAwait(false);
        else
            await PlainTextResponse.WriteAsync(context, StatusCodes.Status503ServiceUnavailable, "The relay is starting.")
                .ConfigureAwait(false);
    }
}
