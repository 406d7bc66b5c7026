using System.Text.Json;
using HyperToken.Overlay.Relaying;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Tests.Clients;

namespace HyperToken.Relay.Tests.Protocol;

/// <summary>Features that a relay offers only to clients with <c>hypertoken.js</c>.</summary>
public sealed class ModuleTests : IAsyncLifetime
{
    private TestRelay _relay = null!;

    public async Task InitializeAsync() => _relay = await TestRelay.StartAsync(new ClientSettings
    {
        Relay = new RelaySettings { Ice = new IceSettings { Servers = ["turn:turn.example"], TurnSecret = "north-of-sixteen-letters" } },
    });

    public async Task DisposeAsync() => await _relay.DisposeAsync();

    [Fact]
    public async Task A_client_that_names_the_module_is_told_more_than_others()
    {
        using var plain = await ConnectAsync("");
        using var client = await ConnectAsync("?hypertoken-client=1");

        Assert.Equal(["type", "peerId", "clientCount"], plain.Welcome.EnumerateObject().Select(field => field.Name));
        Assert.Equal(
            ["type", "peerId", "clientCount", "iceServers", "isStrict", "rateLimit"],
            client.Welcome.EnumerateObject().Select(field => field.Name));
        Assert.Equal("""{"maxMessages":100,"windowMs":1000}""", client.Welcome.GetProperty("rateLimit").GetRawText());
        Assert.Equal($$"""{"type":"peer:joined","peerId":"{{client.Id}}","client":1}""", await plain.NextAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData("0")]
    [InlineData("-1")]
    [InlineData("one")]
    [InlineData("99999999999999999999")]
    public async Task Anything_but_a_version_names_no_module(string version)
    {
        using var client = await ConnectAsync($"?hypertoken-client={version}");

        Assert.False(client.Welcome.TryGetProperty("rateLimit", out _));
    }

    [Fact]
    public async Task TURN_credentials_are_valid_for_half_a_day_from_now()
    {
        var before = DateTimeOffset.UtcNow.AddHours(12).ToUnixTimeSeconds();
        using var client = await ConnectAsync("?hypertoken-client=1");
        await client.SendAsync("""{"type":"relay:ice"}""");
        var answer = JsonDocument.Parse(await client.NextAsync()).RootElement;
        var after = DateTimeOffset.UtcNow.AddHours(12).ToUnixTimeSeconds();

        foreach (var message in new[] { client.Welcome, answer })
        {
            var name = message.GetProperty("iceServers")[0].GetProperty("username").GetString()!.Split(':');
            Assert.InRange(long.Parse(name[0], System.Globalization.CultureInfo.InvariantCulture), before - 1, after);
            Assert.Equal(client.Id, name[1]);
        }
    }

    [Fact]
    public async Task The_relay_tells_how_its_clients_reach_each_other()
    {
        using var sender = await ConnectAsync("?hypertoken-client=1");
        using var receiver = await ConnectAsync("?hypertoken-client=1");
        await sender.NextAsync();
        await receiver.NextAsync();
        await sender.SendAsync("""{"type":"relay:paths","payload":{"roundTrip":12.5,"relay":0,"direct":1,"turn":0}}""");
        await sender.SendAsync($$"""{"type":"stroke","directPeerIds":["{{receiver.Id}}"]}""");
        await sender.AssertNothingMoreSentToAsync(receiver);

        await Poll.UntilAsync(() => _relay.Relay.Report.Counters.Direct > 0, "the relay has reported");

        var view = (RelayView)await new RelayQuery(_relay.Relay).AnswerAsync("", default);
        Assert.Equal(new PathsView(1, 0, 0, RoundTripMs: 12.5), view.Paths);
        Assert.Equal(1, view.Counters["messageDirect"]);
    }

    private Task<ProtocolClient> ConnectAsync(string query) => ProtocolClient.ConnectAsync(new Uri($"ws://{_relay.Endpoint}/{query}"));
}
