namespace HyperToken.Sqlite.Tests;

/// <summary>Subscribers and files get messages that only a file still has.</summary>
public sealed class ReplayTests : LogPeerTest
{
    [Fact]
    public async Task A_named_subscription_should_go_on_after_a_restart()
    {
        var publisher = await StartAsync(file: null);
        var subscriber = await StartAsync("log", publisher);
        var heard = await SubscribeAsync(subscriber, SubscriptionStart.Now);
        await PublishAsync(publisher, "one", "two");
        await ExpectAsync(heard, "one", "two");
        await StopAsync(subscriber);
        await PublishAsync(publisher, "three");

        heard = await SubscribeAsync(await StartAsync("log", publisher), SubscriptionStart.Now);
        await PublishAsync(publisher, "four");
        await ExpectAsync(heard, "three", "four");
    }

    [Fact]
    public async Task A_damaged_cursor_should_be_a_gap()
    {
        var peer = await StartAsync("log");
        await SubscribeAsync(peer, SubscriptionStart.Now);
        await StopAsync(peer);
        Run("UPDATE cursors SET checksum = checksum + 1");

        await ExpectAsync(
            await SubscribeAsync(await StartAsync("log"), SubscriptionStart.Now),
            $"{new SubscriptionGap("", "billing", Publisher: null, Count: null)}");
    }

    [Fact]
    public async Task A_peer_that_is_disposed_should_keep_its_last_confirmations()
    {
        await using (var peer = await StartAsync("log"))
        {
            var heard = await SubscribeAsync(peer, SubscriptionStart.Now);
            await PublishAsync(peer, "one", "two");
            await ExpectAsync(heard, "one", "two");
        }

        var back = await StartAsync("log");
        var again = await SubscribeAsync(back, SubscriptionStart.Now);
        await PublishAsync(back, "three");

        // The handler had "two" a moment before it confirmed it.
        Assert.Contains(await again.ReadAsync().AsTask().WaitAsync(Poll.Timeout), (string[])["two again", "three"]);
    }

    [Fact]
    public async Task A_late_joiner_without_a_file_should_start_at_the_beginning_or_at_a_time()
    {
        // Peers exchange message ages, which are off by the network latency. So the start time lies far from every message.
        var clock = Actors.HyperToken().Clock;
        clock.WallClock = new LateClock(TimeSpan.FromHours(2));
        await ArchiveAsync("archive", "one");
        clock.WallClock = TimeProvider.System;
        await ArchiveAsync("archive", "two", "three");

        var late = await StartAsync(file: null, await StartAsync("archive"));
        await ExpectAsync(await SubscribeAsync(late, SubscriptionStart.At(DateTimeOffset.UtcNow.AddHours(-1)), "recent"), "two", "three");
        await ExpectAsync(await SubscribeAsync(late, SubscriptionStart.Beginning, "all"), "one", "two", "three");
    }

    [Fact]
    public async Task A_large_message_should_be_replayed_in_its_place()
    {
        string[] texts = ["before", string.Join(' ', Enumerable.Range(0, 400_000)), "after"];
        await ArchiveAsync("archive", texts);
        var late = await StartAsync(file: null, await StartAsync("archive"));
        await ExpectAsync(await SubscribeAsync(late, SubscriptionStart.Beginning), texts);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_file_should_fetch_what_it_lacks_after_a_downtime(bool wasDeleted)
    {
        var archive = await StartAsync("archive");
        var other = await StartAsync("log", archive);
        var publisher = await StartAsync(file: null, archive, other);
        await PublishAsync(publisher, "one");
        await UntilKeptAsync("log", "one");
        await StopAsync(other);
        await PublishAsync(publisher, "two", "three");
        await UntilKeptAsync("archive", "one", "two", "three");
        await StopAsync(publisher);
        await StopAsync(archive);
        if (wasDeleted)
            File.Delete(PathOf("log"));

        await StartAsync("log", await StartAsync("archive"));
        await UntilKeptAsync("log", "one", "two", "three");
    }

    [Fact]
    public async Task A_damaged_message_should_be_fetched_from_another_file()
    {
        string[] texts = ["pay Alice", "pay Bob", "pay Carol"];
        await ArchiveAsync("archive", texts);
        File.Copy(PathOf("archive"), PathOf("log"));
        FlipBitIn("pay Bob"u8);

        var damaged = await StartAsync("log", await StartAsync("archive"));
        await ExpectAsync(await SubscribeAsync(damaged, SubscriptionStart.Beginning), texts);
        await UntilKeptAsync("log", texts);
    }
}
