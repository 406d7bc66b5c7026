using System.Diagnostics;
using System.Text.Json;
using HyperToken.Benchmarks.Publishing;
using HyperToken.Tests.Shared;

namespace HyperToken.Benchmarks.Orders;

/// <summary>The result of one load. Costs are for one order, and CPU time is listed by process. Delays are sorted milliseconds.</summary>
internal sealed record OrderFigures(double PerSecond, double[] CpuMicros, MachineCounters Machine, double[] Delays)
{
    public double MedianDelay => Delays[Delays.Length / 2];

    public double P99Delay => Delays[Delays.Length * 99 / 100];
}

/// <summary>The processes and files of one system.</summary>
internal sealed class OrdersFleet : IDisposable
{
    /// <summary>Subscriptions need a moment to be known everywhere.</summary>
    public static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan BillingTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Without spinning, idle threads do not take the few cores from busy ones. Without PGO, the warm-up is shorter.</summary>
    private static readonly Dictionary<string, string> TunedRuntime = new(Fleet.RuntimeDefaults)
    {
        ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0",
        ["DOTNET_TieredPGO"] = "0",
        ["DOTNET_SYSTEM_GLOBALIZATION_INVARIANT"] = "1",
    };

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hypertoken-orders");
    private readonly List<ChildProcess> _nodes = [];
    private readonly List<NatsServer> _servers = [];
    private readonly ServerCertificate _certificate = new();
    private readonly string _countersFile;
    private readonly SharedCounters _counters;
    private readonly Ledger _ledger;

    public OrdersFleet(int nodes)
    {
        _countersFile = SharedCounters.CreateFile(nodes);
        _counters = new SharedCounters(_countersFile, nodes);
        _ledger = new Ledger(_counters, node: 0);
    }

    /// <summary>The build of this program that the nodes run.</summary>
    public string Program { get; init; } = typeof(OrdersFleet).Assembly.Location;

    /// <summary>The nodes' environment variables.</summary>
    public IReadOnlyDictionary<string, string> Runtime { get; init; } = TunedRuntime;

    public string ProcessIds => string.Join(' ', _nodes.Select(node => node.Id));

    public double PeakMiB => _nodes.Max(node => node.PeakBytes) / 1048576.0;

    /// <summary>SQLite's write-ahead log is left out, because it does not grow with the orders.</summary>
    public double DiskBytesOfOrder => _folder.EnumerateFiles("*", SearchOption.AllDirectories)
        .Where(file => file.Exists && !file.Name.EndsWith("-wal", StringComparison.Ordinal))
        .Sum(file => (double)file.Length) / _ledger.Accepted;

    public async Task StartAsync(OrderSystem system, string? natsServer, OrdersOptions options)
    {
        string[] routes = [.. Enumerable.Range(0, system.Servers).Select(_ => $"nats://127.0.0.1:{Ports.Free()}")];
        foreach (var (i, route) in routes.Index())
        {
            string[] cluster = routes is [_] ? [] : ["--cluster_name", "c", "--cluster", route, "--routes", string.Join(',', routes)];
            var store = Path.Combine(_folder.FullName, $"{i}");
            _servers.Add(new NatsServer(natsServer!, _certificate, ["-n", $"s{i}", "-js", "-sd", store, .. cluster]));
        }

        var urls = await Task.WhenAll(_servers.Select(server => server.UrlAsync()));
        var firstPort = Ports.FreeInARow(_counters.Nodes);
        for (var node = 0; node < _counters.Nodes; node++)
        {
            var url = urls is [] ? null : urls[node % urls.Length];
            var setup = new NodeSetup(
                node, _counters.Nodes, _countersFile, _folder.FullName, firstPort, url, options.Hocon, options.IdleTopics);
            string[] args = [Program, OrdersNode.Verb, system.Column.Name, JsonSerializer.Serialize(setup)];
            _nodes.Add(new ChildProcess("dotnet", args, Runtime));
        }

        await AskAllAsync<object?>("ready");
    }

    public async Task<ResourceUsage> UsageAsync() =>
        ResourceUsage.SumOf([.. await AskAllAsync<ResourceUsage>("used"), .. _servers.Select(server => new ResourceUsage(server.CpuTime))]);

    public Task<OrderFigures> FloodAsync(TimeSpan time) => MeasureAsync($"flood {time:c}");

    public Task<OrderFigures> SteadyAsync(TimeSpan time) => MeasureAsync($"steady {time:c}");

    /// <summary>Returns the percentage of a core that a node takes without orders, with its share of the servers.</summary>
    public async Task<double> IdleAsync(TimeSpan time)
    {
        var before = await UsageAsync();
        await Task.Delay(time);
        return 100 * ((await UsageAsync()).CpuTime - before.CpuTime) / time / _nodes.Count;
    }

    public void Dispose()
    {
        // Kill all nodes at once. Otherwise the last ones would log the loss of the first.
        _nodes.ForEach(node => node.Kill());
        _nodes.ForEach(node => node.Dispose());
        _servers.ForEach(server => server.Dispose());
        _certificate.Dispose();
        _counters.Dispose();
        File.Delete(_countersFile);
        _folder.Delete(recursive: true);
    }

    private async Task<OrderFigures> MeasureAsync(string command)
    {
        var accepted = _ledger.Accepted;
        var machine = MachineCounters.Read();
        var cpu = CpuTimes();
        var clock = Stopwatch.StartNew();
        await AskAllAsync<object?>(command);
        var deadline = clock.Elapsed + BillingTimeout;
        while (_ledger.Backlog > 0 && clock.Elapsed < deadline)
            await Task.Delay(5);

        double orders = _ledger.Accepted - accepted;
        var figures = new OrderFigures(
            orders / clock.Elapsed.TotalSeconds,
            [.. CpuTimes().Zip(cpu, (after, before) => (after - before).TotalMicroseconds / orders)],
            MachineCounters.Read().PerOrderSince(machine, orders),
            [.. (await AskAllAsync<double[]>("delays")).SelectMany(delays => delays).Order()]);
        return _ledger.Backlog == 0
            ? figures
            : throw new InvalidOperationException($"{_ledger.Accepted} orders were accepted, but {_ledger.Billed} were billed.");
    }

    private TimeSpan[] CpuTimes() => [.. _nodes.Select(node => node.CpuTime), .. _servers.Select(server => server.CpuTime)];

    private Task<T[]> AskAllAsync<T>(string command) => Task.WhenAll(_nodes.Select(node => node.AskAsync<T>(command)));
}
