using System.Net;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Rooms;

namespace HyperToken.Clustering.Tests;

/// <summary>Rooms on the nodes of a cluster.</summary>
public sealed class RoomTests
{
    private const string Sharding = "akka.cluster.sharding { state-store-mode = ddata, distributed-data.durable.keys = [] }";

    [Fact]
    public async Task A_node_should_send_pages_away_until_it_is_up()
    {
        using var system = ActorSystem.Create("shop", ClusterNode.Config);
        var peer = (await ClusterPeer.StartAsync(system)).Peer;
        await using var server = await RelayServer.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        await server.ServeAsync(peer, new ClientSettings { Relay = new() { AloneTimeout = TimeSpan.FromHours(1) } });
        using var http = new HttpClient();
        var page = new Uri($"http://{server.Endpoint}/?hypertoken-client=2&hypertoken-start=room");

        Assert.Contains("has not joined", await (await http.GetAsync(page)).Content.ReadAsStringAsync());

        await Cluster.Get(system).JoinAsync(Cluster.Get(system).SelfAddress);
        await Poll.UntilAsync(async () => (await http.GetAsync(page)).StatusCode == HttpStatusCode.UpgradeRequired, "it takes pages");
    }

    [Fact]
    public void The_recipe_should_print_the_referee_that_is_tested()
    {
        var recipe = File.ReadAllText(Repository.PathOf("docs/recipes/rooms.md"));
        var source = File.ReadAllText(Repository.PathOf("tests/HyperToken.Akka.Cluster.Tests/Referee.cs"));

        Assert.Contains(source[source.IndexOf("class Referee", StringComparison.Ordinal)..], recipe);
        Assert.Contains(Sharding, recipe);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task One_referee_should_count_each_goal_once_and_move_when_its_node_leaves()
    {
        const string game = "game:17";
        await using var one = await ClusterNode.StartAsync(config: Sharding);
        await using var other = await ClusterNode.StartAsync(one, config: Sharding);
        await ClusterNode.UntilLinkedAsync([one, other]);
        IActorRef[] regions = [Referee.StartRegion(one.System), Referee.StartRegion(other.System)];
        await Task.WhenAll(regions.Select(region => region.Ask<bool>(game, Poll.Timeout)));
        var atOne = await regions[0].Ask<CurrentShardRegionState>(GetShardRegionState.Instance, Poll.Timeout);
        var (leaving, staying) = atOne.Shards.Count > 0 ? (one, other) : (other, one);
        await using var player = await staying.Peer.Peer.JoinRoomAsync(game, new RoomOptions { IsExact = true });
        await Poll.UntilAsync(() => player.Peers.Count > 0, "the referee is there");
        await ScoreAsync(total: 100);
        var first = Assert.Single(player.Peers).Id;

        await CoordinatedShutdown.Get(leaving.System).Run(CoordinatedShutdown.ClrExitReason.Instance).WaitAsync(Poll.Timeout);

        await Poll.UntilAsync(() => player.Peers.Any(peer => peer.Id != first), "the referee has moved");
        await ScoreAsync(total: 200);

        async Task ScoreAsync(int total)
        {
            for (var goal = 0; goal < 100; goal++)
                await player.BroadcastAsync("goal", goal);

            await Poll.UntilAsync(() => player.Get<int>("score") >= total, "all goals are counted");
            Assert.Equal(total, player.Get<int>("score"));
        }
    }
}
