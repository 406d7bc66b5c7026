using System.Net.WebSockets;
using System.Security.Claims;
using HyperToken.Relay.Channels;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Rooms;
using HyperToken.Relay.Tests.Overlay;
using HyperToken.Relay.Tests.Protocol;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using static HyperToken.Relay.Tests.Channels.ChannelPages;

namespace HyperToken.Relay.Tests.Channels;

/// <summary>An application signs its users in, and checks only their access to channels.</summary>
public sealed class RemovedPlayerTests
{
    [Fact]
    public async Task A_removed_user_loses_its_connection()
    {
        await using var peer = await NetworkPeer.StartAsync("");
        await peer.Peer.JoinAsync();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton(peer.Peer.Extension.System);
        await using var application = builder.Build();
        application.Use((http, next) =>
        {
            http.User = new ClaimsPrincipal(new ClaimsIdentity([new(ClaimTypes.NameIdentifier, "ann")], "test"));
            return next(http);
        });
        application.UseHyperTokenRelay("/relay", new ClientSettings { AuthorizeChannel = _ => new(ChannelAccess.Full) });
        await application.StartAsync();
        var site = new Uri(application.Urls.First());
        using var page = await ProtocolClient.ConnectAsync(new Uri($"ws://{site.Authority}/relay?hypertoken-client=2"));
        Assert.Equal("True", (await page.JoinAsync(Table)).Field("mayPublish"));

        await peer.Peer.RemoveUserAsync("ann", TimeSpan.FromHours(1));

        await page.ReadToEndAsync();
        Assert.Equal(WebSocketCloseStatus.PolicyViolation, page.CloseStatus);
    }
}
