using System.Net;
using System.Text.Json;

namespace HyperToken.Relay.Tests.Protocol;

public sealed class HttpTests : ProtocolTests
{
    [Theory]
    [InlineData("/health", "GET")]
    [InlineData("/health/", "GET")]
    [InlineData("/health", "POST")]
    public async Task Health_says_how_many_are_connected(string path, string method)
    {
        await Relay.ConnectManyAsync(2);

        using var answer = await Relay.AskAsync(path, new HttpMethod(method));

        Assert.Equal((HttpStatusCode.OK, "application/json"), (answer.StatusCode, answer.Content.Headers.ContentType?.ToString()));
        var health = JsonDocument.Parse(await answer.Content.ReadAsStringAsync()).RootElement;
        Assert.Equal(["status", "uptime", "connections", "protocol", "rateLimit"], health.EnumerateObject().Select(field => field.Name));
        Assert.Equal("healthy", health.GetProperty("status").GetString());
        Assert.True(health.GetProperty("uptime").GetInt64() >= 0);
        Assert.Equal(2, health.GetProperty("connections").GetInt32());
        Assert.Equal("json", health.GetProperty("protocol").GetString());
        Assert.Equal(
            """{"maxMessages":100,"windowMs":1000,"onExceeded":"close"}""",
            health.GetProperty("rateLimit").GetProperty("config").GetRawText());
    }

    [Fact]
    public async Task Health_counts_the_connections_that_the_rate_limiter_tracks()
    {
        var clients = await Relay.ConnectManyAsync(2);
        await clients[0].AssertNothingMoreSentToAsync(clients);
        await clients[1].AssertNothingMoreSentToAsync(clients);

        Assert.Equal(2, (await Relay.HealthAsync()).GetProperty("rateLimit").GetProperty("connections").GetInt32());
    }

    [Theory]
    [InlineData("/ready")]
    [InlineData("/ready/")]
    public async Task The_ready_endpoint_reports_readiness(string path)
    {
        using var answer = await Relay.AskAsync(path);

        Assert.Equal((HttpStatusCode.OK, "application/json"), (answer.StatusCode, answer.Content.Headers.ContentType?.ToString()));
        Assert.Equal("""{"ready":true}""", await answer.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData("/")]
    [InlineData("/health?verbose")]
    [InlineData("/Health")]
    [InlineData("/health//")]
    [InlineData("/ready?")]
    public async Task Anything_else_is_told_to_speak_WebSocket(string path)
    {
        using var answer = await Relay.AskAsync(path);

        Assert.Equal((HttpStatusCode.UpgradeRequired, "text/plain"), (answer.StatusCode, answer.Content.Headers.ContentType?.ToString()));
        Assert.Equal(["websocket"], answer.Headers.GetValues("Upgrade"));
        Assert.Equal("WebSocket connection required. Use ws:// protocol.", await answer.Content.ReadAsStringAsync());
    }

    private protected override Task<RelayUnderTest> StartAsync() => RelayUnderTest.StartClosedAsync();
}
