using System.Net;
using Akka.Actor;
using HyperToken.Inspection;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Relay.Admin;

namespace HyperToken.Relay.Tests.Admin;

/// <summary>Bans peers over real HTTP. The asked peer has one neighbour.</summary>
public sealed class BanCommandTests : IAsyncLifetime
{
    private static readonly string Asked = new('a', 64);
    private static readonly string Neighbour = new('b', 64);
    private static readonly string Stranger = new('c', 64);
    private static readonly string LookAlike = Neighbour[..8] + Stranger[8..];

    private readonly ActorSystem _system = ActorSystem.Create("ban", LongTimeouts.Queries);
    private HyperTokenPeer _peer = null!;
    private AdminServer _server = null!;
    private AdminClient _client = null!;

    public async Task InitializeAsync()
    {
        var neighbour = await StartPeerAsync(Neighbour);
        await neighbour.JoinAsync();
        _peer = await StartPeerAsync(Asked);
        await _peer.JoinAsync(neighbour.Contact);
        _server = await AdminServer.StartAsync(AdminSettings.Parse("127.0.0.1:0"), _peer);
        _client = await AdminClient.WithLocalTokenAsync(_server.Address);
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _server.DisposeAsync();
        await _system.Terminate();
    }

    [Theory]
    [InlineData("", 3600)]
    [InlineData("&seconds=31622400", 31_622_400)]
    public async Task A_full_id_should_be_banned_even_if_it_is_unknown(string parameter, int seconds)
    {
        Assert.Equal(Change(Stranger, seconds, wasBanned: false), await PostAsync($"peer={Stranger}{parameter}"));

        var ban = Assert.Single((await _client.AnswerAsync("/admin/bans")).GetProperty("bans").EnumerateArray());
        Assert.Equal(Stranger, ban.GetProperty("peer").GetString());
        Assert.InRange(ban.GetProperty("secondsLeft").GetInt32(), seconds - 600, seconds);
    }

    [Theory]
    [InlineData("bbbbbbbb")]
    [InlineData("BBBBBBBBB")]
    [InlineData("bbbbbbbbbbbbbbbb…")]
    public async Task A_short_id_should_name_a_neighbour(string id)
    {
        Assert.Equal(Change(Neighbour, 3600, wasBanned: false), await PostAsync($"peer={id}"));
        Assert.Equal([Neighbour], await BannedAsync());
    }

    [Fact]
    public async Task A_short_id_should_name_a_banned_stranger_until_the_ban_is_undone()
    {
        await PostAsync($"peer={Stranger}");

        Assert.Equal(Change(Stranger, 7200, wasBanned: true), await PostAsync("peer=cccccccc&seconds=7200"));
        Assert.Equal(Change(Stranger, 0, wasBanned: true), await PostAsync("peer=cccccccc&undo=true"));
        Assert.Empty(await BannedAsync());
        Assert.Equal(Change("cccccccc", 0, wasBanned: false), await PostAsync("peer=cccccccc&undo=true"));
    }

    [Fact]
    public async Task A_short_id_that_fits_two_peers_should_change_nothing()
    {
        var refusal = (HttpStatusCode.BadRequest, "2 peers have an id that begins with bbbbbbbb; give the full id.");
        await PostAsync($"peer={LookAlike}");

        Assert.Equal(refusal, await _client.RefusalAsync("/admin/ban?peer=bbbbbbbb", HttpMethod.Post));
        Assert.Equal([LookAlike], await BannedAsync());

        await PostAsync($"peer={Neighbour}");

        Assert.Equal(refusal, await _client.RefusalAsync("/admin/ban?peer=bbbbbbbb&undo=true", HttpMethod.Post));
        Assert.Equal(2, (await BannedAsync()).Length);
    }

    [Theory]
    [InlineData("", "peer is a peer's id")]
    [InlineData("peer=bbbbbbb", "peer is a peer's id")]
    [InlineData("peer=bbbbbbbx", "peer is a peer's id")]
    [InlineData("peer=bbbbbbbb&peer=cccccccc", "peer is a peer's id")]
    [InlineData("peer=cccccccc", "Peer aaaaaaaa knows no id that begins with cccccccc; give the full id.")]
    [InlineData("peer=aaaaaaaa", "aaaaaaaa is the asked peer itself")]
    [InlineData("peer=bbbbbbbb&seconds=0", "seconds is a whole number from 1 to 31622400")]
    [InlineData("peer=bbbbbbbb&seconds=31622401", "seconds is a whole number")]
    [InlineData("peer=bbbbbbbb&seconds=1h", "seconds is a whole number")]
    [InlineData("peer=bbbbbbbb&undo=yes", "undo is false, or true without seconds")]
    [InlineData("peer=bbbbbbbb&undo=true&seconds=60", "undo is false, or true without seconds")]
    public async Task A_wrong_request_should_be_explained_and_ban_nobody(string parameters, string expected)
    {
        var (status, error) = await _client.RefusalAsync($"/admin/ban?{parameters}", HttpMethod.Post);

        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.StartsWith(expected, error);
        Assert.Empty(await BannedAsync());
    }

    [Fact]
    public async Task A_ban_too_many_should_be_explained()
    {
        for (var i = 0ul; i < BanList.MaxBans; i++)
            await _peer.BanAsync(PeerId.Derive(1, i), TimeSpan.FromHours(1));

        var (status, error) = await _client.RefusalAsync($"/admin/ban?peer={Stranger}", HttpMethod.Post);

        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.StartsWith("A peer can ban at most 10000 others.", error);
    }

    [Fact]
    public async Task A_ban_should_need_a_post_with_the_token_at_an_endpoint_that_allows_changes()
    {
        await using var withToken = await AdminServer.StartAsync(AdminSettings.Parse("127.0.0.1:0", "correct-horse-battery"), _peer);
        await using var readOnly = await AdminServer.StartAsync(
            AdminSettings.Parse("127.0.0.1:0"), [.. PeerQueries.Of(_peer).Where(query => query.Name != "subscriptions")]);

        Assert.Equal(HttpStatusCode.MethodNotAllowed, await RefusalAsync(_server, HttpMethod.Get));
        Assert.Equal(HttpStatusCode.Unauthorized, await RefusalAsync(withToken, HttpMethod.Post));
        Assert.Equal(HttpStatusCode.MethodNotAllowed, await RefusalAsync(readOnly, HttpMethod.Post));
        Assert.Empty(await BannedAsync());

        static async Task<HttpStatusCode> RefusalAsync(AdminServer server, HttpMethod method)
        {
            using var client = new AdminClient(server);
            return (await client.RefusalAsync($"/admin/ban?peer={Neighbour}", method)).Status;
        }
    }

    private static string Change(string peer, int seconds, bool wasBanned) =>
        $$"""{"id":"{{Asked}}","peer":"{{peer}}","seconds":{{seconds}},"wasBanned":{{(wasBanned ? "true" : "false")}},"isSaved":false}""";

    private Task<HyperTokenPeer> StartPeerAsync(string id) =>
        _system.HyperToken().StartPeerAsync(new PeerOptions { Id = new PeerId(Convert.FromHexString(id)) });

    private async Task<string> PostAsync(string parameters)
    {
        using var response = await _client.SendAsync($"/admin/ban?{parameters}", HttpMethod.Post);
        return (await response.Content.ReadAsStringAsync()).Trim();
    }

    private async Task<string[]> BannedAsync() => [.. (await _peer.InspectAsync()).Validation.Bans.Select(ban => ban.Peer.ToString())];
}
