using Akka.Actor;
using Akka.Hosting;
using HyperToken.Clustering;
using HyperToken.Topics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HyperToken.Discovery.Tests;

/// <summary>This project runs on the lowest Akka.NET that the packages allow, unlike the tests of the cluster package.</summary>
public sealed class LowestHostingTests
{
    /// <summary>It depends on how <c>AddAkka</c> registers its services.</summary>
    [Fact]
    public async Task AddHyperToken_should_start_the_peer_and_register_its_topics()
    {
        const string config = """
            akka.loglevel = OFF
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }
            """;
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddAkka("shop", akka => akka.AddHocon(config, HoconAddMode.Prepend)).AddHyperToken();
        using var host = builder.Build();

        var topics = host.Services.GetRequiredService<ITopics>();
        await host.StartAsync();

        Assert.Same(ClusterPeer.Of(host.Services.GetRequiredService<ActorSystem>()).Topics, topics);
        await host.StopAsync();
    }
}
