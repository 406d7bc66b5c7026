using HyperToken.Inspection;
using HyperToken.Seeds;

namespace HyperToken.Relay.Tests.Overlay;

/// <summary>Checks the status of a network when it is first asked after the trouble began.</summary>
public sealed class LostPeerTests
{
    [Fact]
    public async Task A_peer_that_vanished_before_the_first_question_should_be_missing_unless_it_said_goodbye()
    {
        await using var asked = await NetworkPeer.StartAsync();
        await using var lost = await NetworkPeer.StartAsync();
        await using var left = await NetworkPeer.StartAsync();
        var status = await NetworkStatus.StartAsync(asked.Peer);
        await lost.JoinAsync(asked);
        await left.JoinAsync(asked);
        await left.Peer.LeaveAsync();
        await lost.CrashAsync();
        await Poll.UntilAsync(async () => (await asked.Peer.InspectAsync()).Table.Count == 0, "both are gone");

        await Poll.UntilAsync(async () => !(await status.AskAsync()).IsWhole, "the network is not whole");
        Assert.Equal(lost.Address, Assert.Single((await status.AskAsync()).Missing).Name);

        await using var restarted = await NetworkPeer.StartAsync(port: lost.Listener.Endpoint.Port);
        await restarted.JoinAsync(asked);
        await Poll.UntilAsync(async () => (await status.AskAsync()).IsWhole, "the new peer at its address replaces it");
    }

    [Fact]
    public async Task A_peer_that_has_lost_everybody_should_not_be_a_whole_network()
    {
        await using var first = await NetworkPeer.StartAsync();
        await using var peer = await NetworkPeer.StartAsync();
        var status = await NetworkStatus.StartAsync(peer.Peer);
        await using var keeper = await SeedKeeper.StartAsync(peer.Peer, new SeedOptions { Sources = [SeedSource.Parse(first.Address)] });
        await keeper.Tried;
        await first.Peer.LeaveAsync();
        await Poll.UntilAsync(async () => (await peer.Peer.InspectAsync()).Table.Count == 0, "it is alone");

        await Poll.UntilAsync(async () => !(await status.AskAsync()).IsWhole, "it says so");
    }
}
