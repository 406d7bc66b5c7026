using System.Text.Json;
using HyperToken.Relay.Tests.Protocol;

namespace HyperToken.Node.Tests.ReleasedData;

/// <summary>A relay serves the rooms in the folder of every release.</summary>
public sealed class ReleasedRoomFolderTests
{
    [Theory]
    [MemberData(nameof(ReleasedFiles.Since), "2f6d450c", MemberType = typeof(ReleasedFiles))]
    public async Task A_page_should_get_the_whole_state_of_its_room(string commit)
    {
        using var files = new ReleasedFiles(commit);
        using var relay = await RunningNode.StartAsync("relay", "--room-folder", files.PathOf("rooms"));

        Assert.Equal(["""board = {"e4":"pawn"}""", "offer = ", "turn = 2"], await StateOfAsync(relay, "CHESS"));
        Assert.Equal(["title = \"süßer 茶\""], await StateOfAsync(relay, "NOTES"));
        Assert.False(Directory.Exists(files.PathOf("rooms/set-aside")));
    }

    /// <summary>A deleted key has no value.</summary>
    private static async Task<IEnumerable<string>> StateOfAsync(RunningNode relay, string roomCode)
    {
        var url = new Uri($"{relay.Ready.GetProperty("clients")}?hypertoken-client=2&hypertoken-start=room");
        using var page = await ProtocolClient.ConnectAsync(url);
        var member = new { id = page.Id, key = page.Welcome.GetProperty("key"), entry = 1, stay = 1, knowsProvisional = true };
        await page.SendAsync(JsonSerializer.Serialize(new { type = "room:join", roomCode, create = true, member }));

        var state = JsonDocument.Parse(await page.NextAsync()).RootElement;
        Assert.Equal("room:state", state.GetProperty("type").GetString());
        return state.GetProperty("entries").EnumerateArray().Select(entry => $"{entry[0]} = {entry[2]}").Order();
    }
}
