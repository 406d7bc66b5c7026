using System.Net;
using System.Net.Sockets;
using Akka.Configuration;
using HyperToken.Node.Pbm;
using HyperToken.Node.Peer;
using HyperToken.Node.Reload;
using HyperToken.Node.Reporting;
using HyperToken.Relay.Access;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Overlay;
using HyperToken.Relay.Rooms;

namespace HyperToken.Node.Relay;

/// <summary>One run of <c>relay</c>: listens, joins, forwards clients' messages, leaves.</summary>
internal sealed class RelayRun
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private const int PollsPerReport = 5;
    private readonly RelayRunSettings _settings;
    private readonly EventWriter _output;

    public RelayRun(RelayRunSettings settings, EventWriter output)
    {
        _settings = settings;
        _output = output;
    }

    /// <returns>An <see cref="ExitCode"/>.</returns>
    /// <exception cref="UsageException">The port, the certificate or the key file cannot be used.</exception>
    public async Task<int> RunAsync(CancellationToken stop)
    {
        var peerSettings = _settings.Peer;
        using var folderLock = PeerSetup.OpenFolder(peerSettings);
        using var keys = PeerSetup.OpenKeys(peerSettings, _output);
        await using var server = await PeerSetup.ListenAsync(peerSettings, ListenAsync);
        using var system = peerSettings.CreateSystem();
        var scheme = _settings.Certificate is null ? "ws" : "wss";
        var clientAddress = $"{scheme}://{server.Endpoint}";

        // With TLS, advertise a host name from the certificate, if one fits, instead of the IP address.
        var address = peerSettings.Advertise ?? server.CertifiedAddress(PeerSetup.AdvertisedAddress(peerSettings, server.Endpoint, scheme));
        var peer = await PeerSetup.StartAsync(peerSettings, system, new PeerOptions { Keys = keys, Address = address });
        await using var telemetry = await Telemetry.StartAsync(peer, peerSettings.Name);
        string? failure = null;
        await using (var relay = await server.ServeAsync(peer, _settings.Clients))
        await using (var admin = await PeerSetup.OpenAdminAsync(
            peerSettings, peer, ReloaderOf(server, peer, relay),
            new RelayQuery(relay), new RemoveUserCommand(peer), new EraseRoomCommand(peer)))
        {
            PbmHost.Start(peerSettings, system);
            _output.Report(new RelayReadyEvent(VersionInfo.EngineName, peer.Id.ToString(), clientAddress, PeerSetup.AddressOf(peer))
            {
                Admin = admin?.Address.ToString(),
                AdmitsPeers = peer.Settings.ChecksPeers || peer.Settings.IsOpen,
            });
            PbmHost.Announce(peerSettings.Pbm, _output);
            PeerSetup.WarnAboutListenAddress(peerSettings, peer, _output);
            if (_settings.Jwt is { } jwt)
                _ = CheckAuthorityAsync(jwt);
            using var end = CancellationTokenSource.CreateLinkedTokenSource(stop, relay.Stopped, peer.Stopped);
            await using var seeds = await PeerSetup.JoinAsync(peerSettings, system, peer, _output);
            await WorkAsync(relay, end.Token);
            if (relay.Stopped.IsCancellationRequested || peer.Stopped.IsCancellationRequested)
                failure = PeerSetup.FailureOf(system, peer);

            // The drain may have to dial a bootstrap peer, so the keeper still runs. The admin endpoint shows the progress.
            await Task.WhenAll(peer.Drain.DrainBeforeStopAsync(peer.Stop.DrainLimit), relay.DisposeAsync().AsTask());
        }

        await PeerSetup.LeaveAsync(peer);
        await PeerSetup.StopAsync(peerSettings, system);
        return PeerSetup.ReportExit(failure, _output);
    }

    private async Task<RelayServer> ListenAsync(IPEndPoint endpoint)
    {
        try
        {
            return await RelayServer.StartAsync(endpoint, _settings.Certificate);
        }
        // Do not catch a failure to bind the port (a SocketException, or an IOException with a cause): PeerSetup.ListenAsync reports it.
        catch (Exception wrong)
            when (_settings.Certificate is { } certificate && wrong is not (IOException { InnerException: not null } or SocketException))
        {
            throw new UsageException(
                $"--certificate {certificate.Path} cannot be used: {wrong.Message.TrimEnd('.')}. "
                + "Name a PEM file, and its key with --certificate-key; or a PFX file without a password.");
        }
    }

    /// <summary>Only warns, because the relay tries again for each client, and the authority may be starting too.</summary>
    private async Task CheckAuthorityAsync(JwtAccess jwt)
    {
        await foreach (var warning in jwt.FindWarningsAsync())
            _output.Report(new PeerWarningEvent(warning));
    }

    private Reloader ReloaderOf(RelayServer server, HyperTokenPeer peer, ClientRelay relay) =>
        new(_settings.Peer, peer, config => Reload(server, relay, config), _output) { Jwt = _settings.Jwt };

    /// <summary>Applies new settings. A half-written file must not switch off the relay's token or origin checks.</summary>
    private void Reload(RelayServer server, ClientRelay relay, Config config)
    {
        var running = relay.Shared.Settings;
        var reloaded = ClientSettings.Create(config);
        if ((running.ClientToken is not null && reloaded.ClientToken is null)
            || (running.AllowedOrigins.Count > 0 && reloaded.AllowedOrigins.Count == 0))
            throw new UsageException("the relay would no longer check tokens or origins. If you want that, restart it.");

        AccessRules.ThrowIfOpenAndChecked(relay.Shared.Peer.Settings, reloaded);
        server.Reload(_settings.Jwt?.ApplyTo(reloaded) ?? reloaded, OverlayListenerSettings.Create(config));
    }

    private async Task WorkAsync(ClientRelay relay, CancellationToken stop)
    {
        try
        {
            await ReportAsync(relay, stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The program is shutting down, or the relay has crashed.
        }
    }

    /// <summary>Reports each change in the number of relays, but changes in the number of clients only every few seconds.</summary>
    private async Task ReportAsync(ClientRelay relay, CancellationToken stop)
    {
        var lastReported = new RelayNetworkEvent(0, 0, 0);
        for (var poll = 1; ; poll++)
        {
            await Task.Delay(PollInterval, stop);
            var current = new RelayNetworkEvent(relay.Report.Clients, relay.Report.Relays, relay.Report.RemoteClients);
            if (current.Relays != lastReported.Relays || (current != lastReported && poll % PollsPerReport == 0))
            {
                lastReported = current;
                _output.Report(lastReported);
            }
        }
    }
}
