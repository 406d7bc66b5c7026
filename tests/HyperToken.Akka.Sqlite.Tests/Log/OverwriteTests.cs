using System.Text;
using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Sqlite.Log;
using Microsoft.Data.Sqlite;

namespace HyperToken.Sqlite.Tests;

/// <summary>A purge of Alice's durable messages leaves none of their bytes in the files, and keeps Bob's.</summary>
public sealed class OverwriteTests : LogFileTest
{
    private const string Secret = "#secret#";

    private static readonly Dictionary<StreamId, byte[]?> Streams = new() { [Alice] = [1], [Bob] = [2] };

    /// <summary>Deletions at random places make SQLite move the remaining rows between pages.</summary>
    [UnixTheory]
    [InlineData(50)]
    [InlineData(100)]
    [InlineData(300)]
    [InlineData(1_000)]
    [InlineData(5_000)]
    [InlineData(30_000)]
    public void No_copy_of_a_moved_message_should_remain(int maxBytes)
    {
        var random = new Random(maxBytes);
        using var log = Open();
        List<LogEntry> held = [];
        for (var round = 0; round < 40; round++)
        {
            LogEntry[] added = [.. Enumerable.Range((round * 50) + 1, 50).Select(number => NewEntry(number, random.Next(20, maxBytes)))];
            LogEntry[] removed = [.. held.Where(_ => random.Next(10) == 0)];
            log.Durable.Write(new DurableBatch(added, removed, Streams), Instant.Zero);
            held = [.. held.Except(removed), .. added];
        }

        Purge(log, held.Where(entry => entry.Stream == Alice));

        Assert.Empty(FilesWithSecret("log"));
        Assert.Equal(held.Where(entry => entry.Stream == Bob).Select(Describe), log.Durable.Read(Bob, 0, int.MaxValue).Select(Describe));
        Assert.Empty(Warnings);
        AssertIsSound(log);

        // This writes most pages again, from SQLite's cache if they are there.
        log.Durable.Write(new DurableBatch(Added: [], [.. held.Where(entry => entry.Last % 20 == 0)], Streams), Instant.Zero);
        Assert.Empty(FilesWithSecret("log"));
    }

    [UnixFact]
    public void Commits_before_and_after_a_purge_should_survive_a_crash()
    {
        using var log = Open();
        Add(log, NewEntry(1), NewEntry(2));
        Purge(log, [NewEntry(1)]);
        Add(log, NewEntry(4));

        File.Copy(PathOf("log"), PathOf("copy"));
        File.Copy(PathOf("log-wal"), PathOf("copy-wal"));

        using var copy = Open("copy");
        Assert.Equal([2ul, 4ul], copy.Durable.Read(Bob, 0, int.MaxValue).Select(entry => entry.Last));
        Assert.Empty(copy.Durable.Read(Alice, 0, int.MaxValue));
    }

    [UnixFact]
    public void A_reader_should_keep_its_snapshot_and_only_delay_the_overwriting()
    {
        using var log = Open();
        Add(log, NewEntry(1));
        using (var reader = Connections.Create(PathOf("log"), SqliteOpenMode.ReadOnly))
        {
            reader.Open();
            reader.Run("BEGIN; SELECT count(*) FROM durable_entries");

            Purge(log, [NewEntry(1)]);

            Assert.Equal(1, reader.QueryInt64($"SELECT count(*) FROM durable_entries WHERE instr(bytes, CAST('{Secret}' AS BLOB))"));
            Assert.Contains("another program reads it", Assert.Single(Warnings));
        }

        log.Write(Nothing, Second(10));

        Assert.Empty(FilesWithSecret("log"));
    }

    [SmallDiskTheory]
    [InlineData(1_000, true)]
    [InlineData(100_000, true)]
    [InlineData(1_500_000, false)]
    public void A_purge_should_work_on_a_full_disk_and_overwrite_what_the_wal_file_has_room_for(int bytes, bool isOverwritten)
    {
        using var disk = new SmallDisk(PathOf("disk"));
        LogEntry[] entries = [.. Enumerable.Range(0, 1_500_000 / bytes).Select(index => NewEntry((2 * index) + 1, bytes))];
        using (var first = Open("disk/log"))
            Add(first, entries);

        using var log = Open("disk/log");
        disk.Fill();

        Purge(log, entries);

        Assert.Empty(log.Durable.Read(Alice, 0, int.MaxValue));
        Assert.Equal(isOverwritten, FilesWithSecret("disk/log") is []);
        Assert.Equal(isOverwritten, Warnings is []);
    }

    /// <summary>Odd numbers are Alice's, and consist of the secret.</summary>
    private static LogEntry NewEntry(int number, int bytes = 300) => number % 2 == 0
        ? Entry(number, bytes) with { Stream = Bob }
        : Entry(number) with { Bytes = Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat(Secret, bytes / Secret.Length))) };

    private static void Add(SqliteLog log, params LogEntry[] entries) =>
        log.Durable.Write(new DurableBatch(entries, Removed: [], Streams), Instant.Zero);

    private static void Purge(SqliteLog log, IEnumerable<LogEntry> entries) =>
        log.Durable.Write(new DurableBatch(Added: [], [.. entries], Streams) { EndsPurge = true }, Instant.Zero);

    private string[] FilesWithSecret(string name) => Array.FindAll(
        [name, $"{name}-wal"], file => File.ReadAllBytes(PathOf(file)).AsSpan().IndexOf(Encoding.ASCII.GetBytes(Secret)) >= 0);
}
