using System.Net;
using HyperToken.Relay.Rooms;
using static HyperToken.Node.Tests.Access.HostedRelay;

namespace HyperToken.Node.Tests.Access;

/// <summary>Access ends with the token, or when the application says so.</summary>
public sealed class TokenLifetimeTests(Issuer issuer) : IClassFixture<Issuer>
{
    private const string Renewing = $"{Visitor.Page}&hypertoken-renews=1";

    [Theory]
    [InlineData(Host.Command)]
    [InlineData(Host.Middleware)]
    public async Task A_connection_ends_with_its_token(Host host)
    {
        await using var relay = await new HostedRelay(issuer).StartAsync(host, Check.Users, "");
        using var first = await Visitor.EnterAsync(relay, TokenOf("ben"), "PLAN");
        using var ann = await Visitor.EnterAsync(relay, TokenOf("ann"), "PLAN", Renewing);

        await RenewAsync(ann, TokenOf("ann", seconds: 4));
        await ann.Socket.ReadToEndAsync();

        Assert.Equal("The token has expired", ann.Socket.CloseReason);
        await first.CatchUpAsync();
    }

    [Fact]
    public async Task A_new_token_has_to_pass_the_checks_of_the_first_and_ends_the_connection_if_it_grants_less()
    {
        await using var relay = await new HostedRelay(issuer).StartAsync(Host.Route, Check.Users, "");
        using var ann = await Visitor.EnterAsync(relay, TokenOf("ann"), "PLAN", Renewing);
        (object Token, string Cause)[] refused =
        [
            (TokenOf("ben"), "for another user"),
            (issuer.Sign(new { sub = "ann", rooms = "*" }, Issuer.NewKey()), "does not accept"),
            (issuer.Sign(new { sub = "ann", rooms = "*", locked = true }), "does not accept"),
            (17, "missing"),
        ];
        foreach (var (token, cause) in refused)
        {
            await RenewAsync(ann, token);
            Assert.Contains(cause, await ann.ReadUntilAsync("refuses the new token"));
        }

        await RenewAsync(ann, TokenOf("ann"));
        await ann.CatchUpAsync();
        await RenewAsync(ann, issuer.Sign(new { sub = "ann", rooms = "*" }));
        Assert.Equal(0, await ann.Socket.ReadToEndAsync());
    }

    [Fact]
    public async Task A_relay_disconnects_the_clients_of_a_shared_token_that_a_reload_removes()
    {
        const string NewToken = "the-token-that-replaces-it";
        using var tokens = new TemporaryFile($"{SharedToken}\n{NewToken}");
        await using var relay = await new HostedRelay(issuer)
            .StartAsync(Host.Command, Check.None, "", "--client-token-file", tokens.Path);
        using Visitor old = await Visitor.EnterAsync(relay, SharedToken, "PLAN"), kept = await Visitor.EnterAsync(relay, NewToken, "PLAN");

        await File.WriteAllTextAsync(tokens.Path, NewToken);
        await relay.Node.AskAsync("reload");

        await old.Socket.ReadToEndAsync();
        Assert.Equal("The token has expired", old.Socket.CloseReason);
        await kept.CatchUpAsync();
    }

    [Fact]
    public async Task A_removed_user_is_disconnected_at_every_relay_and_stays_out_until_that_is_lifted()
    {
        await using var command = await new HostedRelay(issuer).StartAsync(Host.Command, Check.Users, Secret);
        await using var application = await new HostedRelay(issuer).StartAsync(Host.Route, Check.Users, Secret);
        await application.JoinAsync(command);
        using var here = await Visitor.EnterAsync(command, TokenOf("ann"), "PLAN");
        using var there = await Visitor.EnterAsync(application, TokenOf("ann"), "PLAN");
        using var ben = await Visitor.EnterAsync(application, TokenOf("ben"), "PLAN");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(command.Node.Admin) };
        http.DefaultRequestHeaders.Authorization = new("Bearer", await command.Node.AskAsync("admin-token"));

        Assert.Equal(HttpStatusCode.BadRequest, (await http.PostAsync("/admin/remove-user?user=ann", null)).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await http.PostAsync("/admin/remove-user?user=ann&seconds=3600", null)).StatusCode);

        await Task.WhenAll(here.Socket.ReadToEndAsync(), there.Socket.ReadToEndAsync());
        await ben.ReadUntilAsync($"\"left\":\"{there.Socket.Id}");
        var refusal = await Record.ExceptionAsync(() => Visitor.TryConnectAsync(application, TokenOf("ann")));
        Assert.All([here.Socket.CloseReason, there.Socket.CloseReason, refusal?.Message], text => Assert.Contains("been removed", text));

        await application.Peer.RemoveUserAsync("ann", TimeSpan.Zero);
        using var back = await Visitor.EnterAsync(application, TokenOf("ann"), "PLAN");
    }

    private static Task RenewAsync(Visitor visitor, object token) => visitor.SendAsync(new { type = "relay:token", token });

    private string TokenOf(string user, int seconds = 3600) =>
        issuer.Sign(new { sub = user, rooms = "*", write = "PLAN", exp = Issuer.InSeconds(seconds) });
}
