using HyperToken.Relay.Channels;
using HyperToken.Relay.Rooms;
using HyperToken.Relay.Tests.Clients;
using HyperToken.Relay.Tests.Validation;
using static HyperToken.Relay.Tests.Channels.ChannelPages;

namespace HyperToken.Relay.Tests.Channels;

/// <summary>A relay admits to a channel only the pages that it is meant to.</summary>
public sealed class ChannelAccessTests
{
    private const string Secret = "hypertoken.network-secret = the-secret-of-our-own-peers";
    private const string PublicLobby = "hypertoken.relay.public-lobby = on";
    private const string Token = "a-token-that-all-clients-share";

    [Theory]
    [InlineData(null, "", "forbidden")]
    [InlineData(null, PublicLobby, "")]
    [InlineData(Token, "", "")]
    public async Task In_a_private_network_a_page_needs_credentials_or_a_public_lobby(string? token, string config, string code)
    {
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed with { ClientToken = token }, config: $"{Secret}\n{config}");
        using var page = await relay.OpenPageAsync($"&token={token}");

        var response = await page.JoinAsync(Table);

        Assert.Equal((code, code != ""), (response.Field("code"), response.Field("error").Contains(PublicLobby, StringComparison.Ordinal)));
    }

    [Fact]
    public async Task An_access_check_for_rooms_opens_no_channel()
    {
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed with { Authorize = _ => new(RoomAccess.Full) });
        using var page = await relay.OpenPageAsync();

        var refusal = await page.JoinAsync(Table);

        Assert.Equal("forbidden", refusal.Field("code"));
        Assert.Contains("ClientSettings.AuthorizeChannel", refusal.Field("error"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_access_check_limits_the_names_in_an_open_network()
    {
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed with { AuthorizeChannel = Authorize });
        using var page = await relay.OpenPageAsync();
        Assert.True(relay.Peer.Settings.IsOpen);

        Assert.Equal("forbidden", (await page.JoinAsync("Poker")).Field("code"));
        Assert.Equal("invalid", (await page.BroadcastAsync("ace", "Poker")).Field("code"));
        Assert.Equal("False", (await page.JoinAsync("news")).Field("mayPublish"));
        Assert.Equal("forbidden", (await page.BroadcastAsync("ace", "news")).Field("code"));
        Assert.Equal("True", (await page.JoinAsync(Table)).Field("mayPublish"));
        Assert.Equal("", (await page.BroadcastAsync("ace")).Field("code"));

        var failure = await page.JoinAsync("broken");
        Assert.Equal("failed", failure.Field("code"));
        Assert.DoesNotContain("1234", failure.Field("error"), StringComparison.Ordinal);

        static ValueTask<ChannelAccess> Authorize(ChannelAccessRequest request) => new(request.Name switch
        {
            Table => ChannelAccess.Full,
            "news" => ChannelAccess.Read,
            "broken" => throw new InvalidOperationException("The password is 1234."),
            _ => ChannelAccess.None,
        });
    }

    [Fact]
    public async Task The_relay_s_validator_judges_the_broadcasts_in_a_channel_whatever_room_their_page_is_in()
    {
        using var rules = new Rules();
        await using var relay = await TestRelay.StartAsync(rules.Settings);
        using var observer = await relay.SeatPageAsync();
        using var page = await relay.EnterAsync("game");
        await page.JoinAsync(Table);

        var refusal = await page.BroadcastAsync("junk");
        await page.BroadcastAsync("ace");

        Assert.Equal(("refused", "No junk."), (refusal.Field("code"), refusal.Field("error")));
        Assert.Equal("""{"type":"move","payload":"ace"}""", (await observer.NextBroadcastAsync()).Field("message"));
        Assert.Equal(
            [(Table, null, page.Id, "move"), (Table, null, page.Id, "move")],
            rules.Requests.Select(request => (request.Channel, request.Code, request.From, request.Type)));
    }
}
