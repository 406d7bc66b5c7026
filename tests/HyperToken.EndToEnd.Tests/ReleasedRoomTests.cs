using System.Diagnostics;
using System.Text.Json;

namespace HyperToken.EndToEnd.Tests;

/// <summary>Released relays and today's share all their rooms.</summary>
public sealed class ReleasedRoomTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("rooms-").FullName;
    private readonly List<IDisposable> _started = [];

    [ReleasedFact]
    public async Task Rooms_should_open_from_a_folder_of_the_latest_release_and_outlast_a_visit_of_its_relay()
    {
        var released = Start(ReleasedPrograms.Latest, "a");
        var kept = await KeepAsync(released, "FOLDER");
        await Poll.UntilAsync(() => Directory.GetFiles(Path.Combine(_folder, "a"), "*.room").Length == kept.Length, () => "not saved");
        released.Dispose();

        var first = Start(AppContext.BaseDirectory, "a");
        string[] join = ["--join", await ReportedAsync(first, "address")];
        NodeProcess[] relays = [first, .. "bcd".Select(name => Start(AppContext.BaseDirectory, $"{name}", join))];
        await KnowAsync(relays);
        kept = [.. kept, .. await KeepAsync(relays[1], "KEPT")];
        var live = await Task.WhenAll(relays.Select((relay, i) => EnterAsync(relay, $"LIVE-{i}")));
        await Task.WhenAll(live.Select(page => page.WriteAsync("before")));
        await StatusShowsAsync(first, [.. kept, .. live.Select(page => page.Room)]);

        released = Start(ReleasedPrograms.Latest, "e", join);
        await KnowAsync([released, .. relays]);
        await OpenAsync(released, kept);
        kept = [.. kept, .. await KeepAsync(released, "VISITOR")];
        await Task.WhenAll(live.Select(async page =>
        {
            var visitor = await EnterAsync(released, page.Room);
            await visitor.ExpectAsync("before");
            var originals = await Task.WhenAll(new[] { released, first }.Select(relay => EnterAsync(relay, page.Room, isMember: false)));
            await ShareAsync("during", [page, visitor, .. originals]);
        }));

        released.Terminate();
        await KnowAsync(relays);
        await StatusShowsAsync(relays[2], [.. kept, .. live.Select(page => page.Room)]);
        await OpenAsync(relays[3], kept);
        await Task.WhenAll(live.Select(async page =>
        {
            var late = await EnterAsync(relays[2], page.Room);
            Assert.All(["before", "key during 0", "key during 1"], key => Assert.Contains(key, late.Received));
            await ShareAsync("after", [page, late]);
        }));
    }

    public void Dispose()
    {
        _started.ForEach(each => each.Dispose());
        Directory.Delete(_folder, recursive: true);
    }

    private static async Task<string> ReportedAsync(NodeProcess relay, string field) =>
        (await relay.ReadyAsync()).GetProperty(field).GetString()!;

    private static Task KnowAsync(NodeProcess[] relays) => Poll.UntilAsync(
        () => relays.All(relay => relay.OtherRelays == relays.Length - 1),
        () => string.Join('\n', relays.Select(relay => $"knows {relay.OtherRelays} relays: {relay.Error}")));

    private static Task ShareAsync(string stage, RoomClient[] clients) => Task.WhenAll(clients.Select(async (client, i) =>
    {
        await client.BroadcastAsync($"line {stage} {i}");
        await Task.WhenAll(clients.Except([client]).Select(other => other.ExpectAsync($"line {stage} {i}")));
        if (!client.IsMember)
            return;

        await client.WriteAsync($"key {stage} {i}");
        await Task.WhenAll(clients.Except([client]).Where(other => other.IsMember).Select(other => other.ExpectAsync($"key {stage} {i}")));
    }));

    private static async Task StatusShowsAsync(NodeProcess relay, string[] rooms)
    {
        var (program, output) = (Path.Combine(AppContext.BaseDirectory, "hypertoken.dll"), "");
        string[] arguments = [program, "status", await ReportedAsync(relay, "admin"), "--clients", "--json"];
        await Poll.UntilAsync(ShowsAllAsync, () => output);

        async Task<bool> ShowsAllAsync()
        {
            using var status = Process.Start(new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true })!;
            output = await status.StandardOutput.ReadToEndAsync();
            return rooms.All(output.Contains) && JsonDocument.Parse(output).RootElement.GetProperty("roomCount").GetInt32() == rooms.Length;
        }
    }

    private Task<string[]> KeepAsync(NodeProcess relay, string prefix) => Task.WhenAll(Enumerable.Range(0, 5).Select(async i =>
    {
        var page = await EnterAsync(relay, $"{prefix}-{i}");
        await page.WriteAsync($"key of {page.Room}");
        await page.LeaveAsync();
        return page.Room;
    }));

    private Task OpenAsync(NodeProcess relay, string[] rooms) => Task.WhenAll(rooms.Select(async room =>
    {
        var page = await EnterAsync(relay, room);
        await page.ExpectAsync($"key of {room}");
        await page.LeaveAsync();
    }));

    private async Task<RoomClient> EnterAsync(NodeProcess relay, string room, bool isMember = true)
    {
        var client = Own(new RoomClient(room, isMember));
        await client.EnterAsync(await ReportedAsync(relay, "clients"));
        return client;
    }

    private NodeProcess Start(string program, string name, params string[] options)
    {
        string[] common = ["--listen", "127.0.0.1:0", "--admin", "127.0.0.1:0", "--room-folder", Path.Combine(_folder, name)];
        return Own(NodeProcess.StartFrom(program, ["relay", .. common, .. ClosedNetwork.RelayOptions(_folder), .. options]));
    }

    private T Own<T>(T started)
        where T : IDisposable
    {
        lock (_started)
            _started.Add(started);

        return started;
    }
}
