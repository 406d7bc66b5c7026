using Akka.Actor;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Supernode;

namespace HyperToken.Tests.Roles;

/// <summary>A live peer that is a supernode by configuration, as a relay is.</summary>
public sealed class PermanentSupernodeTests : RoleTestKit
{
    [Fact]
    public async Task A_permanent_supernode_should_serve_leaves_from_its_start_and_after_its_role_crashes()
    {
        var relay = await StartPeerAsync(0, settings: SystemSettingsWith("hypertoken.supernode.permanent = on"));
        await relay.JoinAsync();
        var others = await Task.WhenAll(Enumerable.Range(1, 10).Select(async index =>
        {
            var peer = await StartPeerAsync(index);
            await peer.JoinAsync(relay.Contact);
            return peer;
        }));
        Assert.Equal((PeerRole.Supernode, ContactMode.Server), await RoleAsync(relay));
        await AwaitAssertAsync(
            async () => Assert.All(await RolesAsync(others), role => Assert.True(!role.IsLeaf || role.Supernodes.Count > 0)), WaitTimeout);

        (await ChildOf(relay, "supernode-role")).Tell(Kill.Instance);
        await AwaitSettledAsync([relay, .. others], supernodes: 5);

        Assert.Equal((PeerRole.Supernode, ContactMode.Server), await RoleAsync(relay));
        var received = await CollectAsync(others);
        await relay.BroadcastAsync("line", new byte[1]);
        await AwaitAssertAsync(() => Assert.Equal(others.Length, received.Count), WaitTimeout);
    }

    private static async Task<(PeerRole Role, ContactMode Mode)> RoleAsync(HyperTokenPeer peer)
    {
        var report = await peer.InspectAsync();
        return (report.Role!.Snapshot.Role, report.Self.Mode);
    }
}
