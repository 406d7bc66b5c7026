using System.Net.WebSockets;
using System.Text;
using HyperToken.Relay.Clients;

namespace HyperToken.Relay.Tests.Clients;

/// <summary>Clients that exceed a limit of the relay.</summary>
public sealed class ClientLimitTests
{
    [Fact]
    public async Task A_client_that_sends_too_often_should_be_closed_with_1008_after_what_it_may_send()
    {
        await using var relay = await TestRelay.StartAsync(
            new ClientSettings { MessageLimit = new MessageLimit { Window = TimeSpan.FromHours(1) } });
        using var eager = await relay.ConnectAsync();
        using var other = await relay.ConnectAsync();
        using var frozen = new FrozenClock(relay.Relay);
        for (var i = 0; i < 101; i++)
            await eager.SendAsync($"{{\"type\":\"n{i}\"}}");

        Assert.Equal((1008, "Rate limit exceeded"), await eager.ReadCloseAsync());
        frozen.Dispose();
        await other.ReadUntilAsync("\"n99\"");
        Assert.Equal($"{{\"type\":\"peer:left\",\"peerId\":\"{eager.Id}\"}}", await other.ReadTextAsync());
        await Poll.UntilAsync(() => relay.Counters.ClosedCount(CloseReason.RateLimit) == 1, "the reason is counted");
    }

    [Fact]
    public async Task A_dropping_rate_limit_should_drop_the_excess_and_keep_the_client()
    {
        var limit = new MessageLimit { MaxMessages = 3, Window = TimeSpan.FromMinutes(10), IsDropping = true };
        await using var relay = await TestRelay.StartAsync(new ClientSettings { MessageLimit = limit });
        using var eager = await relay.ConnectAsync();
        using var other = await relay.ConnectAsync();
        for (var i = 0; i < 10; i++)
            await eager.SendAsync($"{{\"type\":\"n{i}\"}}");

        await Poll.UntilAsync(() => relay.Counters.RateLimited == 7, "seven are dropped");
        await other.SendAsync("{\"type\":\"still there?\"}");
        await eager.ReadUntilAsync("still there?");
        Assert.Equal(2, relay.Relay.Clients);
        await other.ReadUntilAsync("\"n2\"");
    }

    [Fact]
    public async Task Without_a_limit_everything_should_go_through()
    {
        await using var relay = await TestRelay.StartAsync(new ClientSettings { MessageLimit = null });
        using var eager = await relay.ConnectAsync();
        using var other = await relay.ConnectAsync();
        for (var i = 0; i < 1000; i++)
            await eager.SendAsync($"{{\"type\":\"n{i}\"}}");

        for (var i = 0; i < 1000; i++)
            Assert.Contains($"\"n{i}\"", await other.ReadUntilAsync("\"n"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public async Task A_message_that_is_too_long_should_close_its_client_with_1009(int frames)
    {
        await using var relay = await TestRelay.StartAsync(new ClientSettings { MaxMessageBytes = 10_000 });
        using var client = await relay.ConnectAsync();
        await client.SendAsync($"{{\"type\":\"{new string('x', 9_989)}\"}}");
        await client.SendAsync(Opcode.Ping, [1]);
        Assert.Equal(Opcode.Pong, (await client.ReadAsync()).Opcode);

        using var frozen = new FrozenClock(relay.Relay);
        var part = Encoding.UTF8.GetBytes(new string('x', (10_001 / frames) + 1));
        for (var i = 0; i < frames; i++)
            await client.SendAsync(i == 0 ? Opcode.Text : default, part, isLast: i == frames - 1);

        Assert.Equal((1009, "Message too long"), await client.ReadCloseAsync());
    }

    [Fact]
    public async Task A_full_relay_should_reject_clients_until_one_disconnects()
    {
        await using var relay = await TestRelay.StartAsync(new ClientSettings { MaxClients = 2 });
        var first = await relay.ConnectAsync();
        using var second = await relay.ConnectAsync();
        using var third = await relay.ConnectAsync();
        Assert.Equal("HTTP/1.1 503 Service Unavailable", third.Status);
        Assert.Equal(1, relay.Counters.RefusedCount(RefusalReason.Full));

        first.Dispose();
        await Poll.UntilAsync(() => relay.Relay.Clients == 1, "there is room again");
        using var fourth = await relay.ConnectAsync();
        Assert.NotEmpty(fourth.Id);
    }

    [Fact]
    public async Task A_client_from_an_address_with_too_many_clients_should_be_rejected()
    {
        await using var relay = await TestRelay.StartAsync(new ClientSettings { MaxClientsPerAddress = 1 });
        using var first = await relay.ConnectAsync();
        using var second = await relay.ConnectAsync();
        Assert.Equal("HTTP/1.1 429 Too Many Requests", second.Status);
        Assert.Equal(1, relay.Counters.RefusedCount(RefusalReason.Address));
    }

    [Theory]
    [InlineData("127.0.0.1", "192.0.2.1", "192.0.2.2", "101")]
    [InlineData("127.0.0.1", "192.0.2.1", "192.0.2.1", "429")]
    [InlineData("127.0.0.0/8", "192.0.2.1", "198.51.100.1, 192.0.2.1", "429")]
    [InlineData("127.0.0.1", "2001:db8::1", "2001:db8::2", "429")]
    [InlineData("127.0.0.1", "2001:db8::1", "2001:db8:0:1::1", "101")]
    [InlineData("198.51.100.1", "192.0.2.1", "192.0.2.2", "429")]
    public async Task Clients_behind_a_trusted_proxy_should_count_by_the_address_that_it_names(
        string trusted, string first, string second, string status)
    {
        await using var relay = await TestRelay.StartAsync(
            new ClientSettings { MaxClientsPerAddress = 1 }, config: $"hypertoken.listener.trusted-proxies = \"{trusted}\"");
        using var one = await relay.ConnectAsync($"X-Forwarded-For: {first}\r\n");
        using var other = await relay.ConnectAsync($"X-Forwarded-For: {second}\r\n");
        Assert.Contains(status, other.Status, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_relay_that_requires_a_token_should_admit_only_clients_that_present_it()
    {
        await using var relay = await TestRelay.StartAsync(new ClientSettings { ClientToken = "sixteen-letters-" });
        using var inHeader = await relay.ConnectAsync("Authorization: Bearer sixteen-letters-\r\n");
        Assert.NotEmpty(inHeader.Id);
        using (var inAddress = new ClientWebSocket())
            await inAddress.ConnectAsync(new Uri($"ws://{relay.Endpoint}/?token=sixteen-letters-"), default).WaitAsync(Poll.Timeout);

        using var none = await relay.ConnectAsync();
        using var wrong = await relay.ConnectAsync("Authorization: Bearer sixteen-letters+\r\n");
        Assert.Equal(("HTTP/1.1 401 Unauthorized", "HTTP/1.1 401 Unauthorized"), (none.Status, wrong.Status));
        Assert.Equal(2, relay.Counters.RefusedCount(RefusalReason.Token));
    }

    [Fact]
    public async Task Pages_of_other_origins_should_be_refused_where_origins_are_named()
    {
        await using var relay = await TestRelay.StartAsync(new ClientSettings { AllowedOrigins = ["https://app.example"] });
        using var welcome = await relay.ConnectAsync("Origin: https://app.example\r\n");
        using var stranger = await relay.ConnectAsync("Origin: https://evil.example\r\n");
        using var program = await relay.ConnectAsync();
        Assert.NotEmpty(welcome.Id);
        Assert.Equal("HTTP/1.1 403 Forbidden", stranger.Status);
        Assert.NotEmpty(program.Id);
        await Poll.UntilAsync(() => relay.Counters.RefusedCount(RefusalReason.Origin) == 1, "the reason is counted");
    }
}
