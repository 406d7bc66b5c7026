using System.Net;
using HyperToken.Overlay.Wire;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Overlay;
using HyperToken.Relay.Tests.Clients;
using HyperToken.Relay.Tests.Overlay;
using HyperToken.Transport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace HyperToken.Relay.Tests;

/// <summary>A peer or relay notifies its neighbours and clients when its actor system or web server stops.</summary>
public sealed class ShutdownTests
{
    private static readonly TimeSpan HostShutdownTimeout = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task A_peer_whose_actor_system_terminates_should_say_goodbye()
    {
        await using var peer = await NetworkPeer.StartAsync();
        await using var neighbour = await Neighbour.ConnectAsync(peer.Peer, peer.Address);

        var terminating = peer.Peer.Extension.System.Terminate();

        Assert.Equal((GoodbyeFrame.Instance, LinkCloseReason.Leaving), await neighbour.ReadToEndAsync());
        await neighbour.DisposeAsync();
        await terminating.WaitAsync(Poll.Timeout);
    }

    [Fact]
    public async Task A_relay_whose_actor_system_terminates_should_close_its_clients_with_1012()
    {
        await using var relay = await TestRelay.StartAsync(config: "akka.coordinated-shutdown.default-phase-timeout = 1 m");
        using var client = await relay.ConnectAsync();
        using var frozen = new FrozenClock(relay.Relay);

        var terminating = relay.Peer.Extension.System.Terminate();

        Assert.Equal((1012, "Relay is stopping"), await client.ReadCloseAsync());
        frozen.Dispose();
        await terminating.WaitAsync(Poll.Timeout);
    }

    [Fact]
    public async Task A_web_application_should_close_all_connections_without_the_shutdown_timeout_of_its_host()
    {
        await using var peer = await NetworkPeer.StartAsync(TestRelay.Open);
        await using var relay = await ClientRelay.StartAsync(peer.Peer);
        await using var application = await StartApplicationAsync(peer.Peer, relay);
        var endpoint = IPEndPoint.Parse(new Uri(application.Urls.First()).Authority);
        using var polite = await RawClient.ConnectAsync(endpoint);
        using var silent = await RawClient.ConnectAsync(endpoint);
        await using var neighbour = await Neighbour.ConnectAsync(peer.Peer, $"ws://{endpoint}{OverlayListener.Path}");

        using var frozen = new FrozenClock(relay);
        var stopping = application.StopAsync().WaitAsync(HostShutdownTimeout / 2);

        Assert.Equal((1012, "Relay is stopping"), await polite.ReadCloseAsync());
        frozen.Dispose();
        Assert.Equal((GoodbyeFrame.Instance, LinkCloseReason.Leaving), await neighbour.ReadToEndAsync());
        await stopping;
        Assert.False(peer.Peer.Stopped.IsCancellationRequested);
        Assert.False(relay.Stopped.IsCancellationRequested);
    }

    /// <summary>An application with a server of its own, where clients connect at any path but that of the peers.</summary>
    private static async Task<WebApplication> StartApplicationAsync(HyperTokenPeer peer, ClientRelay relay)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = HostShutdownTimeout);
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var application = builder.Build();
        application.UseWebSockets();
        application.MapHyperTokenOverlay(peer);
        application.MapHyperTokenRelay("/any", relay);
        await application.StartAsync();
        return application;
    }
}
