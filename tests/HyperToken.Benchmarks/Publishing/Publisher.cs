using System.Diagnostics;
using HyperToken.Benchmarks.Cluster;

namespace HyperToken.Benchmarks.Publishing;

/// <summary>Publishes a byte array or a <see cref="Payload.JsonOrder"/> to this node's topic.</summary>
internal delegate ValueTask Send(object message);

/// <summary>The result of one publishing node in one measurement.</summary>
/// <param name="Sent">The number of messages.</param>
/// <param name="Received">The number of messages that each subscriber received.</param>
/// <param name="Began">The timestamp of the first call.</param>
/// <param name="Ended">The timestamp at which the last subscriber had everything.</param>
internal sealed record Published(long Sent, long[] Received, long Began, long Ended);

/// <summary>Generates the load of one node, in the same way for every system.</summary>
internal sealed class Publisher(SharedCounters counters, int node, Send send)
{
    private static readonly TimeSpan GreetingInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Publishes greetings until all other nodes have received one. Not every system reports when a subscription is known everywhere.
    /// </summary>
    public async Task GreetAsync()
    {
        while (!counters.OthersThan(node).All(other => counters.IsGreeted(node, other)))
        {
            await send(Inbox.Stamped(sizeof(long), Inbox.Greeting));
            await Task.Delay(GreetingInterval);
        }
    }

    public async Task<Published> RunAsync(Case load, TimeSpan time)
    {
        var (window, began) = (new Window(counters, node, load.Bytes), Stopwatch.GetTimestamp());
        if (load.PerSecond is null)
            await Task.WhenAll(Enumerable.Range(0, load.Callers).Select(_ => Task.Run(() => CallAsync(load, window, began, time))));
        else
            await Task.WhenAll(await Task.Factory.StartNew(() => Pace(load, window, began, time), TaskCreationOptions.LongRunning));

        await window.DrainAsync();
        return new Published(window.Sent, window.Received, began, Stopwatch.GetTimestamp());
    }

    private static object Create(Case load, int number) => load.IsRecord ? Payload.Json.Create(number) : new byte[load.Bytes];

    private async Task CallAsync(Case load, Window window, long began, TimeSpan time)
    {
        var batch = new Task[load.Batch];
        var step = load.Batch > 1 ? load.Batch : window.Step;
        while (await window.WaitForCapacityAsync() && Stopwatch.GetElapsedTime(began) < time)
        {
            window.Add(step);
            if (load.Batch > 1)
            {
                for (var i = 0; i < step; i++)
                    batch[i] = send(Create(load, i)).AsTask();

                await Task.WhenAll(batch);
            }
            else
            {
                for (var i = 0; i < step; i++)
                    await send(Create(load, i));
            }
        }
    }

    /// <summary>
    /// Publishes at a fixed rate. This needs its own thread, because timers are too coarse. It does not await the calls, because a slow
    /// call would postpone the next messages and hide their latency (coordinated omission).
    /// </summary>
    private List<Task> Pace(Case load, Window window, long began, TimeSpan time)
    {
        var calls = new List<Task>();
        while (Stopwatch.GetElapsedTime(began) is var elapsed && elapsed < time)
        {
            while (calls.Count <= elapsed.TotalSeconds * load.PerSecond)
                calls.Add(send(Inbox.Stamped(load.Bytes, Stopwatch.GetTimestamp())).AsTask());

            Thread.Sleep(1);
        }

        window.Add(calls.Count);
        return calls;
    }
}
