using System.Net;
using Akka.Actor;
using HyperToken.Listeners.Admin;
using HyperToken.Relay.Admin;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace HyperToken.Relay.Tests.Admin;

/// <summary>Where and for how long an endpoint without a configured token offers its own.</summary>
public sealed class TokenOfferTests
{
    [Fact]
    public async Task An_endpoint_in_a_web_application_should_offer_it_at_the_port_of_that_application_until_it_stops()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        await using var application = builder.Build();
        using var admin = new AdminEndpoint(AdminSettings.Parse("127.0.0.1:0"), [new Change()]);
        application.MapHyperTokenAdmin(admin);
        await application.StartAsync();
        var address = new Uri(application.Urls.Single());
        using var stranger = new AdminClient(address);
        using var owner = await AdminClient.WithLocalTokenAsync(address);

        Assert.Equal(HttpStatusCode.Unauthorized, (await stranger.SendAsync("/admin/change", HttpMethod.Post)).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await owner.SendAsync("/admin/change", HttpMethod.Post)).StatusCode);

        await application.StopAsync();
        Assert.Null(await LocalToken.FindAsync(address, CancellationToken.None));
    }

    [Fact]
    public async Task It_should_be_only_for_the_address_that_the_endpoint_has()
    {
        await using var server = await AdminServer.StartAsync(AdminSettings.Parse("127.0.0.1:0"), [new Change()]);
        var port = server.Address.Port;

        var found = await LocalToken.FindAsync(new Uri($"http://localhost:{port}"), CancellationToken.None);

        Assert.Equal(IPAddress.Loopback, found?.Address);
        Assert.Null(await LocalToken.FindAsync(new Uri($"http://[::1]:{port}"), CancellationToken.None));
        Assert.Null(await LocalToken.FindAsync(new Uri($"http://peer.example:{port}"), CancellationToken.None));
    }

    [Fact]
    public async Task An_endpoint_with_a_configured_token_should_offer_none()
    {
        await using var server = await AdminServer.StartAsync(AdminSettings.Parse("127.0.0.1:0", "correct-horse-battery"), [new Change()]);

        Assert.Null(await LocalToken.FindAsync(server.Address, CancellationToken.None));
    }

    [LinuxFact]
    public async Task An_endpoint_whose_socket_is_taken_should_start_and_warn_and_not_accept_the_token_that_is_offered_there()
    {
        var listen = new IPEndPoint(IPAddress.Loopback, Ports.Free());
        using var taken = new TokenOffer(listen, new string('a', TokenOffer.TokenLength), warn: Assert.Fail);
        using var system = ActorSystem.Create("admin", RecordedLog.Config);
        var log = RecordedLog.Start(system);

        await using var server = await AdminServer.StartAsync(
            new AdminSettings { Listen = listen }, await system.HyperToken().StartPeerAsync(), new Change());

        using var client = await AdminClient.WithLocalTokenAsync(server.Address);
        Assert.Equal(HttpStatusCode.Unauthorized, (await client.SendAsync("/admin/change", HttpMethod.Post)).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await client.SendAsync("/metrics")).StatusCode);
        await log.WaitForTextAsync("Configure a token with --admin-token-file FILE");
    }

    private sealed class Change : IAdminCommand
    {
        public string Name => "change";

        public string Does => "stands for any change";

        public Task<object> RunAsync(IQueryCollection parameters, CancellationToken stop) =>
            Task.FromResult<object>(new { IsDone = true });
    }
}
