using System.Diagnostics;

namespace HyperToken.Benchmarks.Log;

/// <summary>
/// Fills a durable topic that has no subscription yet, and then lets a group work it off. Each of the three replicas is a process, so that
/// its memory can be measured. An order takes about 1 KB in the temporary folder.
/// </summary>
internal static class BacklogRun
{
    private const int DefaultOrders = 10_000_000, MaxOrders = 100_000_000, Reports = 10;
    private static readonly TimeSpan MaxStandstill = TimeSpan.FromMinutes(1);

    public static async Task<int> RunAsync(string[] args)
    {
        if (!CountArgument.TryRead(args, DefaultOrders, MaxOrders, out var orders))
        {
            await Console.Error.WriteLineAsync($"backlog takes the number of orders, from 1 to {MaxOrders}.");
            return 2;
        }

        var folder = Directory.CreateTempSubdirectory("hypertoken-log");
        try
        {
            using var publisher = new ChildProcess(BacklogNode.Verb, folder.FullName);
            var seed = (await StateOfAsync(publisher)).Address;
            using var worker = new ChildProcess(BacklogNode.Verb, folder.FullName, seed);
            using var third = new ChildProcess(BacklogNode.Verb, folder.FullName, seed);
            ChildProcess[] nodes = [publisher, worker, third];
            await Task.WhenAll(nodes.Select(StateOfAsync));

            Console.WriteLine("Memory is that of the publisher, the worker and the third replica.");
            await MeasureAsync("accepted", orders, nodes, (from, to) => publisher.DoAsync($"publish {from} {to - from}"));
            Console.WriteLine($"The files have {folder.GetFiles().Sum(file => file.Length) >> 20} MiB in all.");
            await worker.DoAsync($"work {orders}");
            await MeasureAsync("handled", orders, nodes, (_, to) => UntilHandledAsync(worker, to));
            return 0;
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static async Task MeasureAsync(string verb, long orders, ChildProcess[] nodes, Func<long, long, Task> advance)
    {
        var clock = Stopwatch.StartNew();
        for (var step = 1; step <= Reports; step++)
        {
            var count = orders * step / Reports;
            await advance(orders * (step - 1) / Reports, count);
            var memory = string.Join(", ", (await Task.WhenAll(nodes.Select(StateOfAsync))).Select(state => state.MiB));
            Console.WriteLine(FormattableString.Invariant($"{count:#,0} {verb} after {clock.Elapsed.TotalSeconds:0.0} s, in {memory} MiB"));
        }
    }

    private static async Task UntilHandledAsync(ChildProcess worker, long count)
    {
        var standstill = Stopwatch.StartNew();
        for (var handled = 0; handled < count;)
        {
            await Task.Delay(100);
            var state = await StateOfAsync(worker);
            if (state.Handled > handled)
                standstill.Restart();
            if (state.Faults > 0 || standstill.Elapsed > MaxStandstill)
                throw new InvalidOperationException($"The worker has a gap or an unmarked repetition, or stands still: {state}");
            handled = state.Handled;
        }
    }

    private static Task<BacklogNode.State> StateOfAsync(ChildProcess node) => node.AskAsync<BacklogNode.State>("state");
}
