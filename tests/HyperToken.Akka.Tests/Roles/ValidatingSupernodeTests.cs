using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;

namespace HyperToken.Tests.Roles;

public sealed class ValidatingSupernodeTests() : RoleTestKit("""
    hypertoken.broadcast.validation.timeout = 1 m
    hypertoken.supernode { min-supernodes = 1, supernodes-per-leaf = 1 }
    """)
{
    private const string StaysLeaf = "hypertoken.supernode.min-uptime = 1 h";

    [Fact]
    public async Task A_leaf_should_get_the_longest_message_without_an_overflow_and_no_chunk_of_junk()
    {
        var supernode = await Extension.StartPeerAsync(new PeerOptions
        {
            Id = PeerId.Derive(1, 0),
            Settings = SystemSettingsWith(ElectsItselfSoon),
            Validator = (message, _) => new(message.Type == "junk" ? MessageVerdict.Reject("junk") : MessageVerdict.Accept),
        });
        await supernode.JoinAsync();
        var origin = await StartLeafAsync(1, supernode);
        var leaf = await StartLeafAsync(2, supernode);
        var received = await CollectAsync([leaf]);

        await origin.BroadcastAsync("junk", new byte[1_000_000]);
        await AwaitConditionAsync(
            async () => (await supernode.InspectAsync()).Counters.ValidationsWith(ValidationOutcome.Rejected) == 1, WaitTimeout);
        Assert.Equal(0, (await supernode.InspectAsync()).Counters.PayloadsSent);

        await origin.BroadcastAsync("good", new byte[16 << 20]);
        await AwaitAssertAsync(() => Assert.Single(received), WaitTimeout);
        Assert.All((await supernode.InspectAsync()).LinkReports, link => Assert.Equal(0, link.Traffic.Dropped));
    }

    private async Task<HyperTokenPeer> StartLeafAsync(ulong index, HyperTokenPeer supernode)
    {
        var leaf = await Extension.StartPeerAsync(
            new PeerOptions { Id = PeerId.Derive(1, index), Settings = SystemSettingsWith(StaysLeaf) });
        await leaf.JoinAsync(supernode.Contact);
        await AwaitAssertAsync(
            async () => Assert.Contains((await RolesAsync([supernode]))[0].PrimaryLeaves, each => each.Id == leaf.Id), WaitTimeout);
        return leaf;
    }
}
