using HyperToken.Benchmarks.CutOff;
using HyperToken.Benchmarks.Publishing;

namespace HyperToken.Benchmarks.Backplanes;

/// <summary>The processes of one system: three nodes, and the server if it is Redis.</summary>
internal sealed class BackplaneFleet(string benchmark, Contender system) : IDisposable
{
    public const int Nodes = 3;

    private readonly string _countersFile = SharedCounters.CreateFile(Nodes);
    private readonly List<ChildProcess> _nodes = [];
    private RedisServer? _server;

    public Contender System => system;

    public ChildProcess First => _nodes[0];

    /// <param name="proxies">Proxies that can cut off the last node. They add a hop, so times are measured without them.</param>
    public async Task StartAsync(TcpProxies? proxies)
    {
        var first = proxies?.Add() ?? NodePorts.Direct();
        if (system == BackplaneRun.Redis)
            _server = await RedisServer.StartAsync(first.Inside);

        for (var node = 0; node < Nodes; node++)
            _nodes.Add(new ChildProcess([BackplaneProcess.Verb, benchmark, system.Name, $"{node}", _countersFile], Fleet.RuntimeDefaults));

        for (var node = 0; node < Nodes; node++)
        {
            var isLast = node == Nodes - 1;
            if (isLast)
                proxies?.MakeNewConnectionsCuttable();

            var own = node == 0 ? first : proxies?.Add() ?? NodePorts.Direct();
            await _nodes[node].DoAsync($"start {own.Inside} {own.Outside} {(_server is null || isLast ? first.Outside : first.Inside)}");
        }

        await AskAllAsync<object?>("greet");
    }

    public Task<T[]> AskAllAsync<T>(string command) => Task.WhenAll(_nodes.Select(node => node.AskAsync<T>(command)));

    public void Dispose()
    {
        _nodes.ForEach(node => node.Dispose());
        _server?.Dispose();
        File.Delete(_countersFile);
    }
}
