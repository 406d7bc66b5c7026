using HyperToken.Messaging.Log;
using HyperToken.Sqlite.Log;

namespace HyperToken.Sqlite.Tests;

/// <summary>Entries expire by the time for which their file has been open, whatever the wall clock says.</summary>
public sealed class ClockTests : LogPeerTest
{
    private const int Hour = 3600;
    private const int Day = 24 * Hour;
    private static readonly LogSettings ForAnHour = new() { KeepFor = TimeSpan.FromHours(1), Sync = false };

    [Fact]
    public async Task A_peer_whose_clock_was_three_days_behind_at_its_start_should_keep_its_messages_over_a_restart()
    {
        string[] texts = [.. Enumerable.Range(1, 20).Select(number => $"{number}")];
        Actors.HyperToken().Clock.WallClock = new LateClock(TimeSpan.FromDays(3));
        var peer = await StartAsync("log");
        Actors.HyperToken().Clock.WallClock = TimeProvider.System;
        await PublishAsync(peer, texts);
        await StopAsync(peer);

        var next = await StartAsync("log");
        await PublishAsync(next, "later");
        Assert.Equal([.. texts, "later"], await KeptInAsync("log"));
        await ExpectAsync(await SubscribeAsync(next, SubscriptionStart.Beginning), [.. texts, "later"]);
    }

    [Theory]
    [InlineData(3 * Day, true)]
    [InlineData(-3 * Day, true)]
    [InlineData(3 * Day, false)]
    [InlineData(-3 * Day, false)]
    public void An_entry_should_stay_for_its_retention_time_when_the_clock_jumps(int jump, bool restarts)
    {
        var log = Open(settings: ForAnHour);
        Add(log, 1, second: 10 * Day);
        var now = Idle(log, 10 * Day, minutes: 30) + jump;
        if (restarts)
        {
            log.Dispose();
            log = Open(settings: ForAnHour);
        }

        using var last = log;
        Add(log, 2, now);
        now = Idle(log, now, minutes: 27);
        Assert.Equal([1, 2], Numbers(log));
        now = Idle(log, now, minutes: 6);
        Assert.Equal([2], Numbers(log));
        Idle(log, now, minutes: 30);
        Assert.Empty(Numbers(log));
    }

    [Fact]
    public void The_entries_of_an_older_file_should_count_as_written_when_it_is_first_opened()
    {
        CreateOldFile();
        using var log = Open(settings: ForAnHour);
        var now = Idle(log, 10 * Day, minutes: 59);
        Assert.Equal([3, 4], Numbers(log));
        Idle(log, now, minutes: 3);
        Assert.Empty(Numbers(log));
    }

    [Fact]
    public void An_entry_with_an_early_date_should_not_keep_other_streams_from_expiring()
    {
        using var log = Open(settings: ForAnHour);
        Add(log, 1, second: 10 * Day);
        var now = Idle(log, 10 * Day, minutes: 30);
        log.Write(Nothing with { Entries = [Entry(1) with { Stream = Bob }] }, Second(now));
        Idle(log, now, minutes: 33);
        Assert.Empty(Numbers(log));
        Assert.Equal([1], Numbers(log, Bob));
    }

    [Fact]
    public void A_full_file_should_keep_its_new_entries_when_the_clock_was_set_back()
    {
        var small = ForAnHour with { KeepBytes = 1 << 20 };
        using (var ahead = Open(settings: small))
            Write(ahead, Enumerable.Range(1, 100).Select(number => Entry(number, 10_000) with { Stream = Bob, At = Second(3 * Day) }));

        using var log = Open(settings: small);
        for (var number = 1; number <= 20; number++)
            Write(log, Entry(number, bytes: 10_000));

        Assert.Equal(Enumerable.Range(1, 20), Numbers(log));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_new_entry_should_not_inherit_the_age_of_deleted_ones_when_the_clock_was_set_back(bool areIdsReused)
    {
        using (var ahead = Open(settings: ForAnHour))
        {
            Add(ahead, 1, second: 10 * Day);
            Idle(ahead, 10 * Day, minutes: 50);
            if (areIdsReused)
            {
                using var sql = new Statements(ahead.Connection);
                var entries = new EntryTable(sql, Warnings.Add);
                entries.Remove(Alice);
                entries.Add(Entry(2));
            }
        }

        using var log = Open(settings: ForAnHour);
        if (!areIdsReused)
            log.Write(Nothing with { Forgotten = [Alice], Entries = [Entry(2)] }, Second(Day));

        Idle(log, Day, minutes: 59);
        Assert.Equal([2], Numbers(log));
    }

    [Fact]
    public void A_damaged_running_time_should_make_all_entries_new()
    {
        using (var sound = Open(settings: ForAnHour))
        {
            Add(sound, 1, second: 0);
            Idle(sound, 0, minutes: 50);
        }

        Run("UPDATE running_time SET micros = 100 * micros");
        using var log = Open(settings: ForAnHour);
        Idle(log, 0, minutes: 59);
        Assert.Equal([1], Numbers(log));
        Assert.Contains("damaged row (the ages", Assert.Single(Warnings));
    }

    private static void Add(SqliteLog log, int number, int second) =>
        log.Write(Nothing with { Entries = [Entry(number) with { At = Second(second) }] }, Second(second));

    /// <summary>Writes once a minute, as an idle peer does. Returns the second at which it ends.</summary>
    private static int Idle(SqliteLog log, int from, int minutes)
    {
        for (var minute = 0; minute <= minutes; minute++)
            log.Write(Nothing, Second(from + (60 * minute)));

        return from + (60 * minutes);
    }
}
