using System.Text;
using HyperToken.Overlay.Broadcast;
using HyperToken.Relay.Tests.Clients;
using static HyperToken.Relay.Tests.Channels.ChannelPages;

namespace HyperToken.Relay.Tests.Channels;

/// <summary>Pages play with .NET peers: with that of their own relay, and with others.</summary>
public sealed class PagesAndPeersTests : IAsyncLifetime
{
    private TestRelay _relay = null!;
    private TestRelay _other = null!;

    public async Task InitializeAsync()
    {
        _relay = await TestRelay.StartAsync(TestRelay.Relaxed, config: "hypertoken.channels.max-carried = 1");
        _other = await TestRelay.StartAsync(TestRelay.Relaxed, seed: _relay);
    }

    public async Task DisposeAsync()
    {
        await _other.DisposeAsync();
        await _relay.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_page_and_a_peer_exchange_moves_and_the_page_asks_for_the_state(bool isAtOwnRelay)
    {
        var peer = (isAtOwnRelay ? _relay : _other).Peer;
        await using var table = await peer.JoinChannelAsync(Table);
        table.Answer<Move, string>("state", (move, from) => from == _relay.Peer.Id ? "the relay's cards" : $"after {move.Card}");
        using var page = await _relay.SeatPageAsync();

        await page.BroadcastAsync(new { card = 7 });
        var move = await table.FirstMoveAsync<Move>();
        Assert.Equal((7, _relay.Peer.Id, page.Id), (move.Message.Card, move.From, move.Body.ClientId));

        await table.BroadcastAsync("move", new Move(8));
        var reply = await page.NextBroadcastAsync();
        Assert.Equal(($"{peer.Id}", """{"card":8}"""), (reply.Field("from"), Decode(reply.GetProperty("message").Field("base64"))));

        var answer = await page.CallAsync("ask", Table, new { type = "state", payload = new { card = 7 } });
        Assert.Equal("after 7", Decode(answer.Field("base64")));
        Assert.DoesNotContain(_relay.Peer.Id, await table.GetMembersAsync());
    }

    [Fact]
    public async Task A_peer_reads_the_bytes_that_a_page_has_sent()
    {
        await using var table = await _other.Peer.JoinChannelAsync(Table);
        using var page = await _relay.SeatPageAsync();
        var bytes = new byte[1 << 20];
        new Random(1).NextBytes(bytes);

        var payload = new Dictionary<string, object> { ["hypertoken:bytes"] = bytes, ["as"] = "Uint8Array" };
        await page.CallAsync("broadcast", Table, new { type = "move", payload, hasBytes = true });

        Assert.Equal(bytes, (await table.FirstMoveAsync<byte[]>()).Message);
    }

    [Fact]
    public async Task The_next_member_is_asked_if_one_fails_and_a_page_is_told_if_there_is_none()
    {
        using var page = await _relay.SeatPageAsync();
        var request = new { type = "state", payload = "" };
        Assert.Equal("no-member", (await page.CallAsync("ask", Table, request)).Field("code"));

        await using var near = await _relay.Peer.JoinChannelAsync(Table);
        await using var far = await _other.Peer.JoinChannelAsync(Table);
        near.Answer<string, string>("state", string (_, _) => throw new InvalidOperationException("The password is 1234."));
        using (far.Answer<string, string>("state", (_, _) => "far"))
            Assert.Equal("far", Decode((await page.CallAsync("ask", Table, request)).Field("base64")));

        var failure = await page.CallAsync("ask", Table, request);
        Assert.Contains("No member", failure.Field("error"), StringComparison.Ordinal);
        Assert.DoesNotContain("1234", failure.Field("error"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_validator_that_blocks_its_thread_holds_up_no_other_channel()
    {
        using var release = new ManualResetEventSlim();
        var entered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var table = await _other.Peer.JoinChannelAsync(Table, (_, _) =>
        {
            entered.SetResult();
            release.Wait(Poll.Timeout, CancellationToken.None);
            return new(MessageVerdict.Accept);
        });
        using var player = await _other.SeatPageAsync();
        using var other = await _other.OpenPageAsync();

        var blocked = player.BroadcastAsync("ace");
        await entered.Task.WaitAsync(Poll.Timeout);
        await other.JoinAsync("chess");

        Assert.Equal("", (await other.BroadcastAsync("e4", "chess")).Field("code"));
        Assert.False(blocked.IsCompleted);
        release.Set();
        await blocked;
    }

    [Fact]
    public async Task The_validator_of_the_relay_s_own_peer_judges_a_page_s_broadcast_before_any_page_gets_it()
    {
        using var page = await _relay.SeatPageAsync();
        using var neighbour = await _relay.SeatPageAsync();
        await using var table = await _relay.Peer.JoinChannelAsync(
            Table,
            (message, _) => new(IsJunk(message) ? MessageVerdict.Reject($"No junk from {message.ClientId}.") : MessageVerdict.Accept));

        var refusal = await page.BroadcastAsync("junk");
        await page.BroadcastAsync("ace");

        Assert.Equal(("refused", $"No junk from {page.Id}."), (refusal.Field("code"), refusal.Field("error")));
        Assert.Equal("""{"type":"move","payload":"ace"}""", (await neighbour.NextBroadcastAsync()).Field("message"));
    }

    [Fact]
    public async Task A_page_whose_broadcasts_a_member_drops_is_not_muted_there()
    {
        await using var table = await _other.Peer.JoinChannelAsync(
            Table, (message, _) => new(IsJunk(message) ? MessageVerdict.Drop : MessageVerdict.Accept));
        using var page = await _relay.SeatPageAsync();

        for (var i = 0; i < 200; i++)
            await page.BroadcastAsync("junk");

        await page.BroadcastAsync("ace");

        Assert.Equal("ace", (await table.FirstMoveAsync<string>()).Message);
    }

    [Fact]
    public async Task A_full_relay_refuses_further_channels_until_the_last_page_of_one_has_gone()
    {
        await using var table = await _other.Peer.JoinChannelAsync(Table);
        using var page = await _relay.OpenPageAsync();
        using var player = await _relay.SeatPageAsync();

        var refusal = await page.JoinAsync("chess");
        Assert.Equal("limit", refusal.Field("code"));
        Assert.Contains("hypertoken.channels.max-carried", refusal.Field("error"), StringComparison.Ordinal);

        await player.SendAsync("""{"type":"relay:channel-broadcast","channel":"poker","message":{"type":"move","payload":"bye"}}""");
        await player.LeaveAsync();

        Assert.Equal("bye", (await table.FirstMoveAsync<string>()).Message);
        await Poll.UntilAsync(async () => (await page.JoinAsync("chess")).Field("code") == "", "the relay has left the first channel");
    }

    private static string Decode(string base64) => Encoding.UTF8.GetString(Convert.FromBase64String(base64));

    private static bool IsJunk(EnvelopeBody message) => message.Payload.Span.IndexOf("junk"u8) >= 0;

    private sealed record Move(int Card);
}
