using Akka.Configuration;
using HyperToken.Clustering.Hosting;
using HyperToken.Configuration;
using Microsoft.Extensions.Configuration;

namespace HyperToken.Clustering.Tests;

public sealed class NetworkNameTests
{
    [Fact]
    public async Task Members_with_different_names_should_not_link_over_Akka_Remote_and_both_should_say_why()
    {
        await using var real = await ClusterNode.StartAsync(config: "hypertoken.network = real");
        await using var test = await ClusterNode.StartAsync(real, config: "hypertoken.network = test");

        await real.Log.WaitForTextAsync("belongs to the network 'test', and this peer to the network 'real'");
        await test.Log.WaitForTextAsync("belongs to the network 'real', and this peer to the network 'test'");
        Assert.Empty((await real.Peer.Peer.InspectAsync()).Links);
    }

    [Fact]
    public void A_host_should_take_the_name_from_its_options_and_the_empty_name_from_a_list_or_a_variable()
    {
        Assert.Equal(["arcade"], NamesOf([], new HyperTokenOptions { Network = "arcade" }));
        Assert.Equal(["Arcade", ""], NamesOf(new() { ["HyperToken:Network:0"] = "Arcade", ["HyperToken:Network:1"] = "" }, new()));
        Assert.Equal(["arcade", ""], NamesOf(new() { ["HYPERTOKEN:NETWORK"] = "arcade,\"\"" }, new()));
    }

    private static string[] NamesOf(Dictionary<string, string?> variables, HyperTokenOptions options) => HyperTokenSettings.Create(
        new HostSettings(new ConfigurationBuilder().AddInMemoryCollection(variables).Build(), options).ToHocon(Config.Empty)).Network.All;
}
