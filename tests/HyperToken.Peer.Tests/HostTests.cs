using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HyperToken.Online.Tests;

/// <summary>A peer in a .NET host is online while the host's services run.</summary>
public sealed class HostTests : OnlineTestKit
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_service_should_use_the_peer_from_its_start_to_its_stop(bool hasOwnSystem)
    {
        await using var server = await StartServerAsync();
        using var subscription = server.Subscribe<string>("line", TestActor);

        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        if (hasOwnSystem)
            builder.Services.AddAkka("own", _ => { });

        builder.Services.AddHyperTokenPeer(new ConnectOptions { Join = [server.Contact.Address] }).AddHostedService<Player>();
        using var host = builder.Build();
        await host.StartAsync();
        var peer = host.Services.GetRequiredService<HyperTokenPeer>();

        Assert.Equal(hasOwnSystem ? "own" : "hypertoken", host.Services.GetRequiredService<ActorSystem>().Name);
        Assert.Equal("started", (await ExpectMsgAsync<Received<string>>()).Message);
        Assert.Equal("pong", await server.AskAsync<string>(peer.Id, "ping", ""));

        await host.StopAsync();
        Assert.Equal("stopped", (await ExpectMsgAsync<Received<string>>()).Message);
        Assert.True(peer.Stopped.IsCancellationRequested);
    }

    private sealed class Player : IHostedService
    {
        private readonly HyperTokenPeer _peer;

        public Player(HyperTokenPeer peer)
        {
            _peer = peer;
            peer.Answer<string, string>("ping", (_, _) => "pong");
        }

        public Task StartAsync(CancellationToken cancellationToken) => _peer.BroadcastAsync("line", "started");

        public Task StopAsync(CancellationToken cancellationToken) => _peer.BroadcastAsync("line", "stopped");
    }
}
