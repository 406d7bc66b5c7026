extern alias specs;

using specs::HyperToken.MultiNode.Orders;
using specs::HyperToken.MultiNode.Service;

namespace HyperToken.EndToEnd.Tests;

/// <summary>Operates nodes of a <see cref="HostedProgram"/> as an orchestrator does, and collects what becomes of their orders.</summary>
internal sealed class HostedOrders : IAsyncDisposable
{
    public const int OrderLength = 2000;

    /// <summary>As in docs/recipes/cluster.md, but nodes that wait for a core must not end the cluster.</summary>
    public const string QuickDowning = "akka.cluster.split-brain-resolver { stable-after = 7 s, down-all-when-unstable = off }";

    /// <summary>On a busy machine, the largest backlog takes longer to order than one wait may last.</summary>
    private const int OrdersPerWait = 5000;

    private readonly MixedService _service = new();
    private readonly Dictionary<ServiceNode, (int Web, int Admin)> _ports = [];
    private readonly Dictionary<string, List<Report>> _reports = [];
    private bool _hasFiles;

    /// <summary>The options of the durable topic, for the nodes that start from now on.</summary>
    public string TopicOptions { get; set; } = "";

    /// <summary>Further HOCON for the nodes that start from now on.</summary>
    public string Settings { get; set; } = "";

    /// <inheritdoc cref="MixedService.CommandPrefixes"/>
    public Dictionary<ServiceNode, string[]> CommandPrefixes => _service.CommandPrefixes;

    public List<Report> Reported(string kind) => _reports.GetValueOrDefault(kind) ?? (_reports[kind] = []);

    /// <summary>Adds a node for each letter. Without files, the topic is declared to be in memory.</summary>
    public ServiceNode[] Add(string letters, bool hasFiles = false) => [.. letters.Select(letter =>
    {
        var node = _service.Add($"{letter}", hasFiles);
        _hasFiles = hasFiles;
        node.Observer = report => Reported(report.Kind).Add(report);
        _ports[node] = (Ports.Free(), Ports.Free());
        return node;
    })];

    public string AdminOf(ServiceNode node) => $"127.0.0.1:{_ports[node].Admin}";

    public string EventsOf(ServiceNode node) => $"http://127.0.0.1:{_ports[node].Web}{HostedProgram.Events}";

    public string FileOf(ServiceNode node) => _service.FileOf(node);

    public Task<bool> IsReadyAsync(ServiceNode node) => Readiness.PassesAsync(_ports[node].Web);

    public Task UntilLogsAsync(ServiceNode node, string text) =>
        _service.UntilAsync($"{node} logs '{text}'", () => MixedService.LogOf(node).Contains(text));

    /// <summary>Starts nodes together, and waits until they are members and pass <c>/ready</c>.</summary>
    public async Task StartAsync(ServiceNode[] nodes, ServiceNode seed, Libraries libraries = Libraries.Today)
    {
        foreach (var node in nodes)
        {
            _service.Start(node, libraries, seed, $$"""
                {{HostedProgram.Url}} = "http://127.0.0.1:{{_ports[node].Web}}"
                {{HostedProgram.AdminPort}} = {{_ports[node].Admin}}
                hypertoken.topics.durable = [{ topic = {{HostedProgram.Topic}}
                  {{(_hasFiles ? "" : "in-memory = on")}}
                  {{TopicOptions}}
                }]
                {{Settings}}
                """);
        }

        foreach (var node in nodes)
        {
            await UntilReportsAsync(node, "ready");
            await _service.UntilAsync(() => $"{node} passes /ready", () => IsReadyAsync(node));
        }
    }

    /// <summary>Creates the group that bills, and leaves it without a member, so that all later orders wait.</summary>
    public async Task HoldBillingAsync(ServiceNode node)
    {
        node.Bill(isOn: true);
        node.Bill(isOn: false);
        await UntilReportsAsync(node, "rests");
    }

    /// <summary>Gives each node some orders, and waits until all are accepted or refused.</summary>
    public Task OfferAsync(ServiceNode[] nodes, int each)
    {
        var total = Answered() + (nodes.Length * each);
        Array.ForEach(nodes, node => node.Publish(each, OrderLength));
        return _service.UntilAsync("every order is answered", () => Answered() == total);

        int Answered() => Reported("accepted").Count + Reported("refused").Count;
    }

    /// <summary>Gives each node some orders, and waits until all are accepted.</summary>
    public async Task OrderAsync(ServiceNode[] nodes, int each)
    {
        var refused = Reported("refused").Count;
        for (var left = each; left > 0; left -= OrdersPerWait)
            await OfferAsync(nodes, Math.Min(left, OrdersPerWait));

        Assert.Empty(Reported("refused").Skip(refused).Select(report => report.Text).Distinct());
    }

    /// <summary>Sends SIGTERM to nodes together, and waits until they have ended with exit code 0.</summary>
    public async Task TerminateAsync(params ServiceNode[] nodes)
    {
        Array.ForEach(nodes, node => node.MayEnd = true);
        await Task.WhenAll(nodes.Select(node => node.SignalAsync("TERM")));
        foreach (var node in nodes)
            Assert.True(await ExitCodeOfAsync(node) == 0, MixedService.LogOf(node));
    }

    /// <summary>Waits until a node has ended, and its log is complete.</summary>
    public async Task<int> ExitCodeOfAsync(ServiceNode node)
    {
        node.MayEnd = true;
        await _service.UntilAsync($"{node} has ended", () => node.HasEnded);
        var exitCode = await node.ExitCodeAsync();
        await node.KillAsync();
        return exitCode;
    }

    public Task UntilReportsAsync(ServiceNode node, string kind) =>
        _service.UntilAsync($"{node} reports '{kind}'", () => Reported(kind).Exists(report => report.Process == $"{node}"));

    /// <summary>Lets nodes bill, and waits until every order that was ever accepted is billed.</summary>
    public Task BillAllAsync(params ServiceNode[] nodes)
    {
        Array.ForEach(nodes, node => node.Bill(isOn: true));
        var unbilled = Reported("accepted").Select(report => report.Text).ToHashSet();
        var seen = 0;
        return _service.UntilAsync(() => $"{unbilled.Count} of {Reported("accepted").Count} accepted orders are not billed", () =>
        {
            for (var billed = Reported("billed"); seen < billed.Count; seen++)
                unbilled.Remove(billed[seen].Text);

            return Task.FromResult(unbilled.Count == 0);
        });
    }

    public ValueTask DisposeAsync() => _service.DisposeAsync();
}
