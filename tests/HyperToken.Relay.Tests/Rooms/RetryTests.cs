using System.Net;
using System.Text.Json;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Relay.Rooms;
using HyperToken.Relay.Tests.Clients;
using HyperToken.Relay.Tests.Overlay;
using HyperToken.Relay.Tests.Protocol;
using HyperToken.Seeds;

namespace HyperToken.Relay.Tests.Rooms;

/// <summary>A relay that cannot serve a page for now makes it try again.</summary>
public sealed class RetryTests
{
    private const string PageQuery = "?hypertoken-client=2&hypertoken-start=room";

    [Fact]
    public async Task A_relay_makes_pages_wait_while_it_waits_for_its_network()
    {
        var patient = TestRelay.Relaxed.Relay with { AloneTimeout = TimeSpan.FromHours(1) };
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed with { Relay = patient });
        relay.Peer.LifeCycle.SetCondition(ConditionSource.Bootstrap, SeedKeeper.NotTriedYet, blocksReadiness: true);
        using var http = new HttpClient();

        var connecting = ProtocolClient.ConnectAsync(new Uri($"ws://{relay.Endpoint}/{PageQuery}&hypertoken-others=0"));
        using var refusal = await http.GetAsync(new Uri($"http://{relay.Endpoint}/{PageQuery}"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, refusal.StatusCode);
        Assert.Contains("has not joined", await refusal.Content.ReadAsStringAsync());
        using var original = await relay.ConnectAsync();

        await using var other = await NetworkPeer.StartAsync();
        Assert.False(connecting.IsCompleted);
        await relay.Peer.JoinAsync(await relay.Peer.IntroduceAsync(other.Address));
        using var page = await connecting;
    }

    [Fact]
    public async Task A_relay_that_serves_alone_sends_away_only_pages_that_have_another_relay()
    {
        var impatient = TestRelay.Relaxed.Relay with { AloneTimeout = TimeSpan.Zero };
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed with { Relay = impatient });
        relay.Peer.LifeCycle.SetCondition(ConditionSource.Bootstrap, SeedKeeper.NotTriedYet, blocksReadiness: true);
        await Poll.UntilAsync(() => relay.Relay.Shared.HasStoppedWaiting, "it serves alone");
        using var http = new HttpClient();

        using var refusal = await http.GetAsync(new Uri($"http://{relay.Endpoint}/{PageQuery}&hypertoken-others=1"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, refusal.StatusCode);
        using var page = await ConnectPageAsync(relay);
    }

    [Fact]
    public async Task A_failed_access_check_refuses_a_newcomer_but_makes_a_member_reconnect()
    {
        await using var relay = await TestRelay.StartAsync(
            TestRelay.Relaxed with { Authorize = _ => throw new InvalidOperationException("The database is down.") });
        using var page = await ConnectPageAsync(relay);
        await page.AskToEnterAsync("room");
        Assert.Contains("may not enter", await page.NextAsync());

        await ReenterAsync(page);

        await Assert.ThrowsAsync<Xunit.Sdk.TrueException>(page.NextAsync);
        Assert.Equal((1013, "The access check has failed"), ((int?)page.CloseStatus, page.CloseReason));
    }

    [Fact]
    public async Task A_member_that_has_lost_its_rights_is_refused_although_the_check_of_the_lobby_has_failed()
    {
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed with
        {
            Authorize = request => request.Code is null ? throw new InvalidOperationException("No lobby.") : new(RoomAccess.None),
        });
        using var page = await ConnectPageAsync(relay);

        await ReenterAsync(page);

        Assert.Contains("may not enter", await page.NextAsync());
    }

    private static Task<ProtocolClient> ConnectPageAsync(TestRelay relay) =>
        ProtocolClient.ConnectAsync(new Uri($"ws://{relay.Endpoint}/{PageQuery}"));

    private static Task ReenterAsync(ProtocolClient page)
    {
        var key = page.Welcome.GetProperty("key");
        var member = new { id = page.Id, key, entry = 2, stay = 1, at = new { }, knowsProvisional = true };
        return page.SendAsync(JsonSerializer.Serialize(new { type = "room:join", roomCode = "room", create = true, member }));
    }
}
