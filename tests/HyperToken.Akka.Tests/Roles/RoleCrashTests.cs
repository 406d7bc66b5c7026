using Akka.Actor;
using HyperToken.Overlay.Supernode;

namespace HyperToken.Tests.Roles;

/// <summary>The effect of a crashed role actor on its peer, and on the peers that rely on it.</summary>
public sealed class RoleCrashTests : RoleTestKit
{
    private const int Peers = 30;
    private const string RoleActor = "supernode-role";

    [Fact]
    public async Task A_supernode_whose_role_crashes_should_stay_one_and_go_on_serving_its_leaves()
    {
        var peers = await StartSettledAsync(Peers, supernodes: 5);
        var crashing = await MostLoadedAsync(peers);
        var received = await CollectAsync(peers);
        await EventFilter.Exception<ActorKilledException>()
            .ExpectAsync(1, WaitTimeout, async () => (await ChildOf(crashing, RoleActor)).Tell(Kill.Instance));
        await crashing.BroadcastAsync("line", new byte[1]);
        await peers[0].BroadcastAsync("line", new byte[1]);

        await AwaitAssertAsync(() => Assert.Equal(2 * (Peers - 1), received.Count), WaitTimeout);
        var role = (await RolesAsync([crashing]))[0];
        Assert.Equal(PeerRole.Supernode, role.Role);
        Assert.NotEmpty(role.PrimaryLeaves);
    }

    [Fact]
    public async Task A_leaf_whose_role_crashes_should_be_attached_again()
    {
        var peers = await StartSettledAsync(Peers, supernodes: 5);
        var leaf = (await OfRoleAsync(peers, PeerRole.Leaf))[^1];
        var received = await CollectAsync([leaf]);
        (await ChildOf(leaf, RoleActor)).Tell(Kill.Instance);
        await AwaitSettledAsync(peers, supernodes: 5);
        await peers[0].BroadcastAsync("line", new byte[1]);

        await AwaitAssertAsync(() => Assert.Single(received), WaitTimeout);
    }

    [Fact]
    public async Task A_role_that_keeps_crashing_should_restart_its_peer_which_then_receives_broadcasts_again()
    {
        var peers = await StartSettledAsync(Peers, supernodes: 5);
        var crashing = await MostLoadedAsync(peers);
        await EventFilter.Exception<InvalidOperationException>(contains: $"{RoleActor} has crashed too often").ExpectAsync(
            1,
            WaitTimeout,
            async () =>
            {
                var role = await ChildOf(crashing, RoleActor);
                for (var crash = 0; crash <= 10; crash++)
                    role.Tell(Kill.Instance);
            });

        await AwaitSettledAsync(peers, supernodes: 5);
        var received = await CollectAsync([crashing]);
        await peers.First(peer => peer.Id != crashing.Id).BroadcastAsync("line", new byte[1]);
        await AwaitAssertAsync(() => Assert.Single(received), WaitTimeout);
    }

    private static async Task<HyperTokenPeer> MostLoadedAsync(HyperTokenPeer[] peers) =>
        peers.Zip(await RolesAsync(peers)).MaxBy(pair => pair.Second.PrimaryLeaves.Count).First;
}
