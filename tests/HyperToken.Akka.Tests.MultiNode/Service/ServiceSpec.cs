using System.Diagnostics;
using HyperToken.MultiNode.Kit;
using Xunit.Sdk;

namespace HyperToken.MultiNode.Service;

/// <summary>
/// Operates a service of several nodes from outside. Unlike a <see cref="MultiNodeSpec"/>, it outlives their processes and can start new
/// ones.
/// </summary>
/// <param name="logs">The folder for the logs of the nodes.</param>
/// <param name="output">Gets the spec's figures.</param>
/// <param name="nodes">The number of nodes, up to five.</param>
internal abstract class ServiceSpec(string logs, TextWriter output, int nodes = 3)
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(20);

    public static IReadOnlyList<string> Names { get; } = ["first", "second", "third", "fourth", "fifth"];

    protected IReadOnlyList<ServiceNode> Nodes { get; } = [.. Names.Take(nodes).Select(name => new ServiceNode(name, logs))];

    public async Task<SpecResult> RunAsync()
    {
        var clock = Stopwatch.StartNew();
        try
        {
            await OperateAsync();
            return new SpecResult(GetType().Name, clock.Elapsed, Failure: null);
        }
        catch (XunitException failure)
        {
            return new SpecResult(GetType().Name, clock.Elapsed, $"{failure.Message}\nLogs: {logs}");
        }
        finally
        {
            await KillAllAsync();
        }
    }

    protected abstract Task OperateAsync();

    /// <summary>Is called again and again while the spec waits.</summary>
    protected virtual void OnTick()
    {
    }

    protected Task KillAllAsync() => Task.WhenAll(Nodes.Select(node => node.KillAsync()));

    /// <summary>Starts a new cluster, and waits until all nodes are ready.</summary>
    protected Task StartAllAsync(Func<ServiceNode, string> settingsOf)
    {
        foreach (var node in Nodes)
            node.Start(seedNodes: [Nodes[0]], settingsOf(node));

        return UntilAsync("all nodes are ready", () => Nodes.All(node => node.IsReady));
    }

    /// <summary>Waits until the named subscription of every node has received some messages.</summary>
    protected async Task UntilReceivedAsync(IReadOnlyList<Number> numbers)
    {
        foreach (var node in Nodes)
        {
            foreach (var number in numbers.Where(node.Named.Lacks))
                await UntilAsync($"{node} hears {number}", () => !node.Named.Lacks(number));
        }
    }

    protected async Task UntilAsync(string goal, Func<bool> isReached)
    {
        for (var waited = TimeSpan.Zero; waited < WaitTimeout; waited += Tick)
        {
            ReadReports();
            OnTick();
            if (isReached())
                return;

            await Task.Delay(Tick);
        }

        Assert.Fail($"Not within {WaitTimeout.TotalMinutes} minutes: {goal}.");
    }

    protected void ReadReports()
    {
        foreach (var node in Nodes)
            node.ReadReports();
    }

    protected void Print(string line) => output.WriteLine($"{GetType().Name}: {line}");

    /// <summary>Lists a figure of each node.</summary>
    protected string PerNode(Func<ServiceNode, int> figure) => string.Join('/', Nodes.Select(figure));
}
