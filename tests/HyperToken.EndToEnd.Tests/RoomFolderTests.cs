namespace HyperToken.EndToEnd.Tests;

/// <summary>Relays whose folders are old, shared, full, damaged or failing.</summary>
public sealed class RoomFolderTests : IDisposable
{
    private const string Game = "GAME";

    private readonly RelayFleet _relays = new();

    [UnixFact]
    public async Task An_old_folder_should_bring_back_neither_an_expired_game_nor_an_erased_room()
    {
        var staying = await _relays.StartAsync();
        var away = await _relays.StartAsync(join: staying);
        using var oldGame = new RoomClient(Game, isMember: true) { KeepState = TimeSpan.FromSeconds(8) };
        await oldGame.EnterAsync(staying.Clients);
        await oldGame.WriteAsync("winner");
        await WriteAsync(staying, "NOTES", "address");

        // Both must have saved both rooms, so that a single file means below that the game has expired.
        await UntilSavedAsync(staying, rooms: 2);
        await UntilSavedAsync(away, rooms: 2);
        away.Process.Dispose();
        await oldGame.LeaveAsync();
        await UntilSavedAsync(staying, rooms: 1);

        await CommandProcess.SucceedAsync("erase-room", staying.Admin, "--room", "notes");
        Assert.Equal(0, staying.SavedRooms);

        await WriteAsync(staying, Game, "turn");
        var back = await _relays.StartAsync(join: staying, folder: away.Folder);
        var game = await ReadAsync(back, Game);
        Assert.Contains("\"turn\"", game);
        Assert.DoesNotContain("winner", game);
        Assert.DoesNotContain("room:state", await ReadAsync(back, "NOTES"));

        await back.StopAsync();
        Assert.DoesNotContain(
            Directory.GetFiles(back.Folder, "*", SearchOption.AllDirectories), file => File.ReadAllText(file).Contains("address"));
    }

    [UnixFact]
    [Trait("Run", "Nightly")]
    public async Task Four_relays_with_one_folder_should_warn_and_keep_all_rooms()
    {
        var rooms = new KeptRooms(200);
        List<FleetRelay> relays = [await _relays.StartAsync()];
        await rooms.WriteAsync(relays[0]);
        await UntilSavedAsync(relays[0], rooms.Count);
        while (relays.Count < 4)
            relays.Add(await _relays.StartAsync(join: relays[0], folder: relays[0].Folder));

        await Task.WhenAll(relays.Select(relay => relay.UntilLogsAsync("Another relay uses the folder")));
        await Task.WhenAll(relays.Select(relay => relay.StopAsync()));
        await rooms.AssertWholeAsync(await _relays.StartAsync(folder: relays[0].Folder));
    }

    [SmallDiskFact]
    public async Task A_full_disk_should_show_in_the_metrics_and_the_status_and_as_an_error_at_the_stop()
    {
        using var disk = new SmallDisk(_relays.PathOf("disk"));
        var relay = await _relays.StartAsync(folder: _relays.PathOf("disk"));
        disk.Fill();
        await WriteAsync(relay, Game, "turn");

        await AssertFailureIsReportedAsync(relay, "No space left");
    }

    [BadDiskFact]
    [Trait("Run", "Nightly")]
    public async Task A_relay_whose_disk_hangs_should_serve_its_rooms_and_stop_with_an_error()
    {
        using var disk = new BadDisk();
        _relays.CommandPrefix = disk.CommandPrefix;
        var relay = await _relays.StartAsync();
        disk.Begin(DiskFault.Hangs);
        await WriteAsync(relay, Game, "turn");

        await AssertFailureIsReportedAsync(relay, "has not responded");
    }

    [BadDiskFact]
    public async Task A_failed_flush_should_leave_the_good_file_and_be_retried()
    {
        using var disk = new BadDisk();
        _relays.CommandPrefix = disk.CommandPrefix;
        var relay = await _relays.StartAsync();
        await WriteAsync(relay, Game, "board");
        await UntilSavedAsync(relay, rooms: 1);
        var file = Assert.Single(Directory.GetFiles(relay.Folder, "*.room"));

        disk.Begin(DiskFault.Fails);
        await WriteAsync(relay, Game, "turn");
        await relay.UntilLogsAsync("Input/output error");
        Assert.DoesNotContain("turn", await File.ReadAllTextAsync(file));

        disk.End(DiskFault.Fails);
        await relay.StopAsync();
        Assert.Contains("turn", await File.ReadAllTextAsync(file));
    }

    public void Dispose() => _relays.Dispose();

    private static async Task AssertFailureIsReportedAsync(FleetRelay relay, string cause)
    {
        await AdminMetrics.UntilDiskFailsAsync(relay.Admin, relay.Folder);
        Assert.Contains(cause, string.Join(' ', (await CommandProcess.RunAsync("status", relay.Admin, "--json")).Lines));
        Assert.Contains("\"turn\"", await ReadAsync(relay, Game));

        await relay.StopAsync();
        Assert.Contains($"changes of 1 room that it could not write to {relay.Folder}", relay.Process.Error);
    }

    private static async Task WriteAsync(FleetRelay relay, string room, string key)
    {
        using var page = new RoomClient(room, isMember: true);
        await page.EnterAsync(relay.Clients);
        await page.WriteAsync(key);
        await page.LeaveAsync();
    }

    private static async Task<string> ReadAsync(FleetRelay relay, string room)
    {
        using var page = new RoomClient(room, isMember: true);
        await page.EnterAsync(relay.Clients);
        await page.LeaveAsync();
        return page.Received;
    }

    private static Task UntilSavedAsync(FleetRelay relay, int rooms) =>
        Poll.UntilAsync(() => relay.SavedRooms == rooms, () => $"{relay.SavedRooms} rooms are saved, not {rooms}");
}
