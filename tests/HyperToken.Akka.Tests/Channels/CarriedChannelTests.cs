using HyperToken.Overlay.Broadcast;
using HyperToken.Tests.Roles;

namespace HyperToken.Tests.Channels;

/// <summary>Channels whose members are all leaves.</summary>
public sealed class CarriedChannelTests() : RoleTestKit("hypertoken.channels.max-carried-per-leaf = 2")
{
    [Fact]
    public async Task Leaves_should_play_and_ask_each_other_and_go_on_when_a_carrier_stops()
    {
        var (supernodes, leaves) = await StartAsync();
        var table = await leaves.JoinAllAsync("poker");
        table[0].Answer<string, string>("state", (_, _) => "the state");
        using var subscription = table[1].Subscribe<int>("move", TestActor);

        await table[0].BroadcastAsync("move", 1);
        Assert.Equal(1, (await ExpectMsgAsync<Received<int>>(WaitTimeout)).Message);
        Assert.Equal("the state", await table[1].AskAsync<string>("state", "", WaitTimeout));

        var carrier = (await RolesAsync([leaves[1]]))[0].Primary!.Id;
        await supernodes.Single(peer => peer.Id == carrier).DisposeAsync();
        await table[0].BroadcastAsync("move", 2);
        Assert.Equal(2, (await ExpectMsgAsync<Received<int>>(WaitTimeout)).Message);
    }

    [Fact]
    public async Task A_carrier_that_drops_a_leafs_message_should_not_keep_it_from_the_other_members()
    {
        var (supernodes, leaves) = await StartAsync();
        var table = await leaves.JoinAllAsync("poker");
        var carrier = (await RolesAsync([leaves[0]]))[0].Primary!.Id;
        await supernodes.Single(peer => peer.Id == carrier).JoinChannelAsync("poker", (_, _) => new(MessageVerdict.Drop));
        var other = supernodes.First(peer => peer.Id != carrier);
        var member = await other.JoinChannelAsync("poker");

        await table[0].BroadcastAsync("move", 1);

        Assert.Equal(1, await member.NextAsync<int>("move"));
    }

    [Fact]
    public async Task A_join_should_be_refused_when_all_supernodes_carry_enough_for_the_leaf()
    {
        var (_, leaves) = await StartAsync();

        // Each of its three supernodes takes two.
        await Task.WhenAll(Enumerable.Range(0, 6).Select(number => leaves[0].JoinChannelAsync($"table {number}")));
        var refusal = await Assert.ThrowsAsync<PeerBusyException>(() => leaves[0].JoinChannelAsync("one more"));

        Assert.Contains("max-carried-per-leaf", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_leaf_that_is_cut_off_should_learn_how_many_messages_its_leave_has_given_up()
    {
        var (supernodes, leaves) = await StartAsync();
        var table = await leaves.JoinAllAsync("poker");
        await leaves[1].KillAsync();
        await Task.WhenAll(supernodes.Select(peer => peer.KillAsync()));

        await table[0].BroadcastAsync("move", 1);
        await table[0].BroadcastAsync("move", 2);

        Assert.Equal(2, await table[0].LeaveAsync());
        await Assert.ThrowsAsync<PeerUnavailableException>(table[1].LeaveAsync);
    }

    private async Task<(HyperTokenPeer[] Supernodes, HyperTokenPeer[] Leaves)> StartAsync()
    {
        var peers = new HyperTokenPeer[5];
        for (var i = 0; i < peers.Length; i++)
        {
            var role = i < 3 ? "permanent = on" : "min-uptime = 1 h";
            peers[i] = await StartPeerAsync(i, settings: SystemSettingsWith($"hypertoken.supernode.{role}"));
            await peers[i].JoinAsync(i == 0 ? [] : [peers[0].Contact]);
        }

        await AwaitSettledAsync(peers, supernodes: 3);
        return (peers[..3], peers[3..]);
    }
}
