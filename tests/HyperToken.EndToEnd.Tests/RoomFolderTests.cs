namespace HyperToken.EndToEnd.Tests;

/// <summary>Relays whose folders are old, shared, full, damaged or failing.</summary>
public sealed class RoomFolderTests : IDisposable
{
    private const string Game = "GAME";
    private const string SharingWarning = "Another relay uses the folder";
    private const string DoubtWarning = "cannot tell whether another relay uses the folder";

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
    public Task Four_relays_with_one_folder_should_warn_and_keep_all_rooms() => ShareFolderAsync(new KeptRooms(200), SharingWarning);

    [BadDiskFact]
    public async Task Four_relays_with_one_folder_on_NFS_should_warn_and_keep_all_rooms()
    {
        using var disk = UseBadDisk(DiskFault.LocksAsNfs);

        await ShareFolderAsync(new KeptRooms(100), SharingWarning);
    }

    [BadDiskFact]
    [Trait("Run", "Nightly")]
    public async Task Four_relays_with_one_folder_without_locks_should_admit_their_doubt_and_keep_all_rooms()
    {
        using var disk = UseBadDisk(DiskFault.HasNoLocks);

        await ShareFolderAsync(new KeptRooms(100), DoubtWarning);
    }

    [UnixFact]
    [Trait("Run", "Nightly")]
    public Task Four_relays_whose_runtime_takes_no_locks_should_admit_their_doubt_and_keep_all_rooms()
    {
        _relays.CommandPrefix = ["env", "DOTNET_SYSTEM_IO_DISABLEFILELOCKING=1"];

        return ShareFolderAsync(new KeptRooms(100), DoubtWarning);
    }

    [ReleasedFact]
    public async Task A_relay_of_the_latest_release_and_one_of_today_should_notice_each_other_in_a_folder()
    {
        var today = await _relays.StartAsync();
        var released = await _relays.StartAsync(join: today, program: ReleasedPrograms.Latest, folder: today.Folder);

        await Task.WhenAll(today.UntilLogsAsync(SharingWarning), released.UntilLogsAsync(SharingWarning));
    }

    [BadDiskFact]
    public async Task A_folder_that_cannot_be_listed_should_not_make_its_rooms_look_new()
    {
        var first = await _relays.StartAsync(folder: _relays.PathOf("unlistable"));
        await WriteAsync(first, Game, "board");
        await first.StopAsync();
        using var disk = UseBadDisk(DiskFault.CannotList);
        var relay = await _relays.StartAsync(folder: first.Folder);
        await relay.UntilLogsAsync("Input/output error");

        // A relay learns the result of a listing at its next save.
        await WriteAsync(relay, "NOTES", "address");
        await UntilSavedAsync(relay, rooms: 2);
        Assert.Contains("\"board\"", await ReadAsync(relay, Game));

        disk.End(DiskFault.CannotList);
        await relay.UntilLogsAsync("can be listed again");
    }

    [BadDiskFact]
    public async Task A_log_file_that_cannot_be_locked_should_be_warned_of()
    {
        using var disk = UseBadDisk(DiskFault.HasNoLocks);
        var log = _relays.PathOf("log.db");
        using var peer = NodeProcess.StartOn(disk.CommandPrefix, "peer", "--listen", "127.0.0.1:0", "--message-log", log);

        await Poll.UntilAsync(() => peer.Error.Contains("cannot be locked"), () => $"no warning in {peer.Error}");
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

    private BadDisk UseBadDisk(DiskFault fault)
    {
        var disk = new BadDisk();
        disk.Begin(fault);
        _relays.CommandPrefix = disk.CommandPrefix;
        return disk;
    }

    private async Task ShareFolderAsync(KeptRooms rooms, string warning)
    {
        List<FleetRelay> relays = [await _relays.StartAsync()];
        await rooms.WriteAsync(relays[0]);
        await UntilSavedAsync(relays[0], rooms.Count);
        while (relays.Count < 4)
            relays.Add(await _relays.StartAsync(join: relays[0], folder: relays[0].Folder));

        await Poll.UntilAsync(
            () => relays[0].SavedRooms < rooms.Count / 2 || relays.All(relay => relay.Process.Error.Contains(warning)),
            () => $"not all relays say '{warning}', and {relays[0].SavedRooms} rooms are left");
        await Task.WhenAll(relays.Select(relay => relay.StopAsync()));
        await rooms.AssertWholeAsync(await _relays.StartAsync(folder: relays[0].Folder));
        Assert.All(relays, relay => Assert.Contains(warning, relay.Process.Error));
    }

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
