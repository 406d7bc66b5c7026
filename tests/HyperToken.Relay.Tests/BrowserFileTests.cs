using System.IO.Compression;
using System.Net;
using System.Net.Http.Headers;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Tests.Clients;
using HyperToken.Relay.Tests.Overlay;
using HyperToken.Relay.Tests.Protocol;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;

namespace HyperToken.Relay.Tests;

/// <summary>The files that a relay serves to web pages over plain HTTP.</summary>
public sealed class BrowserFileTests : IAsyncLifetime
{
    private readonly HttpClient _browser = new();
    private TestRelay _relay = null!;

    public async Task InitializeAsync() =>
        _relay = await TestRelay.StartAsync(new ClientSettings { ClientToken = "a-token-that-pages-do-not-have" });

    public async Task DisposeAsync()
    {
        _browser.Dispose();
        await _relay.DisposeAsync();
    }

    [Theory]
    [InlineData("/hypertoken.js", "text/javascript", "class HyperToken")]
    [InlineData("/hypertoken.d.ts", "application/typescript", "class HyperToken")]
    [InlineData("/hypertoken-signed.js", "text/javascript", "class HyperToken")]
    [InlineData("/hypertoken-signed.d.ts", "application/typescript", "class HyperToken")]
    [InlineData("/hypertoken-forwarding.js", "text/javascript", "class ForwardingSocket")]
    [InlineData("/hypertoken-forwarding.d.ts", "application/typescript", "const ForwardingSocket")]
    [InlineData("/hypertoken-channels.js", "text/javascript", "function joinChannel")]
    [InlineData("/hypertoken-channels.d.ts", "application/typescript", "function joinChannel")]
    [InlineData("/demo", "text/html", "<!doctype html>")]
    public async Task Pages_of_any_site_should_get_the_client_without_a_token(string path, string type, string part)
    {
        using var answer = await AskAsync(path);

        Assert.Equal((HttpStatusCode.OK, type), (answer.StatusCode, answer.Content.Headers.ContentType?.MediaType));
        Assert.Equal(["*"], answer.Headers.GetValues("Access-Control-Allow-Origin"));
        Assert.Contains(part, await answer.Content.ReadAsStringAsync(), StringComparison.OrdinalIgnoreCase);
    }

    [Theory]
    [InlineData("gzip, deflate, br, zstd", "br")]
    [InlineData("gzip, deflate", "gzip")]
    [InlineData("br;q=0, gzip;q=0", null)]
    [InlineData("deflate", null)]
    public async Task A_file_should_be_compressed_for_browsers_that_take_it(string accepted, string? encoding)
    {
        using var whole = await AskAsync("/hypertoken.js");
        using var answer = await AskAsync("/hypertoken.js", headers => headers.TryAddWithoutValidation("Accept-Encoding", accepted));

        Assert.Equal(encoding, answer.Content.Headers.ContentEncoding.SingleOrDefault());
        var content = await answer.Content.ReadAsStreamAsync();
        using var text = new StreamReader(encoding switch
        {
            "br" => new BrotliStream(content, CompressionMode.Decompress),
            "gzip" => new GZipStream(content, CompressionMode.Decompress),
            _ => content,
        });
        Assert.Equal(await whole.Content.ReadAsStringAsync(), await text.ReadToEndAsync());
    }

    [Fact]
    public async Task A_file_that_the_browser_has_should_not_be_sent_again()
    {
        using var first = await AskAsync("/hypertoken.js");
        using var again = await AskAsync("/hypertoken.js", headers => headers.IfNoneMatch.Add(first.Headers.ETag!));
        using var changed = await AskAsync("/hypertoken.js", headers => headers.IfNoneMatch.Add(new EntityTagHeaderValue("\"older\"")));

        Assert.Equal((HttpStatusCode.NotModified, HttpStatusCode.OK), (again.StatusCode, changed.StatusCode));
        Assert.Empty(await again.Content.ReadAsByteArrayAsync());
    }

    [Theory]
    [InlineData("/hypertoken.js", "POST")]
    [InlineData("/hypertoken.js/", "GET")]
    [InlineData("/demo.html", "GET")]
    public async Task Anything_else_should_be_told_to_speak_WebSocket(string path, string method)
    {
        using var answer = await _browser.SendAsync(new HttpRequestMessage(new HttpMethod(method), $"http://{_relay.Endpoint}{path}"));

        Assert.Equal(HttpStatusCode.UpgradeRequired, answer.StatusCode);
    }

    [Fact]
    public async Task Clients_should_still_connect_at_the_path_of_a_file()
    {
        await using var relay = await TestRelay.StartAsync(new ClientSettings());
        using var client = await ProtocolClient.ConnectAsync(new Uri($"ws://{relay.Endpoint}/hypertoken.js"));

        Assert.Equal("welcome", client.Welcome.GetProperty("type").GetString());
    }

    [Fact]
    public async Task An_application_should_serve_the_client_below_the_path_of_its_relay()
    {
        await using var peer = await NetworkPeer.StartAsync();
        await using var relay = await ClientRelay.StartAsync(peer.Peer);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        await using var application = builder.Build();
        application.MapHyperTokenRelay("/chat", relay);
        application.MapHyperTokenRelay("/rooms/{room}", relay);
        application.MapGet("/chat/{page:alpha}", (string page) => $"the application's {page}");
        application.UseHyperTokenRelay("/relay");
        await application.StartAsync();
        var url = application.Urls.First();

        Assert.Contains("class HyperToken", await _browser.GetStringAsync($"{url}/relay/hypertoken.js"), StringComparison.Ordinal);
        Assert.Contains("class HyperToken", await _browser.GetStringAsync($"{url}/chat/hypertoken.js"), StringComparison.Ordinal);
        Assert.Equal("the application's demo", await _browser.GetStringAsync($"{url}/chat/demo"));
    }

    private Task<HttpResponseMessage> AskAsync(string path, Action<HttpRequestHeaders>? configure = null)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, $"http://{_relay.Endpoint}{path}");
        configure?.Invoke(request.Headers);
        return _browser.SendAsync(request);
    }
}
