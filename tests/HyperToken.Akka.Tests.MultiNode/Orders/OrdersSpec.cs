using HyperToken.MultiNode.Service;
using HyperToken.Overlay;

namespace HyperToken.MultiNode.Orders;

/// <summary>Keeps three nodes of an <see cref="OrdersProgram"/> supplied with orders, and collects what becomes of them.</summary>
internal abstract class OrdersSpec(string logs, TextWriter output) : ServiceSpec(logs, output)
{
    /// <summary><c>files</c> gives each node a log file. <c>broadcast</c> omits the declaration, to show that the specs can fail.</summary>
    private static readonly string? Variant = Environment.GetEnvironmentVariable("HYPERTOKEN_ORDERS");

    private readonly Dictionary<string, List<Report>> _reports = [];
    private readonly string _logs = logs;
    private Instant _orderedAt;
    private double _due;

    protected static bool HasFiles => Variant == "files";

    protected abstract string Settings { get; }

    /// <summary>The nodes that get orders, and how many each gets in a second.</summary>
    protected (IReadOnlyList<ServiceNode> Nodes, int PerSecond) Load { get; set; } = ([], 0);

    protected List<Report> Reported(string kind) => _reports.GetValueOrDefault(kind) ?? (_reports[kind] = []);

    protected Task StartAsync(IReadOnlyList<ServiceNode> nodes, ServiceNode seed)
    {
        foreach (var node in nodes)
            Start(node, [seed]);

        return UntilAsync("the nodes are ready", () => nodes.All(IsReady));
    }

    protected bool IsReady(ServiceNode node) => Reported("ready").Exists(each => each.Process == $"{node}");

    /// <summary>The option that lets a durable topic work in the variant without log files.</summary>
    protected static string InMemory => $"in-memory = {(HasFiles ? "off" : "on")}";

    protected void Start(ServiceNode node, IEnumerable<ServiceNode> seeds)
    {
        if (node.Life == 0)
            Array.ForEach(Directory.GetFiles(_logs, $"{node.Name}.db*"), File.Delete);

        node.Observer = report => Reported(report.Kind).Add(report);
        node.Start(seeds, $"""
            {OrdersProgram.IsChosen} = on
            hypertoken.log.path = "{(HasFiles ? Path.Combine(_logs, $"{node.Name}.db").Replace('\\', '/') : "")}"
            akka.cluster.retry-unsuccessful-join-after = 2 s
            akka.cluster.seed-node-timeout = 2 s
            akka.remote.retry-gate-closed-for = 500 ms
            {Settings}
            {(Variant == "broadcast" ? "hypertoken.topics.durable = none" : "")}
            """);
    }

    protected Task UntilMoreAsync(string kind, int count)
    {
        var goal = Reported(kind).Count + count;
        return UntilAsync($"{count} more orders are {kind}", () => Reported(kind).Count >= goal);
    }

    /// <summary>Waits until each order that was accepted so far has one of some reports. Checks for gaps and unmarked duplicates.</summary>
    protected async Task UntilEachIsAsync(params string[] kinds)
    {
        ReadReports();
        var missing = Reported("accepted").Select(each => each.Text).ToHashSet();
        var accepted = missing.Count;
        try
        {
            await UntilAsync($"each accepted order is {kinds[0]}", () =>
            {
                missing.ExceptWith(kinds.SelectMany(Reported).Select(each => each.Text));
                return missing.Count == 0;
            });
        }
        finally
        {
            Print($"{missing.Count} of {accepted} accepted orders are not {kinds[0]}. Marked: {Reported("billed-marked").Count}, "
                + $"refused: {Reported("refused").Count + Reported("expelled").Count}.");
            var history = _reports.Values.SelectMany(each => each).OrderBy(each => each.At).Select(each => $"{each}");
            await File.WriteAllLinesAsync(Path.Combine(_logs, "history.txt"), history);
        }

        Assert.Empty(Reported("gap"));
        Assert.DoesNotContain(Reported("billed").CountBy(each => each.Text), each => each.Value > 1);
    }

    protected override void OnTick()
    {
        var now = Report.Now;
        (_due, _orderedAt) = ((_due % 1) + ((now - _orderedAt).TotalSeconds * Load.PerSecond), now);
        foreach (var node in Load.Nodes.Where(node => _due >= 1 && !node.HasEnded))
            node.Publish((int)_due);
    }
}
