using System.Text;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;

namespace HyperToken.Tests;

public sealed class NamedRecordTests : LiveTestKit
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    [Fact]
    public async Task Others_should_get_the_newest_value_after_its_author_has_left()
    {
        var peers = await StartNetworkAsync(5);
        using var alice = KeyPair.Generate();
        Assert.Null(await peers[1].GetRecordAsync(alice.Id, "status"));

        var first = await peers[4].PutRecordAsync("status", "away"u8.ToArray(), 30 * Day, alice);
        var second = await peers[4].PutRecordAsync("status", "playing"u8.ToArray(), Day, alice);
        await peers[4].LeaveAsync();
        var found = await peers[1].GetRecordAsync(alice.Id, "status");

        Assert.Equal((alice.Id, "status", "playing", second.Version), (found!.Author, found.Name, TextOf(found), found.Version));
        Assert.True(second.Version > first.Version);
        Assert.InRange(found.Until, first.Until - (29 * Day), first.Until - (28 * Day));
        Assert.Equal(ClaimVerdict.Unclaimed, (await peers[1].FindClaimAsync("status")).Verdict);
    }

    [Fact]
    public async Task Of_puts_that_overlap_the_last_call_should_win()
    {
        var peers = await StartNetworkAsync(3);
        using var alice = KeyPair.Generate();

        await Task.WhenAll(Enumerable.Range(0, 3000).Select(move =>
            peers[0].PutRecordAsync($"game {move % 100}", Encoding.UTF8.GetBytes($"{move}"), Day, alice)));

        for (var game = 0; game < 100; game++)
            Assert.Equal($"{2900 + game}", TextOf(await peers[1].GetRecordAsync(alice.Id, $"game {game}")));
    }

    [Fact]
    public async Task An_operator_should_delete_records_and_a_put_that_keepers_refuse_should_throw()
    {
        var peers = await StartNetworkAsync(3);
        using var alice = KeyPair.Generate();
        await peers[0].PutRecordAsync("status", "away"u8.ToArray(), Day, alice);
        await Task.WhenAll(peers.Select(peer => peer.DeleteClaimsAsync(alice.Id)));

        var undecided = await Assert.ThrowsAsync<RecordUndecidedException>(
            () => peers[0].PutRecordAsync("status", new byte[1], Day, alice));

        Assert.Equal(
            "The put of the record 'status' is not confirmed. It takes 2 of 3 keepers, but 0 can confirm this: "
            + "3 rejecting the record or its author.",
            undecided.Message);
        Assert.Equal(ClaimOutcome.Rejected, undecided.Refusal);
        Assert.Null(await peers[1].GetRecordAsync(alice.Id, "status"));
    }

    [Fact]
    public async Task A_record_that_the_own_validator_rejects_should_be_refused()
    {
        using var keys = KeyPair.Generate();
        var peer = await Sys.HyperToken().StartPeerAsync(new PeerOptions
        {
            ClaimValidator = (claim, _) => new(claim.RecordName == "status" ? MessageVerdict.Accept : MessageVerdict.Reject("no status")),
        });
        await peer.JoinAsync();

        await peer.PutRecordAsync("status", new byte[1], Day, keys);
        var refused = await Assert.ThrowsAsync<ClaimRefusedException>(() => peer.PutRecordAsync("other", new byte[1], Day, keys));

        Assert.Equal("The validator has rejected the record: no status", refused.Message);
    }

    [Fact]
    public async Task Wrong_arguments_should_be_refused_and_the_largest_record_stored()
    {
        var peer = (await StartNetworkAsync(1))[0];
        using var alice = KeyPair.Generate();
        var longest = new string('ü', 128);

        foreach (var name in (string[])["", longest + "x", "\uD800"])
        {
            await Assert.ThrowsAsync<ArgumentException>("name", () => peer.PutRecordAsync(name, new byte[1], Day, alice));
            await Assert.ThrowsAsync<ArgumentException>("name", () => peer.GetRecordAsync(alice.Id, name));
        }

        foreach (var lifetime in (TimeSpan[])[TimeSpan.FromSeconds(59), 367 * Day, TimeSpan.MaxValue])
            await Assert.ThrowsAsync<ArgumentOutOfRangeException>("lifetime", () => peer.PutRecordAsync("x", new byte[1], lifetime, alice));
        await Assert.ThrowsAsync<ArgumentException>("value", () => peer.PutRecordAsync("x", new byte[4097], Day, alice));
        await Assert.ThrowsAsync<ArgumentException>("author", () => peer.PutRecordAsync("x", new byte[1], Day));

        await peer.PutRecordAsync(longest, new byte[4096], 366 * Day, alice);
        Assert.Equal(4096, (await peer.GetRecordAsync(alice.Id, longest))!.Value.Length);
    }

    private static string TextOf(NamedRecord? record) => Encoding.UTF8.GetString(record!.Value.Span);
}
