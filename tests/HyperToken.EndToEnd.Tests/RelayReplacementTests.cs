using System.Net.WebSockets;

namespace HyperToken.EndToEnd.Tests;

/// <summary>Two relays are replaced in turn by relays with empty folders, and the operator waits only for <c>/ready</c>.</summary>
public sealed class RelayReplacementTests : IDisposable
{
    private const string HandsOver = "hands over before it stops";

    private readonly RelayFleet _relays = new();

    [UnixFact]
    [Trait("Run", "Nightly")]
    public Task Six_hundred_rooms_should_outlast_the_replacement_of_both_relays() => ReplaceBothAsync(new KeptRooms(600));

    [UnixFact]
    [Trait("Run", "Nightly")]
    public Task Six_thousand_rooms_should_outlast_the_replacement_of_drained_relays() =>
        ReplaceBothAsync(new KeptRooms(6000), drains: true);

    [ReleasedFact]
    public Task Rooms_should_outlast_an_update_from_the_latest_release_onto_empty_folders() =>
        ReplaceBothAsync(new KeptRooms(60), release: ReleasedPrograms.Latest);

    [UnixFact]
    public Task A_stopping_relay_should_find_the_bootstrap_relay_that_has_returned_empty() => ReplaceUnjoinedAsync(new KeptRooms(60));

    [UnixFact]
    [Trait("Run", "Nightly")]
    public Task A_stopping_relay_should_hand_six_hundred_rooms_to_the_bootstrap_relay_that_has_returned_empty() =>
        ReplaceUnjoinedAsync(new KeptRooms(600));

    [UnixFact]
    [Trait("Run", "Nightly")]
    public async Task A_stopping_relay_should_wait_for_a_slow_bootstrap_relay_and_take_no_clients_meanwhile()
    {
        _relays.Settings = "link.handshake-timeout = 30 s";
        var rooms = new KeptRooms(20);
        var (first, second) = await StartWithAsync(rooms);
        await first.RetireAsync();
        second.Process.Signal("STOP");
        first = await _relays.StartAsync(inPlaceOf: first);
        first.Process.Signal("STOP");
        second.Process.Terminate();
        second.Process.Signal("CONT");

        await second.UntilLogsAsync(HandsOver);
        Assert.False(await Readiness.PassesAsync(second.Port));
        await Assert.ThrowsAsync<WebSocketException>(() => RelayClient.ConnectAsync(new Uri(second.Clients)));

        // The relay repeats this line after five seconds.
        await Poll.UntilAsync(() => second.Process.Error.AsSpan().Count(HandsOver) > 1, () => second.Process.Error);
        first.Process.Signal("CONT");
        await second.UntilRetiredAsync();
        await rooms.AssertWholeAsync(first);
    }

    public void Dispose() => _relays.Dispose();

    private async Task ReplaceBothAsync(KeptRooms rooms, bool drains = false, string? release = null)
    {
        var (first, second) = await StartWithAsync(rooms, release);

        first = await ReplaceAsync(first, other: second);
        second = await ReplaceAsync(second, other: first);

        await rooms.AssertWholeAsync(second);

        async Task<FleetRelay> ReplaceAsync(FleetRelay relay, FleetRelay other)
        {
            if (drains)
                await CommandProcess.SucceedAsync("drain", relay.Admin);

            await relay.RetireAsync();
            return await _relays.StartAsync(join: other, inPlaceOf: relay);
        }
    }

    /// <summary>A relay without <c>--join</c> is ready at once, because it cannot know that another one has its rooms.</summary>
    private async Task ReplaceUnjoinedAsync(KeptRooms rooms)
    {
        var (first, second) = await StartWithAsync(rooms);
        await first.RetireAsync();

        // The pause makes sure that SIGTERM comes before the second relay has dialled the first again.
        second.Process.Signal("STOP");
        first = await _relays.StartAsync(inPlaceOf: first);
        second.Process.Terminate();
        second.Process.Signal("CONT");
        await second.UntilRetiredAsync();
        Assert.True(first.SavedRooms == rooms.Count, $"{first.SavedRooms} rooms were handed over: {second.Process.Error}");
        second = await _relays.StartAsync(join: first, inPlaceOf: second);

        await rooms.AssertWholeAsync(second);
    }

    private async Task<(FleetRelay First, FleetRelay Second)> StartWithAsync(KeptRooms rooms, string? release = null)
    {
        // A quick machine writes thousands of rooms before they move from memory to the folder. The successors keep the default limit.
        var settings = _relays.Settings;
        _relays.Settings = release is null ? $"{settings}\nrelay.room.memory = 1 GiB" : settings;
        var first = await _relays.StartAsync(program: release);
        var second = await _relays.StartAsync(join: first, program: release);
        _relays.Settings = settings;
        await rooms.WriteAsync(first);
        await Poll.UntilAsync(
            () => first.SavedRooms == rooms.Count && second.SavedRooms == rooms.Count,
            () => $"the relays have saved {first.SavedRooms} and {second.SavedRooms} rooms");
        return (first, second);
    }
}
