using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Sqlite.Log;
using HyperToken.Storage;
using Microsoft.Data.Sqlite;

namespace HyperToken.Sqlite.Tests;

/// <summary>A log on a disk that is much smaller than <c>keep-bytes</c>.</summary>
public sealed class SmallDiskTests : LogPeerTest
{
    private const string Log = "disk/log";
    private int _last;

    [SmallDiskFact]
    public async Task Publishing_should_never_fail_when_the_log_fills_its_own_disk()
    {
        using var disk = new SmallDisk(PathOf("disk"));
        string[] texts = [.. Enumerable.Range(0, 1200).Select(number => $"{number}".PadRight(10_000))];
        foreach (var life in texts.Chunk(600))
        {
            var peer = await StartAsync(Log);
            await PublishAsync(peer, life);
            await StopAsync(peer);
        }

        var kept = await KeptInAsync(Log);
        Assert.Equal(texts.TakeLast(kept.Count), kept);
        Assert.InRange(kept.Count, 200, 400);
    }

    [SmallDiskTheory]
    [InlineData(300, 40)]
    [InlineData(4200, 5)]
    [InlineData(500_000, 1)]
    [InlineData(2000, 5000)]
    public void A_log_should_keep_the_latest_entries_that_fit_and_warn_once(int bytes, int perCommit)
    {
        using var disk = new SmallDisk(PathOf("disk"));
        using var log = Open(Log);
        Append(log, 3 * SmallDisk.Bytes, bytes, perCommit);
        AssertEndsWithLatest(log);
        Assert.InRange(log.Bytes, 0.5 * SmallDisk.Bytes, SmallDisk.Bytes);
        Assert.Contains("less than keep-bytes", Assert.Single(Warnings));
    }

    [SmallDiskTheory]
    [Trait("Category", "Slow")]
    [InlineData(1)]
    [InlineData(2)]
    public void No_write_should_fail_with_mixed_sizes_many_streams_and_another_program_that_comes_and_goes(int seed)
    {
        using var disk = new SmallDisk(PathOf("disk"));
        using var log = Open(Log);
        var random = new Random(seed);
        Append(log, 1 << 20);
        for (var step = 0; step < 300; step++)
        {
            if (random.Next(10) == 0)
                (random.Next(2) == 0 ? disk.Fill : (Action)disk.Free)();

            var bytes = random.GetItems([30, 300, 4200, 9000, 100_000], 1)[0];
            var entries = Enumerable.Range(0, random.Next(1, bytes < 1000 ? 300 : 9))
                .Select(_ => Entry(++_last, bytes) with { Stream = new(7, (ulong)random.Next(200)) }).ToArray();
            log.Write(Nothing with { Entries = entries }, Second(step));
            Assert.Equal(_last, Numbers(log, entries[^1].Stream)[^1]);
        }

        AssertIsSound(log);
    }

    [SmallDiskFact]
    public void A_log_should_keep_its_size_while_another_program_fills_the_disk_and_grow_afterwards()
    {
        using var disk = new SmallDisk(PathOf("disk"));
        using var log = Open(Log);
        Append(log, 1 << 20, perCommit: 100);
        var before = Numbers(log).Length;
        for (var round = 0; round < 100; round++)
        {
            disk.Fill();
            Append(log, 20_000);
            Assert.InRange(Numbers(log).Length, 0.75 * before, _last);
        }

        disk.Free();
        var first = Numbers(log)[0];
        Append(log, 1 << 20);
        Assert.Equal(first, Numbers(log)[0]);
        AssertEndsWithLatest(log);
    }

    [SmallDiskFact]
    public void A_log_without_any_room_should_fail_and_delete_nothing()
    {
        using var disk = new SmallDisk(PathOf("disk"));
        using (var earlier = Open(Log))
            Append(earlier, 1 << 20);

        disk.Fill();
        using var log = Open(Log);
        var batch = Nothing with { Entries = [Entry(_last + 1), Entry(_last + 2, bytes: 200_000)] };
        for (var attempt = 0; attempt < 3; attempt++)
            Assert.Contains("the disk is full", Assert.Throws<LogFileException>(() => log.Write(batch, Instant.Zero)).Message);

        disk.Free();
        log.Write(batch, Instant.Zero);
        Assert.Equal(Enumerable.Range(1, _last + 2), Numbers(log));
    }

    [SmallDiskFact]
    public void An_entry_that_cannot_fit_should_fail_once_and_neither_empty_nor_block_the_log()
    {
        using var disk = new SmallDisk(PathOf("disk"));
        using var log = Open(Log);
        Append(log, 1 << 20);
        var batch = Nothing with { Entries = [Entry(_last + 1, SmallDisk.Bytes), Entry(_last + 2)] };
        Assert.Throws<LogFileException>(() => log.Write(batch, Instant.Zero));
        log.Write(batch, Instant.Zero);
        Assert.Equal([.. Enumerable.Range(1, _last), _last + 2], Numbers(log));
        Assert.Contains("leaves out", Assert.Single(Warnings));
    }

    [SmallDiskTheory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_log_should_remove_more_than_its_wal_file_holds(bool isForgotten)
    {
        using var disk = new SmallDisk(PathOf("disk"));
        using var log = Open(Log, new LogSettings { KeepFor = TimeSpan.FromMinutes(1), Sync = false });
        Append(log, SmallDisk.Bytes);
        for (var minute = 0; minute < (isForgotten ? 1 : 60); minute++)
            log.Write(Nothing with { Forgotten = isForgotten ? [Alice] : [] }, Second(60 * minute));

        Assert.Empty(Numbers(log));
    }

    [SmallDiskTheory]
    [InlineData(1000, 1024)]
    [InlineData(1000, 100)]
    [InlineData(100_000, 1024)]
    [InlineData(30_000, 100)]
    public void A_file_that_has_filled_its_disk_without_a_reserve_should_keep_its_entries_and_go_on(int bytes, int checkpointPages)
    {
        using var disk = new SmallDisk(PathOf("disk"));
        FillWithoutReserve(bytes, checkpointPages);
        using var log = Open(Log);
        Assert.Equal(Enumerable.Range(3, _last - 2), Numbers(log));

        Append(log, SmallDisk.Bytes, bytes, perCommit: 1);
        AssertEndsWithLatest(log);
        Assert.Equal([1, 2, 3], log.ReadCursor(Billing));
    }

    [SmallDiskFact]
    public void A_rescue_that_another_program_has_interrupted_should_go_on_at_the_next_start()
    {
        using var disk = new SmallDisk(PathOf("disk"));
        FillWithoutReserve(bytes: 30_000, checkpointPages: 100);
        Assert.True(WalRescue.TryBegin(PathOf(Log)));
        disk.Fill();
        Assert.Throws<LogFileException>(() => Open(Log));

        disk.Free();
        using var log = Open(Log);
        Assert.Equal(Enumerable.Range(3, _last - 2), Numbers(log));
        AssertIsSound(log);
    }

    [SmallDiskFact]
    public void A_filled_file_should_be_left_alone_while_another_program_reads_it()
    {
        using var disk = new SmallDisk(PathOf("disk"));
        FillWithoutReserve(bytes: 1000, checkpointPages: 100);
        using var reader = Connections.Create(PathOf(Log), SqliteOpenMode.ReadOnly);
        reader.Open();
        reader.Run("SELECT count(*) FROM entries");

        using var log = Open(Log);
        Assert.Contains("while another program reads it", Assert.Single(Warnings));
        Assert.Equal(Enumerable.Range(3, _last - 2), Numbers(log));
    }

    /// <summary>That version commits until the -wal file has taken the space that a checkpoint would need.</summary>
    private void FillWithoutReserve(int bytes, int checkpointPages)
    {
        CreateOldFile(Log);
        using var connection = Connections.Create(PathOf(Log));
        using var sql = new Statements(connection);
        connection.Open();
        connection.Run($"PRAGMA page_size = 8192; VACUUM; PRAGMA journal_mode = WAL; PRAGMA wal_autocheckpoint = {checkpointPages}");
        var entries = new EntryTable(sql, Warnings.Add);
        entries.SeedIds(Instant.Zero);
        Assert.Throws<SqliteException>(void () =>
        {
            for (_last = 4; ; _last++)
                entries.Add(Entry(_last + 1, bytes));
        });
    }

    private void Append(SqliteLog log, int total, int bytes = 1000, int perCommit = 10)
    {
        foreach (var numbers in Enumerable.Range(_last + 1, total / bytes).Chunk(perCommit))
        {
            Write(log, numbers.Select(number => Entry(number, bytes)));
            _last = numbers[^1];
        }
    }

    private void AssertEndsWithLatest(SqliteLog log)
    {
        var kept = Numbers(log);
        Assert.NotEmpty(kept);
        Assert.Equal(Enumerable.Range(_last - kept.Length + 1, kept.Length), kept);
        AssertIsSound(log);
    }
}
