using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using HyperToken.Benchmarks.Publishing;

namespace HyperToken.Benchmarks.Orders;

/// <summary>What a node is told on its command line. Akka nodes listen on consecutive ports, and clients of NATS have a server.</summary>
internal sealed record NodeSetup(
    int Node, int Nodes, string CountersFile, string Folder, int FirstPort, string? ServerUrl, string Hocon, int IdleTopics);

/// <summary>One process of an <see cref="OrdersFleet"/>. It accepts orders in the same way for every system.</summary>
internal sealed class OrdersNode(Ledger ledger, int nodes, Func<Order, Task> publish)
{
    public const string Verb = "orders-node";

    /// <summary>These three numbers are sums over all nodes.</summary>
    public const int Callers = 192, MaxBacklog = 4_096, SteadyRate = 300;

    public static Task<int> RunAsync(OrderSystem system, string json) => ChildProcess.ServeAsync(async () =>
    {
        var setup = JsonSerializer.Deserialize<NodeSetup>(json)!;
        var ledger = new Ledger(new SharedCounters(setup.CountersFile, setup.Nodes), setup.Node);
        var publish = system.Servers > 0 ? JetStreamShop.StartAsync(system, setup, ledger) : TopicsShop.StartAsync(system, setup, ledger);
        return new OrdersNode(ledger, setup.Nodes, await publish).AnswerAsync;
    });

    private static TimeSpan TimeOf(string text) => TimeSpan.Parse(text, CultureInfo.InvariantCulture);

    private async Task<object?> AnswerAsync(string[] command)
    {
        var clock = Stopwatch.StartNew();
        switch (command)
        {
            case ["ready"]:
                return null;
            case ["flood", var time]:
                await Task.WhenAll(Enumerable.Range(0, Callers / nodes).Select(_ => Task.Run(() => CallAsync(clock, TimeOf(time)))));
                return null;
            case ["steady", var time]:
                await Task.WhenAll(await Task.Factory.StartNew(() => Pace(clock, TimeOf(time)), TaskCreationOptions.LongRunning));
                return null;
            case ["used"]:
                return ResourceUsage.OfThisProcess();
            case ["delays"]:
                return ledger.TakeDelays().ToArray();
            default:
                throw new ArgumentException($"Unknown command: {string.Join(' ', command)}");
        }
    }

    private async Task CallAsync(Stopwatch clock, TimeSpan time)
    {
        while (clock.Elapsed < time)
            await (ledger.Backlog > MaxBacklog ? Task.Delay(5) : AcceptAsync(stamp: 0));
    }

    /// <summary>Does not await the calls, because a slow one would postpone the next orders and hide their delay.</summary>
    private List<Task> Pace(Stopwatch clock, TimeSpan time)
    {
        var calls = new List<Task>();
        while (clock.Elapsed is var elapsed && elapsed < time)
        {
            while (calls.Count < elapsed.TotalSeconds * SteadyRate / nodes)
                calls.Add(AcceptAsync(Stopwatch.GetTimestamp()));

            Thread.Sleep(2);
        }

        return calls;
    }

    private Task AcceptAsync(long stamp)
    {
        var customer = $"customer-{ledger.CountAccepted() % 997}";
        return publish(new Order(Guid.NewGuid(), customer, DateTimeOffset.UtcNow, [new("tea", 2, 4.5m), new("cup", 1, 12m)], stamp));
    }
}
