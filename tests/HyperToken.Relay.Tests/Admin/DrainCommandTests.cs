using System.Net;
using Akka.Actor;
using HyperToken.Inspection;
using HyperToken.Overlay.Identity;
using HyperToken.Relay.Admin;

namespace HyperToken.Relay.Tests.Admin;

/// <summary>Drains a peer that keeps a claim, over real HTTP.</summary>
public sealed class DrainCommandTests : IAsyncLifetime
{
    private readonly ActorSystem _system = ActorSystem.Create("drain", LongTimeouts.Queries);
    private HyperTokenPeer _peer = null!;
    private AdminServer _server = null!;
    private AdminClient _client = null!;

    public async Task InitializeAsync()
    {
        _peer = await _system.HyperToken().StartPeerAsync();
        await _peer.JoinAsync();
        using var author = KeyPair.Generate();
        await _peer.ClaimAsync("coin", "spent"u8.ToArray(), DateTimeOffset.UtcNow.AddHours(1), author);
        _server = await AdminServer.StartAsync(AdminSettings.Parse("127.0.0.1:0"), _peer);
        _client = await AdminClient.WithLocalTokenAsync(_server.Address);
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _server.DisposeAsync();
        await _system.Terminate();
    }

    [Fact]
    public async Task A_drain_should_fail_while_the_peer_is_alone_and_succeed_when_another_joins()
    {
        await PostAsync("/admin/drain");
        var failed = await _client.AnswerAsync("/admin/lifecycle");
        Assert.Equal("no other node stays that could take 1 claim", failed.GetProperty("failure").GetString());

        var next = await _system.HyperToken().StartPeerAsync();
        await next.JoinAsync(_peer.Contact);
        await Poll.UntilAsync(async () => await StageAsync() == "drained", "the peer is drained");
        await _peer.KillAsync();

        Assert.Single((await next.FindClaimAsync("coin")).Claims);
    }

    [Fact]
    public async Task An_endpoint_without_the_query_for_subscriptions_should_stay_read_only()
    {
        await using var readOnly = await AdminServer.StartAsync(
            AdminSettings.Parse("127.0.0.1:0"), [.. PeerQueries.Of(_peer).Where(query => query.Name != "subscriptions")]);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        using var response = await http.PostAsync($"{readOnly.Address}admin/drain", content: null);

        Assert.Equal(HttpStatusCode.MethodNotAllowed, response.StatusCode);
    }

    [Fact]
    public async Task A_drain_should_be_undone()
    {
        await PostAsync("/admin/drain");
        Assert.Equal("draining", await StageAsync());

        await PostAsync("/admin/drain?undo=true");

        Assert.Equal("ready", await StageAsync());
    }

    [Theory]
    [InlineData("GET", "/admin/drain", HttpStatusCode.MethodNotAllowed)]
    [InlineData("POST", "/admin/drain?undo=yes", HttpStatusCode.BadRequest)]
    public async Task A_wrong_request_should_drain_nothing(string method, string path, HttpStatusCode status)
    {
        using var response = await _client.SendAsync(path, new HttpMethod(method));

        Assert.Equal(status, response.StatusCode);
        Assert.Equal("ready", await StageAsync());
    }

    private async Task PostAsync(string path)
    {
        using var response = await _client.SendAsync(path, HttpMethod.Post);
        response.EnsureSuccessStatusCode();
    }

    private async Task<string?> StageAsync() => (await _client.AnswerAsync("/admin/lifecycle")).GetProperty("stage").GetString();
}
