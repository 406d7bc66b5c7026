namespace HyperToken.Node.Tests;

/// <summary>The option <c>--network</c>.</summary>
public sealed class NetworkOptionTests
{
    [Theory]
    [InlineData("my arcade")]
    [InlineData("arcade,")]
    public async Task A_wrong_name_should_be_refused(string name) =>
        Assert.Contains($"--network is '{name}'; allowed: ", await Verb.RefusalOfAsync("peer", "--network", name));

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Only_peers_of_an_accepted_name_should_join()
    {
        using var first = await RunningNode.StartAsync("peer", "--network", "arcade", "--network", "");
        using var unnamed = await RunningNode.StartAsync("peer", "--join", first.Address);
        using var other = await RunningNode.StartAsync("peer", "--network", "test", "--join", first.Address);

        await other.Process.ShowsAsync("belongs to the network");
        await first.Process.ShowsAsync("belongs to the network");
        await first.StatusShowsAsync("2 peers, ");
    }
}
