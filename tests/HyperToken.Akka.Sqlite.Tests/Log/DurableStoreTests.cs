using System.Text;
using System.Threading.Channels;
using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Sqlite.Log;

namespace HyperToken.Sqlite.Tests;

/// <summary>The durable topics in a log file.</summary>
public sealed class DurableStoreTests : LogPeerTest
{
    private static readonly LogSettings Small = new() { Sync = false, KeepBytes = 1 << 20, KeepFor = TimeSpan.FromMinutes(1) };

    [Fact]
    public void Changes_should_survive_a_restart_apart_from_the_broadcasts_of_an_older_file()
    {
        CreateOldFile();
        using (var log = Open())
        {
            Assert.Empty(log.Durable.ReadStreams());
            Assert.Empty(Held(log));
            Change(log, 1, added: Entries(1, 4));
            Change(log, 2, added: Entries(4, 2), removed: [Entry(2)]);
        }

        using var next = Open();
        Assert.Equal([1, 3, 4, 5], Held(next));
        Assert.Equal([2], Assert.Single(next.Durable.ReadStreams()));
        Assert.Equal(3ul, next.Durable.LastBefore(Alice, Second(4)).Number);

        Change(next, description: null);
        Assert.Empty(Held(next));
        Assert.Empty(next.Durable.ReadStreams());
        Assert.Equal([3, 4], Numbers(next));
    }

    [Fact]
    public void A_failed_write_should_change_nothing()
    {
        using var log = Open();
        log.Connection.Run("PRAGMA max_page_count = 30");
        Assert.ThrowsAny<IOException>(() => Change(log, 1, added: Entries(1, 1000)));
        Assert.Empty(Held(log));

        Change(log, 2, added: [Entry(1)]);
        Assert.ThrowsAny<IOException>(() => Change(log, 3, added: Entries(2, 1000), removed: [Entry(1)]));
        Assert.Equal([1], Held(log));
        Assert.Equal([2], Assert.Single(log.Durable.ReadStreams()));
    }

    [Fact]
    public void Damaged_rows_should_be_left_out_and_replaced()
    {
        using var log = Open();
        Change(log, 1, added: Entries(1, 3));
        Run("UPDATE durable_entries SET at = 0 WHERE last = 2; UPDATE durable_streams SET value = x'07'");
        Assert.Equal([1, 3], Held(log));
        Assert.Empty(log.Durable.ReadStreams());
        Assert.Equal(2, Warnings.Count);

        Change(log, 1, added: Entries(1, 3));
        Assert.Equal([1, 2, 3], Held(log));
    }

    [Theory]
    [InlineData("SELECT 1")]
    [InlineData("VACUUM")]
    [InlineData("UPDATE facts SET value = 0")]
    public void Durable_entries_should_neither_expire_nor_take_the_budget_of_broadcasts(string whileStopped)
    {
        using (var first = Open(settings: Small))
            Change(first, 1, added: Entries(1, 3000));

        Run(whileStopped);
        using var log = Open(settings: Small);
        FillWithBroadcasts(from: 1);
        Change(log, 1, removed: Entries(1, 2000));
        FillWithBroadcasts(from: 2001);
        for (var minute = 1; minute < 5; minute++)
            log.Write(Nothing, Second(60 * minute));

        Assert.Empty(Numbers(log));
        Assert.Equal(Enumerable.Range(2001, 1000), Held(log));

        void FillWithBroadcasts(int from)
        {
            foreach (var batch in Entries(from, 2000).Chunk(20))
                Write(log, batch);
            Assert.InRange(Numbers(log).Length, 300, 1000);
        }
    }

    [SmallDiskFact]
    public void A_full_disk_should_lose_its_broadcasts_then_refuse_and_recover_when_the_backlog_is_confirmed()
    {
        using var disk = new SmallDisk(PathOf("disk"));
        using var log = Open("disk/log");
        foreach (var batch in Entries(1, 5000).Chunk(20))
            Write(log, batch);

        var count = 0;
        Assert.ThrowsAny<IOException>(void () =>
        {
            for (; ; count += 10)
                Change(log, 1, added: Entries(count + 1, 10));
        });
        Assert.InRange(count, 2000, 4000);
        Assert.Equal(Enumerable.Range(1, count), Held(log));
        Assert.Empty(Numbers(log));

        log.Write(Nothing with { Cursors = new Dictionary<SubscriptionKey, byte[]> { [Billing] = new byte[30_000] } }, Instant.Zero);
        disk.Fill();
        Change(log, 2, removed: Entries(1, count));
        Change(log, 3, added: Entries(count + 1, 100));
        Assert.Equal(Enumerable.Range(count + 1, 100), Held(log));
        AssertIsSound(log);
    }

    [Fact]
    public async Task A_reader_should_follow_new_durable_messages_and_sort_old_ones_among_the_broadcasts()
    {
        using var log = Open();
        using var stop = new CancellationTokenSource();
        var heard = Channel.CreateUnbounded<string>();
        Write(log, Message(1), Message(3));
        var following = new LogFileReader(PathOf("log"), DateTimeOffset.UnixEpoch, OnMessage, Warnings.Add).ReadAsync(true, stop.Token);
        await ExpectAsync(heard, "1", "3");
        Change(log, 1, added: [Message(2), Message(4)]);
        await ExpectAsync(heard, "2", "4");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => following);

        Assert.Equal(["1", "2", "3", "4"], await KeptInAsync("log"));

        void OnMessage(EnvelopeBody message, DateTime at) => heard.Writer.TryWrite(TextOf(message));
    }

    private static LogEntry Message(int number)
    {
        var body = new EnvelopeBody(PeerId.Derive(1, 1), 1, (ulong)number, 0, "line", Encoding.UTF8.GetBytes($"{number}"));
        return Entry(number) with { Stream = StreamId.Of(body.Origin, body.Incarnation), Bytes = Envelope.Seal([body], proof: null).Bytes };
    }

    private static LogEntry[] Entries(int first, int count) => [.. Enumerable.Range(first, count).Select(number => Entry(number, 1000))];

    private static int[] Held(SqliteLog log) => [.. log.Durable.Read(Alice, 0, int.MaxValue).Select(entry => (int)entry.Last)];

    private static void Change(SqliteLog log, byte? description, LogEntry[]? added = null, LogEntry[]? removed = null)
    {
        var streams = new Dictionary<StreamId, byte[]?> { [Alice] = description is { } value ? [value] : null };
        log.Durable.Write(new DurableBatch(added ?? [], removed ?? [], streams), Instant.Zero);
    }
}
