using System.Net;
using Akka.Actor;
using HyperToken.Inspection;
using HyperToken.Operations;
using HyperToken.Overlay.Identity;
using HyperToken.Relay.Admin;

namespace HyperToken.Relay.Tests.Admin;

/// <summary>Shows and deletes claims over real HTTP. The keeper has room for four keys, and one claim.</summary>
public sealed class AuthorCommandTests : IAsyncLifetime
{
    private readonly ActorSystem _system = ActorSystem.Create("claims", $"hypertoken.claims.max-keys = 4\n{LongTimeouts.Queries}");
    private readonly KeyPair _author = KeyPair.Generate();
    private HyperTokenPeer _peer = null!;
    private AdminServer _server = null!;

    public async Task InitializeAsync()
    {
        _peer = await _system.HyperToken().StartPeerAsync();
        await _peer.JoinAsync();
        await _peer.ClaimAsync("coin", "spent"u8.ToArray(), DateTimeOffset.UtcNow.AddHours(1), _author);
        _server = await AdminServer.StartAsync(AdminSettings.Parse("127.0.0.1:0"), _peer);
    }

    public async Task DisposeAsync()
    {
        await _server.DisposeAsync();
        await _system.Terminate();
        _author.Dispose();
    }

    [Fact]
    public async Task The_store_should_be_shown_and_measured_without_a_token()
    {
        using var client = new AdminClient(_server);

        var store = await client.AnswerAsync("/admin/claims");
        using var metrics = await client.SendAsync("/metrics");

        Assert.Equal((1, 0.25), (store.GetProperty("keys").GetInt32(), store.GetProperty("fill").GetDouble()));
        Assert.Equal($$"""[{"author":"{{_author.Id}}","claims":1}]""", store.GetProperty("largestAuthors").GetRawText());
        var text = await metrics.Content.ReadAsStringAsync();
        Assert.Matches($"hypertoken_claim_store_keys.*{_peer.Id.ShortId}.* 1\n", text);
        Assert.Matches($"hypertoken_claim_store_fill_ratio.*{_peer.Id.ShortId}.* 0.25\n", text);
    }

    [Fact]
    public async Task A_count_of_the_authors_that_outlasts_its_request_should_serve_a_later_one()
    {
        var query = new ClaimsQuery(_peer);
        ClaimStoreView? store = null;

        await Poll.UntilAsync(
            async () => (store = await query.ReadAsync(TimeSpan.Zero, CancellationToken.None)).LargestAuthors is not null, "it has ended");

        Assert.Equal([new AuthorView($"{_author.Id}", 1)], store!.LargestAuthors);
    }

    [Theory]
    [InlineData("delete-claims")]
    [InlineData("allow-claims")]
    public async Task A_change_should_need_a_post_with_the_token_and_a_full_id_at_an_endpoint_that_allows_changes(string command)
    {
        await using var readOnly = await AdminServer.StartAsync(
            AdminSettings.Parse("127.0.0.1:0"), [.. PeerQueries.Of(_peer).Where(query => query.Name != "subscriptions")]);
        using var operatorClient = await AdminClient.WithLocalTokenAsync(_server.Address);
        using var strangerClient = new AdminClient(_server);
        using var readOnlyClient = await AdminClient.WithLocalTokenAsync(readOnly.Address);

        Assert.Equal(HttpStatusCode.MethodNotAllowed, await RefusalAsync(operatorClient, HttpMethod.Get, $"{_author.Id}"));
        Assert.Equal(HttpStatusCode.Unauthorized, await RefusalAsync(strangerClient, HttpMethod.Post, $"{_author.Id}"));
        Assert.Equal(HttpStatusCode.MethodNotAllowed, await RefusalAsync(readOnlyClient, HttpMethod.Post, $"{_author.Id}"));
        Assert.Equal(HttpStatusCode.BadRequest, await RefusalAsync(operatorClient, HttpMethod.Post, _author.Id.ShortId));
        Assert.Single((await _peer.FindClaimAsync("coin")).Claims);

        async Task<HttpStatusCode> RefusalAsync(AdminClient client, HttpMethod method, string author) =>
            (await client.RefusalAsync($"/admin/{command}?author={author}", method)).Status;
    }
}
