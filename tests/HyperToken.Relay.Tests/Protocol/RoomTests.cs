using System.Text.Json;

namespace HyperToken.Relay.Tests.Protocol;

public class RoomTests : ProtocolTests
{
    private ProtocolClient _host = null!;
    private ProtocolClient _guest = null!;
    private ProtocolClient _outsider = null!;

    [Fact]
    public async Task A_room_has_a_code_that_can_be_read_aloud()
    {
        var client = await Relay.ConnectAsync();

        Assert.Matches("^[A-HJ-KMNP-Z2-9]{4}-[A-HJ-KMNP-Z2-9]{4}$", await CreateAsync(client));
    }

    [Theory]
    [InlineData("""{"type":"room:join","payload":{"roomCode":"CODE"}}""")]
    [InlineData("""{"type":"room:join","roomCode":"CODE"}""")]
    [InlineData("""{"type":"room:join","payload":{"roomCode":"  code "}}""")]
    public async Task A_joining_client_and_the_members_are_notified_of_each_other(string join)
    {
        await GatherAsync();
        var code = await OpenRoomAsync();

        await _guest.SendAsync(
            join.Replace("CODE", code, StringComparison.Ordinal).Replace("code", code.ToLowerInvariant(), StringComparison.Ordinal));

        Assert.Equal(Joined(_host), await _guest.NextAsync());
        Assert.Equal($$"""{"type":"room:joined","roomCode":"{{code}}"}""", await _guest.NextAsync());
        Assert.Equal(Joined(_guest), await _host.NextAsync());
        Assert.Equal(Left(_guest), await _outsider.NextAsync());
        await _guest.AssertNothingMoreSentToAsync(_host, _guest);
    }

    [Fact]
    public async Task A_room_that_does_not_exist_cannot_be_joined_and_nothing_else_changes()
    {
        await GatherAsync();
        await ShareRoomAsync();

        await _guest.SendAsync("""{"type":"room:join","payload":{"roomCode":"AAAA-AAAA"}}""");

        Assert.Equal("""{"type":"room:error","message":"Room not found"}""", await _guest.NextAsync());
        await _guest.SendAsync("""{"type":"still"}""");
        Assert.Equal($$"""{"type":"still","fromPeerId":"{{_guest.Id}}"}""", await _host.NextAsync());
    }

    [Fact]
    public async Task Leaving_a_room_is_confirmed_to_the_client_and_announced_to_the_members()
    {
        await GatherAsync();
        await ShareRoomAsync();

        await _guest.SendAsync("""{"type":"room:leave"}""");

        Assert.Equal(Joined(_outsider), await _guest.NextAsync());
        Assert.Equal("""{"type":"room:left"}""", await _guest.NextAsync());
        Assert.Equal(Left(_guest), await _host.NextAsync());
        Assert.Equal(Joined(_guest), await _outsider.NextAsync());
        await _guest.AssertNothingMoreSentToAsync(_guest, _outsider);
    }

    [Fact]
    public async Task Leaving_succeeds_for_a_client_that_is_in_no_room()
    {
        var client = await Relay.ConnectAsync();

        await client.SendAsync("""{"type":"room:leave"}""");

        Assert.Equal("""{"type":"room:left"}""", await client.NextAsync());
    }

    [Theory]
    [InlineData("""{"type":"room:create"}""")]
    [InlineData("""{"type":"room:join","roomCode":"OTHER"}""")]
    public async Task A_client_that_enters_another_room_leaves_the_first(string message)
    {
        await GatherAsync();
        await ShareRoomAsync();
        var other = await CreateAsync(_outsider);

        await _guest.SendAsync(message.Replace("OTHER", other, StringComparison.Ordinal));

        Assert.Equal(Left(_guest), await _host.NextAsync());
        await _host.AssertNothingMoreSentToAsync(_host);
    }

    [Fact]
    public async Task A_client_that_disconnects_leaves_its_room()
    {
        await GatherAsync();
        await ShareRoomAsync();

        await _guest.LeaveAsync();

        Assert.Equal(Left(_guest), await _host.NextAsync());
        await ReturnToLobbyAsync(_host);
    }

    [Fact]
    public async Task A_room_ends_with_its_last_member()
    {
        await GatherAsync();
        var code = await OpenRoomAsync();
        await _host.SendAsync("""{"type":"room:leave"}""");
        Assert.Equal(Joined(_host), await _guest.NextAsync());

        // Once this message arrives, the guest's relay knows of the room and of its end.
        await _host.SendAsync("""{"type":"outside"}""");
        Assert.Equal($$"""{"type":"outside","fromPeerId":"{{_host.Id}}"}""", await _guest.NextAsync());
        await _guest.SendAsync($$"""{"type":"room:join","roomCode":"{{code}}"}""");

        Assert.Equal("""{"type":"room:error","message":"Room not found"}""", await _guest.NextAsync());
    }

    [Fact]
    public async Task A_broadcast_in_a_room_stays_in_that_room()
    {
        await GatherAsync();
        await ShareRoomAsync();

        await _host.SendAsync("""{"type":"inside"}""");

        Assert.Equal($$"""{"type":"inside","fromPeerId":"{{_host.Id}}"}""", await _guest.NextAsync());
        await _host.AssertNothingMoreSentToAsync(_host, _guest);
        await ReturnToLobbyAsync(_host);
    }

    [Fact]
    public async Task A_broadcast_outside_a_room_does_not_reach_its_members()
    {
        await GatherAsync();
        await ShareRoomAsync();
        var second = await Relay.ConnectAsync();
        Assert.Equal(Joined(second), await _outsider.NextAsync());

        await _outsider.SendAsync("""{"type":"outside"}""");

        Assert.Equal(Joined(_outsider), await second.NextAsync());
        Assert.Equal($$"""{"type":"outside","fromPeerId":"{{_outsider.Id}}"}""", await second.NextAsync());
        await _host.AssertNothingMoreSentToAsync(_host, _guest);
    }

    [Fact]
    public async Task A_message_for_one_client_does_not_leave_its_room()
    {
        await GatherAsync();
        await ShareRoomAsync();

        await _host.SendAsync($$"""{"type":"p2p","targetPeerId":"{{_outsider.Id}}"}""");

        await ReturnToLobbyAsync(_host);
    }

    private async Task GatherAsync()
    {
        var clients = await Relay.ConnectManyAsync(3);
        (_host, _guest, _outsider) = (clients[0], clients[1], clients[2]);
    }

    /// <summary>Puts host and guest into one room, and reads the resulting notices.</summary>
    private async Task ShareRoomAsync()
    {
        await _guest.SendAsync($$"""{"type":"room:join","roomCode":"{{await OpenRoomAsync()}}"}""");
        await _guest.NextAsync();
        await _guest.NextAsync();
        await _host.NextAsync();
        Assert.Equal(Left(_guest), await _outsider.NextAsync());
    }

    /// <summary>Lets the host create a room, and reads the lobby's notices of that.</summary>
    private async Task<string> OpenRoomAsync()
    {
        var code = await CreateAsync(_host);
        Assert.Equal(Left(_host), await _guest.NextAsync());
        Assert.Equal(Left(_host), await _outsider.NextAsync());
        return code;
    }

    /// <summary>Checks that the outsider has got nothing from a room: a member's return has to be the next that it hears.</summary>
    private async Task ReturnToLobbyAsync(ProtocolClient member)
    {
        await member.SendAsync("""{"type":"room:leave"}""");
        Assert.Equal(Joined(member), await _outsider.NextAsync());
        await member.AssertNothingMoreSentToAsync(_outsider);
    }

    private static async Task<string> CreateAsync(ProtocolClient client)
    {
        await client.SendAsync("""{"type":"room:create"}""");
        var answer = await client.NextAsync();
        var code = JsonDocument.Parse(answer).RootElement.GetProperty("roomCode").GetString()!;
        Assert.Equal($$"""{"type":"room:created","roomCode":"{{code}}"}""", answer);
        return code;
    }

    private static string Joined(ProtocolClient client) => $$"""{"type":"peer:joined","peerId":"{{client.Id}}"}""";

    private static string Left(ProtocolClient client) => $$"""{"type":"peer:left","peerId":"{{client.Id}}"}""";
}
