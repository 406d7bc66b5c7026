using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Sqlite.Tests;

public sealed class SqliteLogTests : LogFileTest
{
    private static readonly StreamHead[] Heads =
    [
        new(Alice, PeerId.Derive(1, 1), Last: 9, Second(1), Second(2), Second(3), FileCompleteUpTo: 4, IsOwn: true, IsSigned: true),
        new(Bob, Publisher: null, Last: 5, Instant.Never, Second(6), Second(7), FileCompleteUpTo: 0, IsOwn: false, IsSigned: false),
    ];

    private static readonly LogBatch Sample = new(
        [Entry(1, bytes: 20) with { Last = 3 }, Entry(4, bytes: 20) with { IsChunked = true }], Heads, [],
        new Dictionary<SubscriptionKey, byte[]> { [Billing] = [1, 2, 3], [new("", "ü")] = [] });

    [Fact]
    public void A_file_should_keep_entries_and_the_latest_heads_and_cursors()
    {
        using (var log = Open())
        {
            log.Write(
                new LogBatch([], [Heads[0] with { Last = 1 }], [], new Dictionary<SubscriptionKey, byte[]> { [Billing] = [9] }), Second(8));
            log.Write(Sample, Second(9));
        }

        AssertHoldsSample();
    }

    /// <summary>The script is a dump of a file that the first version wrote. Never change it.</summary>
    [Fact]
    public void A_file_in_format_1_should_keep_opening()
    {
        CreateOldFile();
        AssertHoldsSample();

        using var log = Open();
        Write(log, Entry(5));
        Assert.Equal([3, 4, 5], Numbers(log));
    }

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 1)]
    public void Sync_should_choose_between_full_and_normal(bool sync, long synchronous)
    {
        using var log = Open(settings: new LogSettings { Sync = sync });
        Assert.Equal(synchronous, log.Connection.QueryInt64("PRAGMA synchronous"));
    }

    [Fact]
    public void A_forgotten_stream_should_lose_its_head()
    {
        using var log = Open();
        log.Write(Sample, Second(9));
        log.Write(Nothing with { Forgotten = [Alice] }, Second(9));
        Assert.Equal([Heads[1]], log.ReadHeads());
    }

    [Fact]
    public void A_damaged_head_should_count_as_missing_and_a_damaged_cursor_as_empty()
    {
        using var log = Open();
        log.Write(Sample, Second(9));
        Run("UPDATE heads SET last = 1000 WHERE own; UPDATE cursors SET cursor = x'010207'");
        Assert.Equal([Heads[1]], log.ReadHeads());
        Assert.Equal([], log.ReadCursor(Billing)!);
        Assert.Equal(2, Warnings.Count);
    }

    [Fact]
    public void A_time_should_be_found_in_a_long_stream_with_holes_and_late_entries()
    {
        var entries = Enumerable.Range(1, 9000).Where(number => number is < 4000 or > 6000)
            .Select(number => Entry(number, bytes: 20) with { At = Second(number % 300 < 100 ? number + 5000 : number) }).ToArray();
        using var log = Open();
        Write(log, entries);
        for (var second = 0; second < 5000; second += 97)
            Assert.Equal(
                entries.LastOrDefault(entry => entry.At < Second(second))?.Last ?? 0, log.LastBefore(Alice, Second(second)).Number);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_file_should_answer_as_the_index_in_memory_does(int seed)
    {
        var random = new Random(seed);
        var model = new Dictionary<StreamId, EntryIndex> { [Alice] = new(), [Bob] = new() };
        for (var life = 0; life < 5; life++)
        {
            using var log = Open();
            for (var step = 0; step < 40; step++)
            {
                var (stream, reach) = (random.Next(2) == 0 ? Alice : Bob, (life * 20) + step + 5);
                var batch =
                    Nothing with { Entries = [Draw(stream, reach), Draw(stream, reach)], Forgotten = random.Next(30) == 0 ? [stream] : [] };
                log.Write(batch, Second(step));
                if (batch.Forgotten.Count > 0)
                    model[stream] = new EntryIndex();
                foreach (var entry in batch.Entries)
                    model[stream].TryAdd(entry);

                var (from, count, time) = ((ulong)random.Next(reach), random.Next(4), Second(random.Next(reach)));
                Assert.Equal(model[stream].From(0).Select(Describe), log.Read(stream, 0, int.MaxValue).Select(Describe));
                Assert.Equal(
                    model[stream].From(from).Take(Math.Max(count, 1)).Select(Describe),
                    log.Read(stream, from, count * 20).Select(Describe));
                Assert.Equal(model[stream].LastBefore(time), log.LastBefore(stream, time));
            }
        }

        LogEntry Draw(StreamId stream, int reach)
        {
            var first = random.Next(1, reach);
            return Entry(first, bytes: 20) with
            {
                Stream = stream,
                Last = (ulong)(first + random.Next(5)),
                At = Second(first + random.Next(30)),
            };
        }
    }

    private void AssertHoldsSample()
    {
        using var log = Open();
        Assert.Equal(Sample.Entries.Select(Describe), log.Read(Alice, 1, int.MaxValue).Select(Describe));
        Assert.Empty(log.Read(Alice, ulong.MaxValue, int.MaxValue));
        Assert.Equal(Heads, log.ReadHeads());
        Assert.All(Sample.Cursors, cursor => Assert.Equal(cursor.Value, log.ReadCursor(cursor.Key)));
        Assert.Null(log.ReadCursor(Billing with { Topic = "prices" }));
        Assert.Empty(Warnings);
    }
}
