using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Log;

namespace HyperToken.Sqlite.Tests;

public sealed class SqliteLogTests : LogFileTest
{
    private static readonly StreamHead[] Heads =
    [
        new(Alice, PeerId.Derive(1, 1), Last: 9, Second(1), Second(2), Second(3), Filled: 4, IsOwn: true),
        new(Bob, Publisher: null, Last: 5, Instant.Never, Second(6), Second(7), Filled: 0, IsOwn: false),
    ];

    private static readonly LogBatch Sample = new(
        [Entry(1) with { Last = 3 }, Entry(4) with { IsChunked = true }], Heads, [], new Dictionary<CursorKey, byte[]> { [Billing] = [1, 2, 3], [new("", "", "ü")] = [] });

    [Fact]
    public void A_file_should_keep_entries_and_the_latest_heads_and_cursors()
    {
        using (var log = Open())
        {
            log.Write(new LogBatch([], [Heads[0] with { Last = 1 }], [], new Dictionary<CursorKey, byte[]> { [Billing] = [9] }), Second(8));
            log.Write(Sample, Second(9));
        }

        AssertHoldsSample();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_file_should_answer_as_the_index_in_memory_does(int seed)
    {
        var random = new Random(seed);
        var model = new Dictionary<StreamId, EntryIndex> { [Alice] = new(), [Bob] = new() };
        for (var life = 0; life < 5; life++)
        {
            using var log = Open();
            for (var step = 0; step < 100; step++)
            {
                var (stream, reach) = (random.Next(2) == 0 ? Alice : Bob, (life * 40) + step + 5);
                var batch = Nothing with { Entries = [Draw(stream, reach), Draw(stream, reach)], Forgotten = random.Next(30) == 0 ? [stream] : [] };
                log.Write(batch, Second(step));
                if (batch.Forgotten.Count > 0)
                    model[stream] = new EntryIndex();
                foreach (var entry in batch.Entries)
                    model[stream].TryAdd(entry);

                var (from, count, time) = ((ulong)random.Next(reach), random.Next(4), Second(random.Next(reach)));
                Assert.Equal(model[stream].From(0).Select(Describe), log.Read(stream, 0, int.MaxValue).Select(Describe));
                Assert.Equal(model[stream].From(from).Take(Math.Max(count, 1)).Select(Describe), log.Read(stream, from, count * 20).Select(Describe));
                Assert.Equal(model[stream].LastBefore(time), log.LastBefore(stream, time));
            }
        }

        LogEntry Draw(StreamId stream, int reach)
        {
            var first = random.Next(1, reach);
            return Entry(first, bytes: 20) with { Stream = stream, Last = (ulong)(first + random.Next(5)), At = Second(first + random.Next(30)) };
        }
    }

    private void AssertHoldsSample()
    {
        using var log = Open();
        Assert.Equal(Sample.Entries.Select(Describe), log.Read(Alice, 1, int.MaxValue).Select(Describe));
        Assert.Empty(log.Read(Alice, ulong.MaxValue, int.MaxValue));
        Assert.Equal(Heads, log.ReadHeads());
        Assert.All(Sample.Cursors, cursor => Assert.Equal(cursor.Value, log.ReadCursor(cursor.Key)));
        Assert.Null(log.ReadCursor(Billing with { Node = "node-2" }));
        Assert.Empty(Warnings);
    }
}
