using Akka.Actor;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;
using HyperToken.Storage;

namespace HyperToken.Tests;

public sealed class ClaimTests : LiveTestKit
{
    private static readonly DateTimeOffset Until = DateTimeOffset.UtcNow.AddDays(1);

    [Fact]
    public async Task A_claim_should_be_found_and_everybody_told_of_a_second_one()
    {
        var peers = await StartNetworkAsync(25);
        using var alice = KeyPair.Generate();
        Assert.Empty((await peers[3].FindClaimAsync("coin 1")).Claims);

        var made = await peers[4].ClaimAsync("coin 1", "to Bob"u8.ToArray(), Until, alice);
        Assert.Equal((ClaimResult.MaxKeepers, false), (made.Keepers, made.IsConflict));
        var found = await peers[5].FindClaimAsync("coin 1"u8.ToArray());
        Assert.Equal("to Bob"u8, Assert.Single(found.Claims).Value.Span);
        Assert.Equal(alice.Id, found.Claims[0].Author);

        var probes = peers.Select(_ => CreateTestProbe()).ToArray();
        for (var i = 0; i < peers.Length; i++)
            await peers[i].SubscribeAsync(probes[i].Ref);

        Assert.True((await peers[6].ClaimAsync("coin 1", "to Carol"u8.ToArray(), Until, alice)).IsConflict);
        foreach (var probe in probes)
        {
            var told = (ClaimsContradicted)await probe.FishForMessageAsync(
                notification => notification is ClaimsContradicted or MessageReceived, WaitTimeout);
            Assert.Equal(
                ["to Bob", "to Carol"],
                new[] { told.First, told.Second }.Select(claim => System.Text.Encoding.UTF8.GetString(claim.Value.Span)).Order());
        }
    }

    [Fact]
    public async Task A_crashed_peer_should_come_back_with_the_claims_it_keeps()
    {
        var peer = await StartPeerAsync(0);
        using var alice = KeyPair.Generate();
        await peer.ClaimAsync("coin 1", "to Bob"u8.ToArray(), Until, alice);
        peer.Actor.Tell(Kill.Instance);
        await AwaitAssertAsync(async () => Assert.Equal(1, (await peer.FindClaimAsync("coin 1")).Keepers), WaitTimeout);
    }

    [Fact]
    public async Task A_file_should_need_the_package_for_it_and_only_at_peers_that_keep_claims()
    {
        var settings = Settings("hypertoken.claims.file = claims.db");
        var missing = await Assert.ThrowsAsync<ClaimFileException>(() => StartPeerAsync(0, settings: settings));
        Assert.Contains("needs the package HyperToken.Akka.Sqlite", missing.Message);
        using var keys = KeyPair.Generate();
        await Extension.StartPeerAsync(new PeerOptions { Keys = keys, Settings = settings });
    }

    [Fact]
    public async Task A_wrong_claim_should_fail_with_a_reason()
    {
        var peer = await StartPeerAsync(0);
        using var alice = KeyPair.Generate();
        await Assert.ThrowsAsync<ArgumentException>(() => peer.ClaimAsync("coin 1", new byte[1], Until));
        await Assert.ThrowsAsync<ArgumentException>(() => peer.ClaimAsync("coin 1", new byte[4097], Until, alice));
        await Assert.ThrowsAsync<ArgumentException>(() => peer.ClaimAsync("coin 1", new byte[1], DateTimeOffset.UtcNow.AddDays(-1), alice));
        await Assert.ThrowsAsync<ArgumentException>(() =>
            peer.ClaimAsync("coin 1", new byte[1], DateTimeOffset.UtcNow.AddDays(400), alice));
        Assert.Equal(1, (await peer.ClaimAsync("coin 1", new byte[1], Until, alice)).Keepers);
    }
}
