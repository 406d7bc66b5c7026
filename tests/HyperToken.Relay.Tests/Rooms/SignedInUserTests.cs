using System.Net;
using System.Net.WebSockets;
using System.Security.Claims;
using System.Text.Json;
using HyperToken.Overlay.Broadcast;
using HyperToken.Relay.Rooms;
using HyperToken.Relay.Tests.Overlay;
using HyperToken.Relay.Tests.Protocol;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace HyperToken.Relay.Tests.Rooms;

/// <summary>An application signs its users in with cookies, and decides what they may do in its rooms.</summary>
public sealed class SignedInUserTests : IAsyncLifetime
{
    private NetworkPeer _peer = null!;
    private WebApplication _application = null!;

    private Uri Site => new(_application.Urls.First());

    public Task InitializeAsync() => StartAsync(config: "");

    private async Task StartAsync(string config)
    {
        _peer = await NetworkPeer.StartAsync(config);
        await _peer.Peer.JoinAsync();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton(_peer.Peer.Extension.System).AddAuthentication().AddCookie();
        builder.Services.AddDataProtection().UseEphemeralDataProtectionProvider();
        _application = builder.Build();
        _application.UseAuthentication();
        _application.UseHyperTokenRelay("/relay", request => ValueTask.FromResult(
            request.Http.Request.Cookies.ContainsKey("backstage") ? RoomAccess.Full
            : request.User.FindAll("edits").Any(room => request.Is(room.Value)) ? RoomAccess.Full
            : request.User.FindAll("reads").Any(room => request.Is(room.Value)) ? RoomAccess.Read
            : RoomAccess.None), RefuseShouts);
        _application.MapGet("/sign-in/{user}/{right}/{room}", (HttpContext http, string user, string right, string room) =>
            http.SignInAsync(new ClaimsPrincipal(new ClaimsIdentity([new(ClaimTypes.NameIdentifier, user), new(right, room)], "test"))));
        await _application.StartAsync();
    }

    public async Task DisposeAsync()
    {
        await _application.DisposeAsync();
        await _peer.DisposeAsync();
    }

    [Fact]
    public async Task Members_see_the_user_of_the_cookie_whatever_its_page_says()
    {
        using var ann = await AskToEnterAsync(await SignInAsync("ann/edits/plan"));
        await NextWithAsync(ann, "room:joined");
        using var ben = await AskToEnterAsync(await SignInAsync("ben/reads/plan"));

        var listed = (await NextWithAsync(ben, "room:joined")).GetProperty("members")[0];
        var joined = (await NextWithAsync(ann, ben.Id)).GetProperty("items")[0];
        await ann.SendAsync("""{"type":"hello","user":"admin"}""");
        var heard = (await NextWithAsync(ben, "hello")).GetProperty("items")[0];
        await ann.SendAsync("""{"type":"room:write","user":"admin","entries":[["title",1,"7"]]}""");
        var written = (await NextWithAsync(ben, "title")).GetProperty("items")[0];

        Assert.Equal(["ann", "ben", "ann", "ann"], new[] { listed, joined, heard, written }.Select(each => $"{each.GetProperty("user")}"));
    }

    [Fact]
    public async Task A_reader_can_neither_broadcast_nor_write()
    {
        using var ben = await AskToEnterAsync(await SignInAsync("ben/reads/plan"));
        await NextWithAsync(ben, "room:joined");
        using var ann = await AskToEnterAsync(await SignInAsync("ann/edits/plan"));
        await NextWithAsync(ann, "room:joined");

        await ben.SendAsync("""{"type":"boo"}""");
        await ben.SendAsync("""{"type":"room:write","entries":[["title",1,"7"]]}""");
        await ben.SendAsync($$"""{"type":"p2p","targetPeerId":"{{ann.Id}}","payload":"the end"}""");

        await NextWithAsync(ben, "may not broadcast");
        await NextWithAsync(ben, "may not write");
        Assert.Contains("the end", await ann.NextAsync());
    }

    [Fact]
    public async Task The_validator_sees_the_user_of_the_cookie()
    {
        using var ann = await AskToEnterAsync(await SignInAsync("ann/edits/plan"));

        await ann.SendAsync("""{"type":"shout","user":"admin"}""");

        Assert.Equal("Quiet, ann.", (await NextWithAsync(ann, "error")).GetProperty("message").GetString());
    }

    [Fact]
    public async Task Strangers_and_users_of_other_rooms_stay_outside()
    {
        var damaged = await SignInAsync("ann/edits/plan");
        damaged.GetAllCookies().Single().Value += "AAAA";

        foreach (var cookies in (CookieContainer[])[new(), damaged, await SignInAsync("eve/edits/other")])
        {
            using var page = await AskToEnterAsync(cookies);
            Assert.Contains("may not enter", await page.NextAsync());
        }
    }

    [Theory]
    [InlineData("https://app.example", "https")]
    [InlineData("http://app.example", "http")]
    public async Task A_cookie_counts_from_the_application_s_own_origin_behind_a_proxy(string origin, string scheme)
    {
        using var ann = await AskThroughProxyAsync(await SignInAsync("ann/edits/plan"), origin, scheme);

        Assert.Contains("room:joined", await ann.NextAsync());
    }

    [Theory]
    [InlineData("https://blog.app.example", "")]
    [InlineData("https://blog.app.example", "&token=anything")]
    [InlineData("https://app.example:8443", "")]
    [InlineData("http://app.example", "")]
    [InlineData("null", "")]
    public async Task A_page_of_another_origin_cannot_use_the_cookie(string origin, string query)
    {
        var cookies = await SignInAsync("ann/edits/plan");

        var refusal = await Assert.ThrowsAsync<WebSocketException>(() => AskThroughProxyAsync(cookies, origin, query: query));

        Assert.Contains("'403'", refusal.Message);
    }

    [Fact]
    public async Task An_access_check_that_reads_cookies_itself_gets_none_from_another_origin()
    {
        var cookies = new CookieContainer();
        cookies.Add(Site, new Cookie("backstage", "pass"));

        using var own = await AskThroughProxyAsync(cookies, "https://app.example");
        using var other = await AskThroughProxyAsync(cookies, "https://blog.app.example");

        Assert.Contains("room:joined", await own.NextAsync());
        Assert.Contains("may not enter", await other.NextAsync());
    }

    [Theory]
    [InlineData("https://blog.app.example", true)]
    [InlineData("*", false)]
    public async Task A_cookie_counts_from_an_origin_that_is_listed_by_name(string listed, bool counts)
    {
        await DisposeAsync();
        await StartAsync($"hypertoken.relay.allowed-origins = \"{listed}\"");
        var cookies = await SignInAsync("ann/edits/plan");

        var refusal = await Record.ExceptionAsync(async () =>
        {
            using var ann = await AskThroughProxyAsync(cookies, "https://blog.app.example");
            Assert.Contains("room:joined", await ann.NextAsync());
        });

        Assert.Equal(counts ? null : typeof(WebSocketException), refusal?.GetType());
    }

    private static ValueTask<MessageVerdict> RefuseShouts(ValidationRequest request, CancellationToken token) => ValueTask.FromResult(
        request.Type == "shout"
            ? MessageVerdict.Reject($"Quiet, {request.User.FindFirstValue(ClaimTypes.NameIdentifier)}.")
            : MessageVerdict.Accept);

    private static async Task<JsonElement> NextWithAsync(ProtocolClient page, string text)
    {
        while (true)
        {
            if (await page.NextAsync() is var message && message.Contains(text, StringComparison.Ordinal))
                return JsonElement.Parse(message);
        }
    }

    private async Task<CookieContainer> SignInAsync(string path)
    {
        var cookies = new CookieContainer();
        using var browser = new HttpClient(new SocketsHttpHandler { CookieContainer = cookies, UseProxy = false });
        await browser.GetStringAsync(new Uri(Site, $"/sign-in/{path}"));
        return cookies;
    }

    private Task<ProtocolClient> AskThroughProxyAsync(CookieContainer cookies, string origin, string scheme = "https", string query = "") =>
        AskToEnterAsync(cookies, query, ("Origin", origin), ("X-Forwarded-Host", "app.example"), ("X-Forwarded-Proto", scheme));

    private async Task<ProtocolClient> AskToEnterAsync(
        CookieContainer cookies, string query = "", params (string Name, string Value)[] headers)
    {
        var address = new Uri($"ws://{Site.Authority}/relay?hypertoken-client=2&hypertoken-start=room{query}");
        var page = await ProtocolClient.ConnectAsync(address, options =>
        {
            options.Cookies = cookies;
            foreach (var (name, value) in headers)
                options.SetRequestHeader(name, value);
        });
        await page.AskToEnterAsync("plan");
        return page;
    }
}
