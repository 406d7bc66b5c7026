namespace HyperToken.EndToEnd.Tests;

/// <summary><c>hypertoken drain</c> on relays, as an operator sees it.</summary>
public sealed class DrainCommandTests : IDisposable
{
    private const string Drained = "drained: the node may be stopped, and its disk deleted";

    private readonly RelayFleet _relays = new();
    private readonly KeptRooms _rooms = new(30);

    /// <summary>Each room has two homes, so the last relay has all rooms only if the drain has copied them.</summary>
    [UnixFact]
    [Trait("Run", "Nightly")]
    public async Task It_should_show_its_progress_and_return_when_the_relays_that_stay_have_all_copies()
    {
        _relays.Settings = "relay.silence-limit = 1 m";
        var leaving = await _relays.StartAsync();
        var other = await _relays.StartAsync(join: leaving);
        var last = await _relays.StartAsync(join: leaving);
        await _rooms.WriteAsync(leaving);

        // A drain that ends within a second shows no progress.
        last.Process.Signal("STOP");
        using var drain = new CommandProcess("drain", leaving.Admin);
        await Poll.UntilAsync(() => drain.HasPrinted, () => "the drain shows nothing");
        last.Process.Signal("CONT");
        var (exitCode, lines, error) = await drain.EndAsync();
        leaving.Destroy();
        other.Destroy();

        Assert.True(exitCode == 0, error);
        Assert.Matches(@"^draining: \d+ rooms? still to copy$", lines[0]);
        Assert.Equal(Drained, lines[^1]);
        await Poll.UntilAsync(() => last.SavedRooms == _rooms.Count, () => $"the last relay has {last.SavedRooms} rooms");
        await _rooms.AssertWholeAsync(last);
    }

    [UnixFact]
    public async Task It_should_fail_if_no_other_relay_stays_and_the_relay_should_take_rooms_again_when_it_is_undone()
    {
        var first = await _relays.StartAsync();
        var second = await _relays.StartAsync(join: first);
        Assert.Equal(Drained, (await CommandProcess.SucceedAsync("drain", first.Admin))[^1]);
        await _rooms.WriteAsync(second);

        var failed = await CommandProcess.RunAsync("drain", second.Admin);
        Assert.Equal(1, failed.ExitCode);
        Assert.StartsWith("hypertoken: the node is not drained: no other node stays that could take 30 rooms.", failed.Error);

        Assert.Equal(["undone: the node keeps its share again"], await CommandProcess.SucceedAsync("drain", first.Admin, "--undo"));
        await Poll.UntilAsync(() => first.SavedRooms == _rooms.Count, () => $"the first relay has {first.SavedRooms} rooms");
        Assert.Equal(Drained, (await CommandProcess.SucceedAsync("drain", second.Admin))[^1]);
        second.Destroy();
        await _rooms.AssertWholeAsync(first);
    }

    [UnixFact]
    [Trait("Run", "Nightly")]
    public async Task It_should_keep_waiting_after_a_quick_drain_if_it_has_a_minimum_time()
    {
        var relay = await _relays.StartAsync();
        using var waiting = new CommandProcess("drain", relay.Admin, "--at-least", "3600");
        await Poll.UntilAsync(() => waiting.HasPrinted, () => "the drain shows nothing");

        await CommandProcess.SucceedAsync("drain", relay.Admin);

        Assert.False(waiting.HasExited);
    }

    [ReleasedFact]
    public async Task It_should_drain_a_relay_of_the_latest_release()
    {
        var released = await _relays.StartAsync(program: ReleasedPrograms.Latest);

        var (exitCode, lines, _) = await CommandProcess.RunAsync("drain", released.Admin);

        Assert.Equal(0, exitCode);
        Assert.Contains(Drained, lines);
    }

    public void Dispose() => _relays.Dispose();
}
