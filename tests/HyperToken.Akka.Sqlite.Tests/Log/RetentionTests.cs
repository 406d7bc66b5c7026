using HyperToken.Messaging.Log;
using HyperToken.Sqlite.Log;

namespace HyperToken.Sqlite.Tests;

public sealed class RetentionTests : LogFileTest
{
    private static readonly LogSettings Small = new() { KeepBytes = 1 << 20, Sync = false };

    [Theory]
    [InlineData(300, 50)]
    [InlineData(4200, 5)]
    [InlineData(30_000, 1)]
    public void A_file_should_stay_near_keep_bytes_and_hold_the_latest_entries(int bytes, int perCommit)
    {
        using var log = Open(settings: Small);
        var numbers = Enumerable.Range(1, 130 * perCommit).ToArray();
        foreach (var batch in numbers.Chunk(perCommit))
            Write(log, batch.Select(number => Entry(number, bytes) with { Stream = number % 3 == 0 ? Bob : Alice }));

        int[] kept = [.. Numbers(log).Concat(Numbers(log, Bob)).Order()];
        Assert.Equal(numbers.TakeLast(kept.Length), kept);
        Assert.InRange(log.Bytes, 0.85 * Small.KeepBytes, 1.1 * Small.KeepBytes);
        Assert.InRange(new FileInfo(PathOf("log")).Length, 0, 1.1 * Small.KeepBytes);
        Assert.InRange(new FileInfo(PathOf("log-wal")).Length, 0, 0.6 * Small.KeepBytes);
    }

    [Fact]
    public void Entries_that_were_written_together_should_leave_a_full_file_by_their_dates()
    {
        using var log = Open(settings: Small);
        Write(log, Entry(30, 200_000), Entry(10, 200_000), Entry(21, 200_000), Entry(20, 200_000) with { Stream = Bob });
        Write(log, Entry(31, 450_000));
        Assert.Equal([21, 30, 31], Numbers(log));
        Assert.Empty(Numbers(log, Bob));
    }

    [Fact]
    public void A_lowered_limit_should_be_reached_in_steps()
    {
        using (var large = Open())
            Write(large, Enumerable.Range(1, 120).Select(number => Entry(number, bytes: 100_000)));

        using var log = Open(settings: Small);
        var before = log.Bytes;
        Write(log);
        Assert.InRange(before - log.Bytes, 0.9 * Retention.MaxStepBytes, 1.1 * Retention.MaxStepBytes);
        Write(log);
        Assert.InRange(log.Bytes, Small.KeepBytes / 2, Small.KeepBytes);
    }

    [Fact]
    public void An_entry_beyond_keep_bytes_should_survive_its_own_commit()
    {
        using var log = Open(settings: Small);
        Write(log, Entry(1));
        Write(log, Entry(2, bytes: 17 << 20));
        Assert.Equal([2], Numbers(log));
        Write(log, Entry(3));
        Assert.Equal([3], Numbers(log));
    }

    [Fact]
    public void One_cursor_too_many_should_push_out_the_one_that_was_saved_longest_ago()
    {
        using var log = Open();
        Save(second: 1, 1, 2);
        Save(second: 2, Enumerable.Range(1, CursorTable.MaxCursors).Except([2]));
        Assert.Empty(Warnings);

        Save(second: 3, 0);
        Assert.Equal([2], Enumerable.Range(0, CursorTable.MaxCursors + 1).Where(name => log.ReadCursor(KeyOf(name)) is null));
        Assert.Contains("at most 4096 cursors", Assert.Single(Warnings));

        void Save(int second, params IEnumerable<int> names) =>
            log.Write(Nothing with { Cursors = names.ToDictionary(KeyOf, _ => new byte[1]) }, Second(second));

        static SubscriptionKey KeyOf(int name) => Billing with { Name = $"{name}" };
    }
}
