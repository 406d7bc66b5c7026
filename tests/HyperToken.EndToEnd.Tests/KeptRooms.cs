namespace HyperToken.EndToEnd.Tests;

/// <summary>Rooms without members, each with 30 KB of state that no other room has.</summary>
internal sealed class KeptRooms(int count)
{
    private const int Entries = 10;
    private const int EntryLength = 3000;

    /// <summary>Many, because each new room waits for another relay to announce it.</summary>
    private static readonly ParallelOptions Pages = new() { MaxDegreeOfParallelism = 150 };

    public int Count => count;

    public Task WriteAsync(FleetRelay relay) => VisitEachAsync(relay, async (page, texts) =>
    {
        foreach (var (index, text) in texts.Index())
            await page.WriteAsync($"key {index}", text);
    });

    /// <summary>Visits all rooms as a page does that fills in defaults. Returns the number of rooms that have opened empty.</summary>
    public async Task<int> FillInAsync(FleetRelay relay)
    {
        var empty = 0;
        await VisitEachAsync(relay, (page, texts) =>
        {
            if (!page.Received.Contains(texts[0]))
                Interlocked.Increment(ref empty);

            return page.FillInAsync("key 0", "default");
        });
        return empty;
    }

    /// <summary>A page gets the state before it is told that it has joined, so a room that opens empty fails at once.</summary>
    public async Task AssertWholeAsync(FleetRelay relay)
    {
        var damaged = 0;
        await VisitEachAsync(relay, (page, texts) =>
        {
            if (!texts.All(page.Received.Contains))
                Interlocked.Increment(ref damaged);

            return Task.CompletedTask;
        });
        Assert.True(damaged == 0, $"{damaged} of {count} rooms are not whole. The relay has logged: {relay.Process.Error}");
    }

    private Task VisitEachAsync(FleetRelay relay, Func<RoomClient, string[], Task> visit) =>
        Parallel.ForAsync(0, count, Pages, async (room, _) =>
        {
            using var page = new RoomClient($"KEPT-{room}", isMember: true);
            await page.EnterAsync(relay.Clients);
            var random = new Random(room);
            await visit(page, [.. Enumerable.Range(0, Entries).Select(_ => random.GetHexString(EntryLength))]);
            await page.LeaveAsync();
            Assert.True(!page.Received.Contains("room:refused"), $"A write to {page.Room} was refused: {relay.Process.Error}");
        });
}
