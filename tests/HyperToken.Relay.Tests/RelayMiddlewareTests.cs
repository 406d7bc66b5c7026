using HyperToken.Configuration;
using HyperToken.Relay.Tests.Overlay;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace HyperToken.Relay.Tests;

public sealed class RelayMiddlewareTests
{
    [Fact]
    public async Task Every_client_request_should_fail_with_the_name_of_an_invalid_setting()
    {
        await using var peer = await NetworkPeer.StartAsync("hypertoken.relay.relay-queue = plenty");
        var builder = WebApplication.CreateSlimBuilder();
        builder.Services.AddSingleton(peer.Peer.Extension.System);
        await using var application = builder.Build();
        var pipeline = application.UseHyperTokenRelay().Build();

        for (var request = 0; request < 2; request++)
        {
            var context = new DefaultHttpContext { Request = { Path = "/relay" } };
            var error = await Assert.ThrowsAsync<HyperTokenConfigurationException>(() => pipeline(context));
            Assert.Contains("relay-queue", error.Message);
        }
    }
}
