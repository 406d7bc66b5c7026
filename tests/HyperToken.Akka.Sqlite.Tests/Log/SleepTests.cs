using System.Collections.Concurrent;
using System.Threading.Channels;
using HyperToken.Common;
using HyperToken.Peers;

namespace HyperToken.Sqlite.Tests;

/// <summary>A machine with two peers is suspended for longer than they keep anything.</summary>
public sealed class SleepTests : LogPeerTest
{
    [LinuxFact]
    public Task A_backlog_in_a_file_should_outlast_the_sleep() => SleepWithBacklogAsync("log");

    [LinuxFact]
    public Task A_backlog_in_memory_should_outlast_the_sleep() => SleepWithBacklogAsync(file: null);

    private async Task SleepWithBacklogAsync(string? file)
    {
        var reader = await StartAsync(file);
        var publisher = await StartAsync(file: null, reader);
        var events = new ConcurrentQueue<IPeerEvent>();
        await reader.SubscribeAsync(events.Enqueue);
        var heard = Channel.CreateUnbounded<string>();
        var isAwake = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await reader.SubscribeNamedAsync(
            "billing",
            SubscriptionStart.Beginning,
            async each =>
            {
                heard.Writer.TryWrite(TextOf(each.Message));
                await isAwake.Task;
            },
            gap => heard.Writer.TryWrite($"{gap}"));
        string[] texts = [.. Enumerable.Range(1, 2_000).Select(number => $"{number}")];
        await PublishAsync(publisher, texts);
        await Poll.UntilAsync(() => events.OfType<MessageReceived>().Count() == texts.Length, "all messages have arrived");

        var clock = Actors.HyperToken().Clock;
        clock.BootTime = () => BootClock.Read() + TimeSpan.FromDays(3);
        await Poll.UntilAsync(() => clock.Now - Overlay.Instant.Zero > TimeSpan.FromDays(2), "the sleep is noticed");
        await PublishAsync(publisher, "later");
        await Poll.UntilAsync(() => events.OfType<MessageReceived>().Count() > texts.Length, "the later message has arrived");
        isAwake.SetResult();

        // An attempt that the sleep has interrupted may be repeated.
        var distinct = new List<string>();
        while (distinct.LastOrDefault() != "later")
        {
            var text = await heard.Reader.ReadAsync().AsTask().WaitAsync(Poll.Timeout);
            if (!distinct.Contains(text))
                distinct.Add(text);
        }

        Assert.Equal([.. texts, "later"], distinct);
        Assert.Empty(events.OfType<MessagesPossiblyMissed>());
    }
}
