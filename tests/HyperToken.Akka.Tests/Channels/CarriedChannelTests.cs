using HyperToken.Overlay.Supernode;
using HyperToken.Peers;
using HyperToken.Tests.Roles;

namespace HyperToken.Tests.Channels;

/// <summary>Channels whose members are all leaves.</summary>
public sealed class CarriedChannelTests() : RoleTestKit("hypertoken.channels.max-carried-per-leaf = 2")
{
    [Fact]
    public async Task Leaves_should_play_and_ask_each_other_and_go_on_when_a_carrier_stops()
    {
        var peers = await StartSettledAsync(8, supernodes: 3);
        var leaves = await OfRoleAsync(peers, PeerRole.Leaf);
        var table = await leaves[..2].JoinAllAsync("poker");
        table[0].Answer<string, string>("state", (_, _) => "the state");
        using var subscription = table[1].Subscribe<int>("move", TestActor);

        await table[0].BroadcastAsync("move", 1);
        Assert.Equal(1, (await ExpectMsgAsync<Received<int>>(WaitTimeout)).Message);
        Assert.Equal("the state", await table[1].AskAsync<string>("state", "", WaitTimeout));

        var carrier = (await RolesAsync([leaves[1]]))[0].Primary!.Id;
        await peers.Single(peer => peer.Id == carrier).DisposeAsync();
        await table[0].BroadcastAsync("move", 2);
        Assert.Equal(2, (await ExpectMsgAsync<Received<int>>(WaitTimeout)).Message);
    }

    [Fact]
    public async Task A_join_should_be_refused_when_all_supernodes_carry_enough_for_the_leaf()
    {
        var leaf = (await OfRoleAsync(await StartSettledAsync(6, supernodes: 3), PeerRole.Leaf))[0];

        // Each of its three supernodes takes two. A change of supernodes makes room for two more.
        var refusal = await Assert.ThrowsAsync<PeerBusyException>(async () =>
        {
            for (var number = 0; number < 20; number++)
                await leaf.JoinChannelAsync($"table {number}");
        });

        Assert.Contains("max-carried-per-leaf", refusal.Message, StringComparison.Ordinal);
    }
}
