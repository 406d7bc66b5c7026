using Akka.Actor;
using HyperToken.Inspection;
using HyperToken.Relay.Admin;

namespace HyperToken.Node.Tests.Inspect;

/// <summary>An operator can see the region of the peer behind an admin endpoint.</summary>
[Collection("networks")]
public sealed class OwnRegionTests
{
    [Theory]
    [InlineData("inspect URL peer", "region             eu-west-1")]
    [InlineData("inspect URL peer --json", "\"region\":\"eu-west-1\"")]
    [InlineData("status URL", "north is in region eu-west-1")]
    [InlineData("status URL --json", "\"region\":\"eu-west-1\"")]
    public async Task A_peer_should_show_its_region_only_if_it_has_one(string command, string expected)
    {
        Assert.Contains(expected, await RunAsync(command, "hypertoken.region = eu-west-1"));
        Assert.DoesNotContain("region", await RunAsync(command, config: ""));
    }

    private static async Task<string> RunAsync(string command, string config)
    {
        using var system = ActorSystem.Create("test", $"akka.loglevel = WARNING\n{config}");
        var peer = await system.HyperToken().StartPeerAsync();
        await peer.JoinAsync();
        var network = new NetworkQuery(await NetworkStatus.StartAsync(peer, "north"));
        await using var server = await AdminServer.StartAsync(AdminSettings.Parse("127.0.0.1:0"), peer, network);
        using var output = new StringWriter();

        Assert.Equal(0, await HyperTokenCommandLine.RunAsync(command.Replace("URL", server.Address.Authority).Split(' '), output, output));
        return output.ToString();
    }
}
