using Akka.Actor;
using HyperToken.Inspection;

namespace HyperToken.Clustering.Tests;

public sealed class ClusterQueryTests
{
    private const string NoDowning = "akka.cluster.downing-provider-class = \"\"";

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_member_should_be_shown_with_its_peer_then_without_it_then_as_unreachable()
    {
        await using var first = await ClusterNode.StartAsync(config: NoDowning);
        await using var second = await ClusterNode.StartAsync(first, config: $"{NoDowning}\nakka.cluster.roles = [web, cart]");

        await ShowsSecondAsync(
            member => member is { Status: "up", IsReachable: true, HasPeer: true, Roles: ["cart", "web"] }, "it is up with a peer");
        await second.Peer.DisposeAsync();
        await ShowsSecondAsync(member => member is { IsReachable: true, HasPeer: false }, "it has no peer");
        await first.BlackholeAsync(second);
        await ShowsSecondAsync(member => member is { Status: "up", IsReachable: false, HasPeer: null }, "it is unreachable");
        await Poll.UntilAsync(
            async () => await AskAsync(first.System) is { Unreachable: 1, Members.Count: 2 } view
                && view.Leader == first.Address.ToString(), "the first node leads");

        // Nodes that cannot reach each other take long to leave.
        await first.PassThroughAsync(second);

        Task ShowsSecondAsync(Func<MemberView, bool> holds, string state) => Poll.UntilAsync(
            async () => (await AskAsync(first.System)).Members.Any(member => member.Address == second.Address.ToString() && holds(member)),
            state);
    }

    [Fact]
    public async Task A_node_that_has_not_joined_should_show_no_members()
    {
        using var system = ActorSystem.Create("shop", ClusterNode.Config);

        Assert.True(await AskAsync(system) is { Leader: null, Unreachable: 0, Members: [] });
    }

    [Fact]
    public async Task A_process_outside_a_cluster_should_say_so()
    {
        using var system = ActorSystem.Create("shop");

        Assert.Contains("in no Akka cluster", (await Assert.ThrowsAsync<InspectionException>(() => AskAsync(system))).Message);
    }

    private static async Task<ClusterView> AskAsync(ActorSystem system) =>
        (ClusterView)await new ClusterQuery(system).AnswerAsync("", CancellationToken.None);
}
