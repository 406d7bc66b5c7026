using System.Net;
using Akka.Actor;
using HyperToken.Overlay.Identity;
using HyperToken.Relay.Admin;

namespace HyperToken.Relay.Tests.Admin;

/// <summary>An admin server of a peer in a small network, over real HTTP.</summary>
public sealed class AdminServerTests : IAsyncLifetime
{
    private readonly ActorSystem _system = ActorSystem.Create("admin", LongTimeouts.Queries);
    private HyperTokenPeer[] _peers = [];
    private AdminServer _server = null!;
    private AdminClient _client = null!;

    public async Task InitializeAsync()
    {
        var extension = HyperTokenExtension.For(_system);
        _peers = [await extension.StartPeerAsync(), await extension.StartPeerAsync(), await extension.StartPeerAsync()];
        await _peers[0].JoinAsync();
        await _peers[1].JoinAsync(_peers[0].Contact);
        await _peers[2].JoinAsync(_peers[0].Contact);
        _server = await AdminServer.StartAsync(AdminSettings.Parse("127.0.0.1:0"), _peers[0], TestQuery.Echo());
        _client = new AdminClient(_server);
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _server.DisposeAsync();
        await _system.Terminate();
    }

    [Fact]
    public async Task The_server_listens_at_the_loopback_address_that_it_reports()
    {
        Assert.Equal(("http", "127.0.0.1"), (_server.Address.Scheme, _server.Address.Host));
        Assert.NotEqual(0, _server.Address.Port);
        Assert.Equal(_peers[0].Id.ToString(), (await _client.AnswerAsync("/admin/peer")).GetProperty("id").GetString());
    }

    [Fact]
    public async Task The_questions_are_listed()
    {
        var queries = (await _client.AnswerAsync("/admin")).GetProperty("queries").EnumerateArray().ToArray();

        Assert.Equal(
            [
                "peer", "table", "links", "roles", "stats", "lookup", "network", "echo", "log", "topics", "subscriptions", "lifecycle",
                "bans", "claims", "channels", "trace",
            ],
            queries.Select(query => query.GetProperty("name").GetString()));
        Assert.Equal("ID", queries[5].GetProperty("argument").GetString());
        Assert.All(queries, query => Assert.NotEmpty(query.GetProperty("does").GetString()!));
    }

    [Theory]
    [InlineData("log")]
    [InlineData("subscriptions")]
    [InlineData("bans")]
    [InlineData("ban")]
    [InlineData("claims")]
    [InlineData("channels")]
    public async Task An_application_keeps_its_own_question_of_a_name_that_peers_got_later(string name)
    {
        await using var server = await AdminServer.StartAsync(AdminSettings.Parse("127.0.0.1:0"), _peers[1], TestQuery.Echo(name));
        using var client = new AdminClient(server);

        Assert.Equal("delete", (await client.AnswerAsync($"/admin/{name}/delete")).GetProperty("saidBefore").GetString());
    }

    [Fact]
    public async Task The_page_of_the_network_needs_nothing_but_the_endpoint()
    {
        using var http = new HttpClient();
        using var page = await http.GetAsync(_server.Address);
        var text = await page.Content.ReadAsStringAsync();

        Assert.Equal(
            (HttpStatusCode.OK, "/admin/view", "text/html"),
            (page.StatusCode, page.RequestMessage!.RequestUri!.AbsolutePath, page.Content.Headers.ContentType!.MediaType));
        Assert.Contains("ask('network')", text, StringComparison.Ordinal);
        Assert.DoesNotMatch("""(src|href)=""", text);
    }

    [Theory]
    [InlineData("peer", "contacts")]
    [InlineData("table", "entries")]
    [InlineData("links", "links")]
    [InlineData("roles", "role")]
    [InlineData("stats", "counters")]
    public async Task A_question_about_the_peer_is_answered(string query, string field)
    {
        var answer = await _client.AnswerAsync($"/admin/{query}");

        Assert.Equal(_peers[0].Id.ToString(), answer.GetProperty("id").GetString());
        Assert.True(answer.TryGetProperty(field, out _));
    }

    [Fact]
    public async Task A_peer_is_looked_for_by_its_id()
    {
        Assert.True((await _client.AnswerAsync($"/admin/lookup/{_peers[2].Id}")).GetProperty("found").GetBoolean());
        Assert.False((await _client.AnswerAsync($"/admin/lookup/{PeerId.Derive(1, 1)}")).GetProperty("found").GetBoolean());
    }

    [Theory]
    [InlineData("/admin/lookup", HttpStatusCode.BadRequest, "ID is ''")]
    [InlineData("/admin/lookup/abc", HttpStatusCode.BadRequest, "ID is 'abc'")]
    [InlineData("/admin/peer/abc", HttpStatusCode.BadRequest, "'peer' takes no argument")]
    [InlineData(
        "/admin/clients",
        HttpStatusCode.NotFound,
        "'clients' is not a query; available: peer, table, links, roles, stats, lookup ID, network, echo [TEXT]")]
    [InlineData("/admin/a/b/c", HttpStatusCode.NotFound, "/admin lists what can be asked")]
    [InlineData("/nothing", HttpStatusCode.NotFound, "/admin lists what can be asked")]
    public async Task An_invalid_query_is_rejected_with_a_reason(string path, HttpStatusCode status, string said)
    {
        var refusal = await _client.RefusalAsync(path);

        Assert.Equal(status, refusal.Status);
        Assert.Contains(said, refusal.Error);
    }

    [Fact]
    public async Task Nothing_can_be_changed()
    {
        foreach (var method in (HttpMethod[])[HttpMethod.Post, HttpMethod.Put, HttpMethod.Delete, HttpMethod.Options])
        {
            using var response = await _client.SendAsync("/admin/peer", method);
            Assert.Equal(HttpStatusCode.MethodNotAllowed, response.StatusCode);
            Assert.Equal(["GET"], response.Content.Headers.Allow);
        }
    }

    [Fact]
    public async Task A_question_of_another_source_is_answered_beside_those_of_the_peer() =>
        Assert.Equal(
            "grüße an alle", (await _client.AnswerAsync("/admin/echo/gr%C3%BC%C3%9Fe%20an%20alle")).GetProperty("saidBefore").GetString());

    [Fact]
    public async Task Metrics_are_those_of_the_moment()
    {
        await _peers[0].BroadcastAsync("note", new byte[1]);
        await _peers[0].BroadcastAsync("note", new byte[1]);

        using var response = await _client.SendAsync("/metrics");

        Assert.Equal("text/plain; version=0.0.4; charset=utf-8", response.Content.Headers.ContentType?.ToString());
        var lines = (await response.Content.ReadAsStringAsync()).Split('\n');
        Assert.Contains($"hypertoken_broadcast_published_total{{hypertoken_peer_id=\"{_peers[0].Id.ShortId}\"}} 2", lines);
        Assert.Contains($"hypertoken_table_contacts{{hypertoken_peer_id=\"{_peers[0].Id.ShortId}\"}} 2", lines);
        Assert.Contains("# TYPE dotnet_gc_collections_total counter", lines);
        Assert.Equal("", lines[^1]);
        Assert.All(lines[..^1], PrometheusSyntax.Check);
    }

    [Fact]
    public async Task A_peer_that_has_stopped_is_said_to_be_gone()
    {
        await _peers[0].KillAsync();

        var refusal = await _client.RefusalAsync("/admin/table");

        Assert.Equal(HttpStatusCode.ServiceUnavailable, refusal.Status);
        Assert.Contains("has stopped", refusal.Error);
    }

    [Fact]
    public async Task An_address_in_use_is_rejected_with_a_reason()
    {
        var refused = await Assert.ThrowsAsync<AdminSettingsException>(
            () => AdminServer.StartAsync(AdminSettings.Parse($"127.0.0.1:{_server.Address.Port}"), _peers[0]));

        Assert.Contains("cannot be listened on", refused.Message);
    }

    [Fact]
    public async Task Without_a_token_it_does_not_open_to_other_machines() =>
        await Assert.ThrowsAsync<AdminSettingsException>(
            () => AdminServer.StartAsync(new AdminSettings { Listen = new IPEndPoint(IPAddress.Any, 0) }, _peers[0]));

    [Fact]
    public async Task A_disposed_server_stops_responding()
    {
        var other = await AdminServer.StartAsync(AdminSettings.Parse("127.0.0.1:0"), _peers[0]);
        using var client = new AdminClient(other);
        await client.AnswerAsync("/admin/peer");

        await other.DisposeAsync();

        await Assert.ThrowsAsync<HttpRequestException>(() => client.AnswerAsync("/admin/peer"));
    }

    [Fact]
    public async Task Two_questions_cannot_have_one_name() =>
        await Assert.ThrowsAsync<ArgumentException>(
            () => AdminServer.StartAsync(AdminSettings.Parse("127.0.0.1:0"), _peers[0], TestQuery.Echo("peer")));
}
