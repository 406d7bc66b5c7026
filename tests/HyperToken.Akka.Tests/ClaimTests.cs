using Akka.Actor;
using HyperToken.Overlay.Broadcast;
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
    public async Task Bursts_of_one_author_and_of_many_should_wait_their_turn_and_all_be_stored_and_found()
    {
        var peers = await StartNetworkAsync(3);
        using var shop = KeyPair.Generate();
        KeyPair[] customers = [.. Enumerable.Range(0, 8).Select(_ => KeyPair.Generate())];

        var own = await SpendAsync(0, 1500, _ => shop);
        var passedOn = await SpendAsync(1500, 4000, coin => customers[coin % customers.Length]);
        var found = await Task.WhenAll(Enumerable.Range(0, 500).Select(coin => peers[1].FindClaimAsync($"coin {11 * coin}")));
        var again = await SpendAsync(0, 500, _ => customers[0]);

        Assert.All([.. own, .. passedOn, .. found], result => Assert.Equal(ClaimVerdict.Claimed, result.Verdict));
        Assert.All(again, result => Assert.Equal(ClaimVerdict.Contradicted, result.Verdict));

        Task<ClaimResult[]> SpendAsync(int first, int count, Func<int, KeyPair> authorOf) => Task.WhenAll(
            Enumerable.Range(first, count).Select(coin => peers[0].ClaimAsync($"coin {coin}", new byte[1], Until, authorOf(coin))));
    }

    [Fact]
    public async Task A_validator_should_refuse_a_claim_of_its_own_peer_with_the_reason_and_its_failure_should_decide_nothing()
    {
        using var alice = KeyPair.Generate();
        var peer = await Extension.StartPeerAsync(new PeerOptions
        {
            ClaimValidator = async (claim, _) =>
            {
                await Task.Yield();
                return claim.Value.Span[0] switch
                {
                    0 => MessageVerdict.Accept,
                    1 => MessageVerdict.Reject("This is no coin."),
                    3 => MessageVerdict.Drop,
                    _ => throw new InvalidOperationException("The mint is down."),
                };
            },
        });

        var refused = await Assert.ThrowsAsync<ClaimRefusedException>(() => peer.ClaimAsync("coin 1", new byte[] { 1 }, Until, alice));
        Assert.Equal((ClaimOutcome.Rejected, "The validator has rejected the claim: This is no coin."), (refused.Refusal, refused.Message));
        var dropped = await Assert.ThrowsAsync<ClaimRefusedException>(() => peer.ClaimAsync("coin 1", new byte[] { 3 }, Until, alice));
        Assert.Equal(ClaimOutcome.Rejected, dropped.Refusal);
        Assert.Equal(ClaimVerdict.Undecided, (await peer.ClaimAsync("coin 1", new byte[] { 2 }, Until, alice)).Verdict);
        Assert.Equal(ClaimVerdict.Claimed, (await peer.ClaimAsync("coin 1", new byte[] { 0 }, Until, alice)).Verdict);
    }

    [Fact]
    public async Task An_operator_should_find_the_author_of_a_flood_and_delete_only_its_claims()
    {
        var peer = await StartPeerAsync(0);
        using KeyPair alice = KeyPair.Generate(), flooder = KeyPair.Generate();
        await Task.WhenAll(Enumerable.Range(0, 5001).Select(junk => peer.ClaimAsync($"coin {junk}", new byte[1], Until, flooder)));
        await peer.ClaimAsync("coin 1", new byte[1], Until, alice);

        Assert.Equal([(flooder.Id, 5001), (alice.Id, 1)], await peer.Claims.FindLargestAuthorsAsync(5));
        Assert.Equal(5001, await peer.DeleteClaimsAsync(flooder.Id));

        Assert.Equal(alice.Id, Assert.Single((await peer.FindClaimAsync("coin 1")).Claims).Author);
        Assert.Equal(ClaimOutcome.Rejected, (await peer.ClaimAsync("coin 2", new byte[1], Until, flooder)).Refusal);
        Assert.True(await peer.AllowClaimsAsync(flooder.Id));
        Assert.Equal(ClaimVerdict.Claimed, (await peer.ClaimAsync("coin 2", new byte[1], Until, flooder)).Verdict);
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
