namespace HyperToken.EndToEnd.Tests;

/// <summary>Relays stall while another one is being replaced, or while an operator asks about their rooms.</summary>
public sealed class StalledRelayTests : IDisposable
{
    private readonly RelayFleet _relays = new();

    [UnixFact]
    public Task Defaults_should_replace_no_saved_value_if_the_only_old_relay_stalls() => ReplaceOneAndStallOthersAsync(relayCount: 2);

    [UnixFact]
    [Trait("Run", "Nightly")]
    public Task Defaults_should_replace_no_saved_value_if_both_old_relays_stall() => ReplaceOneAndStallOthersAsync(relayCount: 3);

    [UnixFact]
    public async Task Erasing_should_say_whether_any_relay_had_the_room()
    {
        var first = await _relays.StartAsync();
        var second = await _relays.StartAsync(join: first);
        await new KeptRooms(1).WriteAsync(first);
        await Poll.UntilAsync(() => first.SavedRooms + second.SavedRooms == 2, () => "the room is not saved");

        var mistyped = await CommandProcess.SucceedAsync("erase-room", second.Admin, "--room", "KETP-0");
        var asJson = await CommandProcess.SucceedAsync("erase-room", second.Admin, "--room", "KETP-0", "--json");
        var right = await CommandProcess.SucceedAsync("erase-room", second.Admin, "--room", "KEPT-0", "--json");

        Assert.Contains(mistyped, line => line.Contains("No relay had this room. Check the name, and add --exact"));
        Assert.StartsWith("""{"erased":"KETP-0","found":false,""", Assert.Single(asJson));
        Assert.Equal(["""{"erased":"KEPT-0","found":true}"""], right);
    }

    public void Dispose() => _relays.Dispose();

    private static Task UntilReadinessAsync(FleetRelay relay, Func<bool, string, bool> isExpected)
    {
        var text = "";
        return Poll.UntilAsync(
            async () =>
            {
                (var passes, text) = await Readiness.AskAsync(relay.Port);
                return isExpected(passes, text);
            },
            () => $"/ready says: {text}");
    }

    private async Task ReplaceOneAndStallOthersAsync(int relayCount)
    {
        var rooms = new KeptRooms(600);
        List<FleetRelay> old = [await _relays.StartAsync()];
        while (old.Count < relayCount)
            old.Add(await _relays.StartAsync(join: old[0]));

        await rooms.WriteAsync(old[0]);
        await Poll.UntilAsync(() => old.TrueForAll(relay => relay.SavedRooms == rooms.Count), () => "the rooms are not saved");
        var next = await ReplaceAndStallAsync(old[^1], staying: old[..^1], rooms.Count / 2);

        var empty = await rooms.FillInAsync(next);
        var (passes, text) = await Readiness.AskAsync(next.Port);
        var status = await CommandProcess.SucceedAsync("status", next.Admin);
        old[..^1].ForEach(relay => relay.Process.Signal("CONT"));

        await Poll.UntilAsync(async () => (await CommandProcess.SucceedAsync("status", next.Admin))[^1].StartsWith("any"), () => "unsafe");
        await rooms.AssertWholeAsync(next);
        Assert.NotEqual(0, empty);
        Assert.False(passes);
        Assert.Matches($@"relay \w+ \(ws://127\.0\.0\.1:({old[0].Port}|{old[1].Port})/?\) does not respond", text);
        Assert.Matches("^not every node may be stopped now: relay .* not respond$", status[^1]);
        Assert.Contains("Rooms open provisionally, because relay", next.Process.Error);
        Assert.True(await Readiness.PassesAsync(next.Port));
    }

    /// <summary>Stalls the old relays once the new one has met them. A busy machine may be too late, and tries again.</summary>
    private async Task<FleetRelay> ReplaceAndStallAsync(FleetRelay replaced, List<FleetRelay> staying, int maxCopied)
    {
        await CommandProcess.SucceedAsync("drain", replaced.Admin);
        await replaced.RetireAsync();
        var next = await _relays.LaunchAsync(join: staying[0], inPlaceOf: replaced);
        await UntilReadinessAsync(next, (passes, text) => passes || text.Contains("rooms still to copy"));
        staying.ForEach(relay => relay.Process.Signal("STOP"));
        await UntilReadinessAsync(next, (passes, text) => passes || text.Contains("not respond"));
        if (next.SavedRooms <= maxCopied)
            return next;

        staying.ForEach(relay => relay.Process.Signal("CONT"));
        return await ReplaceAndStallAsync(next, staying, maxCopied);
    }
}
