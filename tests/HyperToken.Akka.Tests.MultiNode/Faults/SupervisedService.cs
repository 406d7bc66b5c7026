using HyperToken.MultiNode.Service;
using HyperToken.Overlay;

namespace HyperToken.MultiNode.Faults;

/// <summary>Keeps some nodes running, in one cluster and publishing, while a run waits.</summary>
internal sealed class SupervisedService(IReadOnlyList<SupervisedNode> nodes, string logs)
{
    /// <summary>Longer than any time-out after which a subscription goes on or reports a gap.</summary>
    public static readonly TimeSpan StallLimit = TimeSpan.FromMinutes(3);

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan PublishInterval = TimeSpan.FromMilliseconds(250);

    private readonly ClusterFormer _former = new(nodes);
    private readonly Instant _origin = Report.Now;
    private readonly DateTime _originUtc = DateTime.UtcNow;
    private Instant _publishAt;

    /// <summary>The time since the run began. The reports are moved to it as well, so that findings name short times.</summary>
    public Instant Now => Instant.Zero + (Report.Now - _origin);

    public bool IsPublishing { get; set; } = true;

    public Task RunForAsync(TimeSpan length)
    {
        var end = Now + length;
        return UntilAsync(() => Now >= end);
    }

    public async Task UntilAsync(Func<bool> isReached)
    {
        for (var limit = Now + StallLimit; !isReached(); await Task.Delay(Tick))
        {
            Assert.True(Now < limit, $"The service does not start. {NotReady()}");
            foreach (var node in nodes)
                await node.SuperviseAsync();

            await _former.JoinAsync();
            if (!IsPublishing || Now < _publishAt)
                continue;

            _publishAt = Now + PublishInterval;
            foreach (var node in nodes)
                node.Publish(1);
        }
    }

    public string NotReady() => string.Join(" ", nodes.Where(node => !node.IsReady && !node.IsRemoved)
        .Select(node => $"{node.Node} {(node.IsUp ? "is up, but a subscription has not begun" : "is not up")}."));

    public Report[] Reports() => [.. nodes.SelectMany(node => node.Reports)
        .Select(report => report with { At = Instant.Zero + (report.At - _origin) }).OrderBy(report => report.At)];

    /// <summary>Kills all processes, and writes their history.</summary>
    public async Task EndAsync(string plan)
    {
        await Task.WhenAll(nodes.Select(node => node.EndAsync()));
        await File.WriteAllLinesAsync(
            Path.Combine(logs, "history.log"),
            Reports().Select(report => $"{_originUtc + (report.At - Instant.Zero):HH:mm:ss.fff} {report}").Prepend(plan));
    }
}
