using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Broadcast.Repair;

public sealed class StreamTableTests
{
    [Fact]
    public void A_table_that_is_still_full_after_an_eviction_should_find_its_streams()
    {
        var settings = new RepairSettings { MaxStreams = 8 };
        var table = new StreamTable(settings);
        var now = CoarseTime.Of(Instant.Zero + (2 * settings.Retention));
        var (idle, own) = (new StreamId(1, 0), new StreamId(2, 0));
        var message = new EnvelopeBody(Ids.Of(1), 1, 1, 0, "line", new byte[1]);
        StreamId[] active = [.. Enumerable.Range(1, 7).Select(number => new StreamId(3, (ulong)number))];
        foreach (var stream in active.Prepend(idle))
            table.Add(stream, CoarseTime.Of(Instant.Zero));
        foreach (var stream in active)
            table[table.Find(stream)].Admit(message, now, settings.Retention);

        table.AddBeyondLimit(own);
        table.OwnPosition = table.Find(own);

        Assert.Equal(-1, table.Add(new StreamId(4, 0), now));
        Assert.Equal(-1, table.Find(idle));
        Assert.Equal(Enumerable.Range(0, 8), active.Append(own).Select(stream => table.Find(stream)));
    }
}
