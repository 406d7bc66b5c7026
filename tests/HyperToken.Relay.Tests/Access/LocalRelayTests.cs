using System.Net.WebSockets;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Tests.Clients;
using HyperToken.Relay.Tests.Protocol;

namespace HyperToken.Relay.Tests.Access;

/// <summary>A relay on a developer's machine is within the reach of every page that the developer's browser shows.</summary>
public sealed class LocalRelayTests
{
    private const string Site = "https://site.example";

    [Theory]
    [InlineData("localhost:3000", "http://localhost:5173")]
    [InlineData("127.0.0.1:3000", "https://shop.localhost")]
    [InlineData("[::1]:3000", "http://[::1]:8080")]
    [InlineData("127.0.0.1:3000", "null")]
    [InlineData("127.0.0.1:3000", "file://")]
    [InlineData("127.0.0.1:3000", "chrome-extension://abcdef")]
    [InlineData("relay.example", Site, "X-Forwarded-For", "192.0.2.1")]
    [InlineData("localhost:3000", Site, "X-Forwarded-Host", "relay.example")]
    public async Task Local_pages_files_and_the_pages_behind_a_proxy_connect(string host, string origin, params string[] header)
    {
        await using var relay = await TestRelay.StartAsync();

        using var page = await ConnectAsync(relay, host, origin, header);

        Assert.NotEmpty(page.Id);
    }

    /// <summary>A site can make its own name lead to 127.0.0.1, before or after it has delivered its page.</summary>
    [Theory]
    [InlineData("localhost:3000", Site)]
    [InlineData("127.0.0.1:3000", Site)]
    [InlineData("[::1]:3000", Site)]
    [InlineData("localhost:3000", "http://localhost.site.example")]
    [InlineData("localhost:3000", Site, "X-Forwarded-For", "127.0.0.1")]
    [InlineData("site.example:3000", "http://site.example:3000")]
    [InlineData("loopback.example:3000", Site)]
    public async Task Pages_of_internet_sites_are_refused(string host, string origin, params string[] header)
    {
        await using var relay = await TestRelay.StartAsync();

        var refusal = await Assert.ThrowsAsync<WebSocketException>(() => ConnectAsync(relay, host, origin, header));

        Assert.Contains("'403'", refusal.Message);
        Assert.Equal(1, relay.Counters.RefusedCount(RefusalReason.Origin));
    }

    [Fact]
    public async Task A_refused_page_can_read_the_line_that_admits_it()
    {
        const string Line = $"hypertoken.relay.allowed-origins = [\"{Site}\"]";
        await using var refusing = await TestRelay.StartAsync();
        await using var listing = await TestRelay.StartAsync(config: Line);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { DefaultRequestHeaders = { { "Origin", Site } } };

        using var response = await http.GetAsync($"http://{refusing.Endpoint}/?hypertoken-client=2");
        using var page = await ConnectAsync(listing, "localhost:3000", Site, header: []);

        Assert.Contains(Line, await response.Content.ReadAsStringAsync());
        Assert.Equal(["*"], response.Headers.GetValues("Access-Control-Allow-Origin"));
    }

    private static Task<ProtocolClient> ConnectAsync(TestRelay relay, string host, string origin, string[] header) =>
        ProtocolClient.ConnectAsync(new Uri($"ws://{relay.Endpoint}"), options =>
        {
            options.SetRequestHeader("Host", host);
            options.SetRequestHeader("Origin", origin);
            if (header is [var name, var value])
                options.SetRequestHeader(name, value);
        });
}
