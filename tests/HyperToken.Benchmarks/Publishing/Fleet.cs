using System.Diagnostics;

namespace HyperToken.Benchmarks.Publishing;

/// <summary>The processes of one system: its nodes, and the server if it is NATS.</summary>
internal sealed class Fleet(Contender contender, PublishOptions options) : IDisposable
{
    private static readonly TimeSpan QuietPeriod = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan BusyPeriod = TimeSpan.FromSeconds(0.5);

    /// <summary>Turns the concurrent GC on, as in a typical service. This program turns it off for its other benchmarks.</summary>
    public static readonly Dictionary<string, string> RuntimeDefaults = new() { ["DOTNET_gcConcurrent"] = "1" };

    private readonly string _countersFile = SharedCounters.CreateFile(options.Nodes);
    private readonly List<ChildProcess> _nodes = [];
    private readonly List<string> _faults = [];
    private readonly ServerCertificate _certificate = new();
    private NatsServer? _server;
    private long _quietSince;

    public Contender Contender => contender;

    /// <summary>One description for each measurement with missing or duplicate messages, including the warm-up.</summary>
    public IReadOnlyList<string> Faults => _faults;

    public string ProcessIds =>
        $"publisher {_nodes[0].Id}, subscribers {string.Join(' ', _nodes.Skip(1).Select(node => node.Id))}"
        + (_server is null ? "" : $", server {_server.Id}");

    public async Task StartAsync(string? natsServer)
    {
        _server = contender.IsNats ? new NatsServer(natsServer!, _certificate) : null;
        var hocon = contender == Contender.PubSub ? $"{_certificate.AkkaRemoteHocon}\n{options.Hocon}" : options.Hocon;
        for (var node = 0; node < options.Nodes; node++)
        {
            string[] args = [PublishNode.Verb, contender.Name, $"{node}", $"{options.Nodes}", _countersFile, hocon];
            _nodes.Add(new ChildProcess(args, RuntimeDefaults));
        }

        var addresses = await AskAllAsync<string?>("address");
        await AskAllAsync<object?>($"join {(_server is null ? addresses[0] : await _server.UrlAsync())}");
        await AskAllAsync<object?>("greet");
    }

    public Task<string> CollectorAsync() => _nodes[0].AskAsync<string>("collector");

    public async Task<ResourceUsage> UsageAsync() => SumWithServer(await AskAllAsync<ResourceUsage>("used"));

    public double PeakMiB() => _nodes.Max(node => node.PeakBytes) / 1048576.0;

    public async Task<Figures> MeasureAsync(Case load, TimeSpan time)
    {
        // The time in which other systems were measured counts towards the quiet period.
        if (load.FollowsQuiet && QuietPeriod - Stopwatch.GetElapsedTime(_quietSince) is { Ticks: > 0 } rest)
            await Task.Delay(rest);
        if (load.FollowsBusy)
            await PublishAsync(Case.Batches, BusyPeriod);

        return await RunAsync(load, time);
    }

    /// <summary>Measures a case without its preceding quiet or busy period.</summary>
    public async Task<Figures> RunAsync(Case load, TimeSpan time)
    {
        var before = await AskAllAsync<ResourceUsage>("used");
        var cpuBefore = SumWithServer(before).CpuTime;
        var published = await PublishAsync(load, time);
        var after = await AskAllAsync<ResourceUsage>("used");
        var cpuTime = SumWithServer(after).CpuTime - cpuBefore;

        double deliveries = published.Sum(each => each.Received.Sum());
        var took = Stopwatch.GetElapsedTime(published.Min(each => each.Began), published.Max(each => each.Ended));
        var allocated = after.Zip(before, (end, start) => (end.Allocated - start.Allocated) / deliveries).ToArray();
        return new Figures
        {
            PerSecond = deliveries / took.TotalSeconds,
            CpuMicros = cpuTime.TotalMicroseconds / deliveries,
            AllocatedByPublishers = allocated.Take(published.Length).Sum(),
            AllocatedBySubscribers = load.AllPublish ? null : allocated.Skip(published.Length).Sum(),
            Delays = load.PerSecond is null ? [] : [.. (await AskAllAsync<double[]>("delays")).SelectMany(delays => delays).Order()],
        };
    }

    public void Dispose()
    {
        // Kill all nodes at once. Otherwise the last ones would log the loss of the first.
        _nodes.ForEach(node => node.Kill());
        _nodes.ForEach(node => node.Dispose());
        _server?.Dispose();
        _certificate.Dispose();
        File.Delete(_countersFile);
    }

    private async Task<Published[]> PublishAsync(Case load, TimeSpan time)
    {
        var publishers = _nodes.Take(load.AllPublish ? _nodes.Count : 1);
        var published = await Task.WhenAll(publishers.Select(node => node.AskAsync<Published>($"publish {load.Name} {time:c}")));
        _quietSince = Stopwatch.GetTimestamp();

        var gaps = published.SelectMany(each => each.Received, (each, received) => each.Sent - received).ToArray();
        var (missing, extra) = (gaps.Where(gap => gap > 0).Sum(), -gaps.Where(gap => gap < 0).Sum());
        if (missing + extra > 0)
            _faults.Add($"{contender.Title}, {load.Title}: {missing} deliveries are missing, and {extra} are too many.");

        return published;
    }

    private ResourceUsage SumWithServer(ResourceUsage[] nodes) => ResourceUsage.SumOf([.. nodes, new(_server?.CpuTime ?? TimeSpan.Zero)]);

    private Task<T[]> AskAllAsync<T>(string command) => Task.WhenAll(_nodes.Select(node => node.AskAsync<T>(command)));
}
