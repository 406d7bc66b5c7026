using HyperToken.Sqlite.Log;
using HyperToken.Storage;
using Microsoft.Data.Sqlite;

namespace HyperToken.Sqlite.Tests;

/// <summary>Log files that are damaged, deleted, copied, full, or not log files at all.</summary>
public sealed class FileTroubleTests : LogFileTest
{
    [Fact]
    public void A_file_that_cannot_be_used_should_be_refused_with_a_reason_and_left_alone()
    {
        File.WriteAllText(PathOf("letter"), "Dear Bob");
        Run("CREATE TABLE orders (id)", "shop");
        new SqliteClaims(PathOf("claims")).Dispose();
        Open("later").Dispose();
        var sound = File.ReadAllBytes(PathOf("later"));
        Run("PRAGMA user_version = 2", "later");
        File.WriteAllBytes(PathOf("cut"), sound[..10_000]);

        // Root ignores permissions. This byte of the header has the same effect for every user.
        File.WriteAllBytes(PathOf("protected"), [.. sound[..18], 3, .. sound[19..]]);
        var before = Contents();

        AssertRefused("letter", "holds something else. Name another file");
        AssertRefused("shop", "is a database of another program");
        AssertRefused("claims", "is a file of claims, not a log file");
        AssertRefused("later", "in format 2; this one knows formats up to 1");
        AssertRefused("cut", "it is damaged. Stop the peer, move the file away");
        AssertRefused("protected", "it is read-only");
        AssertRefused(Path.Combine("missing", "log"), "its folder does not exist");
        AssertRefused("", "it is a folder");
        Assert.Equal(before, Contents());

        Dictionary<string, byte[]> Contents() => Directory.GetFiles(Folder).ToDictionary(path => path, File.ReadAllBytes);
    }

    [Fact]
    public void A_second_peer_should_be_refused_but_a_reader_should_keep_no_peer_out()
    {
        using var reader = Connections.Create(PathOf("log"));
        using (var first = Open())
        {
            AssertRefused("log", "it is in use. Give each peer a file of its own");
            Write(first, Entry(1));
            reader.Open();
            reader.Run("BEGIN; SELECT * FROM entries");
        }

        using var next = Open();
        Write(next, Entry(2));
        Assert.Equal([1, 2], Numbers(next));
    }

    [Fact]
    public void A_damaged_row_should_count_as_missing_until_it_is_written_again()
    {
        using (var sound = Open())
            Write(sound, Entry(1), Entry(2), Entry(3));

        FlipBitIn("message 2"u8);
        using var log = Open();
        Assert.Equal([1, 3], Numbers(log));
        Assert.Contains("damaged row (messages 2 to 2", Assert.Single(Warnings));
        Write(log, Entry(2));
        Assert.Equal([1, 2, 3], Numbers(log));
    }

    [Fact]
    public void A_flipped_bit_anywhere_should_never_change_an_entry()
    {
        var entries = Enumerable.Range(1, 200).Select(number => Entry(number, bytes: 20)).ToArray();
        using (var log = Open())
            Write(log, entries);

        var (sound, written, random) = (File.ReadAllBytes(PathOf("log")), entries.Select(Describe).ToHashSet(), new Random(1));
        foreach (var place in random.GetItems(Enumerable.Range(0, sound.Length).Where(each => sound[each] != 0).ToArray(), 50).Distinct())
        {
            File.WriteAllBytes(
                PathOf($"{place}"), [.. sound[..place], (byte)(sound[place] ^ (1 << random.Next(8))), .. sound[(place + 1)..]]);
            try
            {
                using var log = Open($"{place}");
                Assert.Subset(written, log.Read(Alice, 0, int.MaxValue).Select(Describe).ToHashSet());
                log.LastBefore(Alice, Second(100));
                log.Write(Nothing, Second(1_000_000));
            }
            catch (LogFileException failure)
            {
                Assert.Matches("damaged|another file", failure.Message);
            }
        }

        Assert.NotEmpty(Warnings);
    }

    [LinuxTheory]
    [InlineData("log", false)]
    [InlineData("log", true)]
    [InlineData("log-wal", false)]
    public void A_file_that_is_deleted_in_use_should_fail_until_the_next_start(string name, bool isReplaced)
    {
        using (var log = Open())
        {
            Write(log, Entry(1));
            File.Delete(PathOf(name));
            if (isReplaced)
                File.WriteAllBytes(PathOf(name), []);

            Assert.Contains(
                "deleted, moved or replaced. Restart the peer", Assert.Throws<LogFileException>(() => Write(log, Entry(2))).Message);
            Assert.Throws<LogFileException>(() => Numbers(log));
        }

        using var next = Open();
        Write(next, Entry(3));
        Assert.Equal(name == "log" ? [3] : [1, 3], Numbers(next));
    }

    [LinuxFact]
    public void A_copy_of_a_file_in_use_should_lack_the_latest_commits_only_without_its_wal_file()
    {
        using (var earlier = Open())
            Write(earlier, Entry(1));

        using var log = Open();
        Write(log, Entry(2));
        Run($"VACUUM INTO '{PathOf("backup")}'");
        File.Copy(PathOf("log"), PathOf("without"));
        File.Copy(PathOf("log"), PathOf("with"));
        File.Copy(PathOf("log-wal"), PathOf("with-wal"));
        Write(log, Entry(3));

        using SqliteLog backup = Open("backup"), with = Open("with"), without = Open("without");
        Assert.Equal([1, 2], Numbers(backup));
        Assert.Equal([1, 2], Numbers(with));
        Assert.Equal([1], Numbers(without));
    }

    [Fact]
    public void A_full_disk_should_fail_a_whole_batch_and_no_later_one()
    {
        using var log = Open();
        Write(log, Entry(5));
        log.Connection.Run("PRAGMA max_page_count = 1");
        var batch = Nothing with { Forgotten = [Alice], Entries = [Entry(1), Entry(2, bytes: 100_000)] };
        Assert.Contains("the disk is full", Assert.Throws<LogFileException>(() => log.Write(batch, Second(1))).Message);
        Assert.Equal([5], Numbers(log));

        log.Connection.Run("PRAGMA max_page_count = 1000");
        Write(log, [.. batch.Entries, Entry(5)]);
        Assert.Equal([1, 2, 5], Numbers(log));
    }

    [Fact]
    public void A_failure_after_a_statement_with_a_result_should_not_be_hidden() =>
        Assert.Throws<SqliteException>(() => Run("PRAGMA user_version; SELECT * FROM missing"));

    private void AssertRefused(string name, string reason)
    {
        var message = Assert.Throws<LogFileException>(() => Open(name)).Message;
        Assert.Contains(PathOf(name), message);
        Assert.Contains(reason, message);
    }
}
