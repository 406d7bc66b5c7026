using System.Net.WebSockets;
using System.Text.Json;
using System.Text.RegularExpressions;
using HyperToken.Node.Status;
using HyperToken.Node.Tests.Simulate;

namespace HyperToken.Node.Tests;

/// <summary>The rooms in <c>status --clients</c>.</summary>
public sealed class RoomStatusTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task Status_should_show_the_room_of_each_client_and_the_rooms_of_all_relays()
    {
        // A relay that has run alone before knows at once that it has all rooms.
        using var folder = new TemporaryFolder();
        await File.WriteAllTextAsync(Path.Combine(folder.Path, "relay-count.txt"), "1\n");
        using var near = await RunningNode.StartAsync("relay", "--open", "--room-folder", folder.Path);
        using var far = await RunningNode.StartAsync("relay", "--open", "--join", near.Address);
        Assert.Equal("0 clients", await near.AskAsync("status", "--clients"));

        // A relay refuses pages that want a room until it has joined.
        await far.Process.ShowsAsync("\"relays\":1");
        using var ann = await EnterAsync(near, "plan", keepState: 3_600_000);
        using var ben = await EnterAsync(far, "plan");
        using var cem = await EnterAsync(far, "a\u001b[2Jb");
        await SendAsync(ann, new { type = "room:write", entries = (object[][])[["score", 1, "41"]] });

        await near.StatusShowsAsync("2 rooms at all relays", "--clients");
        string[] lines = [];
        await Poll.UntilAsync(
            async () => (lines = Squeeze(await near.AskAsync("status", "--clients")))[^2] == "PLAN 2 1 7 B 1 h",
            "the room has both members and its state");
        Assert.EndsWith(" dropped room", lines[2]);
        Assert.EndsWith(" PLAN", lines[3]);
        Assert.Equal("room members here state kept for", lines[^3]);
        Assert.Matches(@"^A[^\e]+\[2JB 1 0 0 B –$", lines[^1]);
    }

    [Theory]
    [InlineData("""{"count":0,"clients":[]}""", "0 clients")]
    [InlineData("""{"count":0,"clients":[],"roomCount":150,"rooms":[{"code":"A"}]}""", "150 rooms at all relays, of which these 1")]
    public void An_earlier_relay_should_show_no_rooms_and_a_busy_one_its_largest(string answer, string line) =>
        Assert.StartsWith(line, StatusText.OfClients(JsonElement.Parse(answer)).Last(each => each is [>= '0' and <= '9', ..]));

    private static string[] Squeeze(string table) => Regex.Replace(table, " +", " ").Split('\n', StringSplitOptions.TrimEntries);

    private static async Task<ClientWebSocket> EnterAsync(RunningNode relay, string roomCode, int keepState = 0)
    {
        var page = new ClientWebSocket { Options = { Proxy = null } };
        await page.ConnectAsync(new Uri($"{relay.Ready.GetProperty("clients")}?hypertoken-client=2&hypertoken-start=room"), default);
        var bytes = new byte[4096];
        var length = (await page.ReceiveAsync(bytes, default)).Count;
        var welcome = JsonElement.Parse(bytes.AsSpan(0, length));
        var id = welcome.GetProperty("peerId");
        var member = new { id, key = welcome.GetProperty("key"), entry = 1, stay = 1, keepState, knowsProvisional = true };
        await SendAsync(page, new { type = "room:join", roomCode, create = true, member });
        return page;
    }

    private static Task SendAsync(ClientWebSocket page, object message) =>
        page.SendAsync(JsonSerializer.SerializeToUtf8Bytes(message), WebSocketMessageType.Text, endOfMessage: true, default);
}
