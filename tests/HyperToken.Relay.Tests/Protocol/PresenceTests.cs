using System.Text.Json;

namespace HyperToken.Relay.Tests.Protocol;

public class PresenceTests : ProtocolTests
{
    [Fact]
    public async Task A_client_is_first_welcomed_by_its_id_and_the_number_of_clients()
    {
        var there = await Relay.ConnectManyAsync(2);

        var newcomer = await Relay.ConnectAsync();

        // Where there are other relays, their addresses follow.
        Assert.StartsWith($$"""{"type":"welcome","peerId":"{{there[0].Id}}","clientCount":1""", JsonSerializer.Serialize(there[0].Welcome));
        Assert.StartsWith($$"""{"type":"welcome","peerId":"{{newcomer.Id}}","clientCount":3""", JsonSerializer.Serialize(newcomer.Welcome));
        Assert.Equal(3, there.Append(newcomer).Select(client => client.Id).Distinct().Count());
        Assert.StartsWith("peer-", newcomer.Id);
    }

    [Fact]
    public async Task A_newcomer_is_told_of_everybody_who_is_there()
    {
        var there = await Relay.ConnectManyAsync(3);

        var newcomer = await Relay.ConnectAsync();

        var told = new[] { await newcomer.NextAsync(), await newcomer.NextAsync(), await newcomer.NextAsync() };
        Assert.Equal(there.Select(Joined).Order(), told.Order());
        await newcomer.AssertNothingMoreSentToAsync(newcomer);
    }

    [Fact]
    public async Task Everybody_who_is_there_is_told_of_a_newcomer_once()
    {
        var there = await Relay.ConnectManyAsync(2);

        var newcomer = await Relay.ConnectAsync();

        Assert.Equal(Joined(newcomer), await there[0].NextAsync());
        Assert.Equal(Joined(newcomer), await there[1].NextAsync());
        await newcomer.AssertNothingMoreSentToAsync(there);
    }

    [Fact]
    public async Task The_others_are_told_once_of_a_client_that_leaves()
    {
        var clients = await Relay.ConnectManyAsync(3);

        await clients[0].LeaveAsync();

        Assert.Equal(Left(clients[0]), await clients[1].NextAsync());
        Assert.Equal(Left(clients[0]), await clients[2].NextAsync());
        await clients[1].AssertNothingMoreSentToAsync(clients[2]);
    }

    [Fact]
    public async Task The_others_are_told_of_a_client_whose_connection_breaks()
    {
        var clients = await Relay.ConnectManyAsync(2);

        clients[0].Dispose();

        Assert.Equal(Left(clients[0]), await clients[1].NextAsync());
    }

    [Theory]
    [InlineData("/relay/of/some?kind=any")]
    [InlineData("/health")]
    public async Task Clients_may_connect_at_any_path(string path) => Assert.NotEmpty((await Relay.ConnectAsync(path)).Id);

    [Fact]
    public async Task Clients_may_come_from_pages_of_another_origin() =>
        Assert.NotEmpty(
            (await Relay.ConnectAsync(configure: options => options.SetRequestHeader("Origin", "http://localhost:5173"))).Id);

    private static string Joined(ProtocolClient client) => $$"""{"type":"peer:joined","peerId":"{{client.Id}}"}""";

    private static string Left(ProtocolClient client) => $$"""{"type":"peer:left","peerId":"{{client.Id}}"}""";
}
