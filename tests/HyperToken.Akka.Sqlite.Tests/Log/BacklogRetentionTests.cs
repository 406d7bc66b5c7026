using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Sqlite.Log;

namespace HyperToken.Sqlite.Tests;

/// <summary>Retention with an <see cref="IEvictionPolicy"/>.</summary>
public sealed class BacklogRetentionTests : LogFileTest
{
    private static readonly LogSettings Small = new() { Sync = false, KeepBytes = 1 << 20, KeepFor = TimeSpan.FromMinutes(1) };

    [Fact]
    public void Awaited_entries_should_expire_only_after_they_are_confirmed()
    {
        using var log = Open(settings: Small);
        var policy = Fill(log, count: 20, isAwaited: number => number % 7 == 0);
        for (var minute = 1; minute < 5; minute++)
            log.Write(Nothing, Second(60 * minute));
        Assert.Equal([7, 14], Numbers(log));
        Assert.Equal(18, policy.Evicted.Count);

        log.EvictionPolicy = new Policy(number => number == 7);
        log.Write(Nothing, Second(300));
        Assert.Equal([7], Numbers(log));
    }

    [Fact]
    public void A_full_file_should_evict_other_entries_first_even_for_a_batch_beyond_its_budget()
    {
        using var log = Open(settings: Small);
        var policy = Fill(log, count: 4000, isAwaited: number => number % 10 == 0);
        Write(log, Entry(4001, bytes: 2 << 20));
        Write(log);

        Assert.Equal(Enumerable.Range(1, 400).Select(each => 10 * each), Numbers(log));
        Assert.InRange(log.Bytes, 0, Small.KeepBytes);
        Assert.InRange(policy.Questions, 4001, 4001 + 400);
    }

    [Fact]
    public void A_backlog_beyond_the_budget_should_lose_its_oldest_entries_and_report_each()
    {
        using var log = Open(settings: Small);
        var policy = Fill(log, count: 3000, isAwaited: _ => true);

        Assert.Equal(Enumerable.Range(1, 3000), policy.Evicted.Concat(Numbers(log)));
        Assert.InRange(log.Bytes, 0.8 * Small.KeepBytes, 1.1 * Small.KeepBytes);
    }

    [Fact]
    public void A_long_backlog_should_be_searched_over_several_commits_and_lose_nothing_meanwhile()
    {
        using (var large = Open())
            Write(large, Enumerable.Range(1, 30).Select(number => Entry(number, bytes: 1 << 20)));

        using var log = Open(settings: Small with { KeepBytes = 25 << 20 });
        var policy = new Policy(number => number <= 20);
        log.EvictionPolicy = policy;
        Write(log);
        Assert.Equal(Retention.MaxStepBytes >> 20, policy.Questions);

        for (var commit = 0; commit < 3; commit++)
            Write(log);
        Assert.Equal(21, policy.Evicted.Min());
        Assert.InRange(log.Bytes, 0, 25 << 20);
    }

    [SmallDiskTheory]
    [InlineData(10, true)]
    [InlineData(2, false)]
    public void A_full_disk_should_keep_a_backlog_while_it_fits(int every, bool fits)
    {
        using var disk = new SmallDisk(PathOf("disk"));
        using var log = Open("disk/log");
        var policy = Fill(log, count: 8000, isAwaited: number => number % every == 0);

        Assert.Equal(fits, !policy.Evicted.Exists(number => number % every == 0));
        Assert.Equal(Enumerable.Range(1, 8000), policy.Evicted.Union(Numbers(log)).Order());
    }

    private static Policy Fill(SqliteLog log, int count, Func<int, bool> isAwaited)
    {
        var policy = new Policy(isAwaited);
        log.EvictionPolicy = policy;
        foreach (var batch in Enumerable.Range(1, count).Chunk(20))
            Write(log, batch.Select(number => Entry(number, bytes: 1000)));
        return policy;
    }

    private sealed class Policy(Func<int, bool> isAwaited) : IEvictionPolicy
    {
        private readonly RangeSet _kept = new();

        public List<int> Evicted { get; } = [];

        public int Questions { get; private set; }

        public bool HasUnread(StreamId stream, ulong first, ulong last) => true;

        public ulong SkipKept(StreamId stream, ulong after) => _kept.EndOfRangeWith(after + 1) ?? after;

        public bool TryKeep(LogEntry entry, ulong after)
        {
            Questions++;
            if (!isAwaited((int)entry.Last))
                return false;
            _kept.Add(after + 1, entry.Last);
            return true;
        }

        public void OnEvicted(LogEntry entry) => Evicted.Add((int)entry.Last);
    }
}
