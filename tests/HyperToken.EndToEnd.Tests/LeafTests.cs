namespace HyperToken.EndToEnd.Tests;

/// <summary>Leaves without an address, among peers of the default strategy.</summary>
public sealed class LeafTests : IDisposable
{
    /// <summary>On loopback, an answer is late only because the machine is busy.</summary>
    private const string Patient = "hypertoken { link.handshake-timeout = 30 s, route.timeout = 15 s }\n";

    private readonly PeerGroups _network = new();

    [Fact]
    public async Task Every_leaf_should_be_reached_by_its_id()
    {
        await _network.StartAsync([], "127.0.0.1", count: 12, Patient);
        var leaves = await _network.StartAsync([], host: null, count: 8, Patient);
        await PeerGroups.UntilRolesAsync([leaves], roles => roles.All(role => role == "leaf"));

        var outcomes = await _network.SendToAsync(await leaves.AskAsync("ids"));

        Assert.Equal(Enumerable.Repeat("Delivered", 8 * 19), outcomes);
    }

    [Fact]
    [Trait("Run", "Nightly")]
    public async Task Leaves_that_join_through_one_peer_should_spread_over_all_that_have_room()
    {
        var servers = await _network.StartAsync([], "127.0.0.1", count: 20, $"{Patient}hypertoken.supernode.max-leaves = 5");
        var leaves = await _network.StartAsync([], host: null, count: 60, Patient);

        await PeerGroups.UntilRolesAsync([leaves], roles => roles.All(role => role == "leaf"));
        await PeerGroups.UntilRolesAsync([servers], roles => roles.Sum(int.Parse) == 60 && !roles.Contains("0"));
        await servers.AskAsync("broadcast");

        string[] receivers = [];
        await Poll.UntilAsync(async () => (receivers = await leaves.AskAsync("receivers")) is ["60"], () => $"{receivers[0]} of 60");
    }

    public void Dispose() => _network.Dispose();
}
