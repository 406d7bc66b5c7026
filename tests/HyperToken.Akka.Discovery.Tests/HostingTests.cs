using Akka.Actor;
using Akka.Discovery;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace HyperToken.Discovery.Tests;

/// <summary>A service whose actor system Akka.Hosting starts.</summary>
public sealed class HostingTests(Network network) : IClassFixture<Network>
{
    private const string Node = """
        akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster, remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 } }
        """;

    [Fact]
    public async Task Two_lines_should_bring_a_service_into_its_cluster()
    {
        const string Secret = """a+secret"with\<all>""";
        using var service = BuildService(akka => akka
            .WithHyperTokenDiscovery(new DiscoveryOptions { Listen = "127.0.0.1:0", Seeds = [network.Address], Secret = Secret })
            .WithHyperTokenBootstrap(
                new BootstrapOptions { Service = "hosted", RequiredNodes = 1, StableFor = TimeSpan.FromMilliseconds(100) }));
        await service.StartAsync();
        var health = service.Services.GetRequiredService<HealthCheckService>();
        await Poll.UntilAsync(
            async () => (await health.CheckHealthAsync(check => check.Name == "hypertoken-bootstrap")).Status == HealthStatus.Healthy,
            "it is ready");

        var system = service.Services.GetRequiredService<ActorSystem>();
        var found = await Akka.Discovery.Discovery.Get(system).Default.Lookup("hosted", Poll.Timeout);
        Assert.Equal(Akka.Cluster.Cluster.Get(system).SelfAddress.Port, Assert.Single(found.Addresses).Port);
        Assert.Equal(Secret, ServiceDirectory.For(system).Settings.Secret);
        await service.StopAsync();
    }

    [Fact]
    public async Task A_service_that_stops_should_no_longer_be_found_while_its_last_requests_still_find_others()
    {
        using var service = BuildService(akka => akka.WithHyperTokenDiscovery(
            new DiscoveryOptions { Listen = "127.0.0.1:0", Seeds = [network.Address], Secret = Network.Secret }));
        await service.StartAsync();
        var system = service.Services.GetRequiredService<ActorSystem>();
        Assert.False(system.Settings.Config.GetBoolean("akka.coordinated-shutdown.run-by-clr-shutdown-hook"));
        var (directory, name) = (ServiceDirectory.For(system), new Lookup("stopping"));
        await directory.Register(name, new ServiceDiscovery.ResolvedTarget("10.0.0.5", 1)).Registered.WaitAsync(Poll.Timeout);

        service.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        await Poll.UntilAsync(async () => (await directory.FindAsync(name, Poll.Timeout)).Count == 0, "it is gone");
        await service.StopAsync();
    }

    [Fact]
    public async Task A_service_whose_peer_cannot_listen_should_not_start()
    {
        using var service = BuildService(akka =>
            akka.WithHyperTokenDiscovery(new DiscoveryOptions { Listen = network.Address, Secret = Network.Secret }));
        Assert.Contains(network.Address, (await Assert.ThrowsAnyAsync<Exception>(() => service.StartAsync())).ToString());
    }

    private static IHost BuildService(Action<AkkaConfigurationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddHealthChecks();
        builder.Services.AddAkka("shop", akka => configure(akka.AddHocon(Node, HoconAddMode.Prepend)));
        return builder.Build();
    }
}
