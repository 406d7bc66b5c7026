using System.Net.WebSockets;
using HyperToken.Relay.Clients;

namespace HyperToken.Relay.Tests.Protocol;

public sealed class RateLimitTests : ProtocolTests
{
    [Fact]
    public async Task A_hundred_messages_at_once_are_taken()
    {
        var clients = await Relay.ConnectManyAsync(2);

        for (var i = 0; i < 100; i++)
            await clients[0].SendAsync("{}");

        for (var i = 0; i < 100; i++)
            await clients[1].NextAsync();

        await clients[1].AssertNothingMoreSentToAsync(clients);
    }

    [Theory]
    [InlineData("{}", 100)]
    [InlineData("what cannot be read counts as well", 0)]
    public async Task Exceeding_the_rate_limit_closes_the_connection(string message, int passedOn)
    {
        var clients = await Relay.ConnectManyAsync(2);

        for (var i = 0; i < 101; i++)
            await clients[0].SendAsync(message);

        await clients[0].ReadToEndAsync();
        Assert.Equal((WebSocketCloseStatus.PolicyViolation, "Rate limit exceeded"), (clients[0].CloseStatus, clients[0].CloseReason));
        for (var i = 0; i < passedOn; i++)
            Assert.Equal($$"""{"fromPeerId":"{{clients[0].Id}}"}""", await clients[1].NextAsync());

        await clients[0].LeaveAsync();
        Assert.Equal($$"""{"type":"peer:left","peerId":"{{clients[0].Id}}"}""", await clients[1].NextAsync());
    }

    /// <summary>The limit is the default. On a busy machine, a burst may still take longer than a second.</summary>
    private protected override Task<RelayUnderTest> StartAsync() =>
        RelayUnderTest.StartAsync(new ClientSettings { MessageLimit = new MessageLimit { Window = TimeSpan.FromHours(1) } });
}
