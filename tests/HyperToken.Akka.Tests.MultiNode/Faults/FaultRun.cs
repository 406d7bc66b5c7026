using HyperToken.MultiNode.Service;
using HyperToken.Overlay;

namespace HyperToken.MultiNode.Faults;

/// <summary>Runs the service of a <see cref="FaultPlan"/> through its faults, until each subscription has got what it is owed.</summary>
internal sealed class FaultRun(FaultPlan plan, string logs)
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan PublishInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan JudgeInterval = TimeSpan.FromSeconds(2);

    /// <summary>Longer than any time-out after which a subscription goes on or reports a gap.</summary>
    private static readonly TimeSpan StallLimit = TimeSpan.FromMinutes(3);

    private readonly ClusterFormer _former = new(plan.Nodes);
    private readonly Instant _origin = Report.Now;
    private readonly DateTime _originUtc = DateTime.UtcNow;
    private Instant _publishAt;

    /// <summary>The time since the run began. The reports are moved to it as well, so that findings name short times.</summary>
    private Instant Now => Instant.Zero + (Report.Now - _origin);

    public async Task<Replay> RunAsync()
    {
        try
        {
            await UntilAsync(() => plan.Nodes.All(node => node.IsReady));
            var begin = Now;
            foreach (var fault in plan.Faults)
            {
                await UntilAsync(() => Now >= begin + fault.At);
                await fault.BeginAsync();
            }

            // Only messages of a calm service are owed to every subscription, and a downed node may not know its fate yet.
            Assert.True(IsCalm(await JudgeUntilAsync(IsCalm)), $"The service does not become calm. {NotReady()}");
            _publishAt = Instant.Never;
            var last = await JudgeUntilAsync(replay => replay.IsSettled(Now));
            last.History.Finish(Now);
            return last;
        }
        finally
        {
            await Task.WhenAll(plan.Nodes.Select(node => node.EndAsync()));
            await File.WriteAllLinesAsync(
                Path.Combine(logs, "history.log"),
                Reports().Select(report => $"{_originUtc + (report.At - Instant.Zero):HH:mm:ss.fff} {report}").Prepend($"{plan}"));
        }
    }

    private bool IsCalm(Replay replay) => plan.Nodes.All(node => node.IsReady) && replay.IsHealthy(Now);

    /// <summary>Returns the first replay that fulfils a condition, or the one at which nothing has moved for too long.</summary>
    private async Task<Replay> JudgeUntilAsync(Func<Replay, bool> isReached)
    {
        var begin = Now;
        while (true)
        {
            var next = Now + JudgeInterval;
            await UntilAsync(() => Now >= next);
            var replay = new Replay(Reports(), plan);
            var movedAt = _publishAt == Instant.Never && replay.LastProgressAt > begin ? replay.LastProgressAt : begin;
            if (isReached(replay) || Now > movedAt + StallLimit)
                return replay;
        }
    }

    private async Task UntilAsync(Func<bool> isReached)
    {
        for (var limit = Now + StallLimit; !isReached(); await Task.Delay(Tick))
        {
            Assert.True(Now < limit, $"The service does not start. {NotReady()}");
            foreach (var node in plan.Nodes)
                await node.SuperviseAsync();

            await _former.JoinAsync();
            if (Now < _publishAt)
                continue;

            _publishAt = Now + PublishInterval;
            foreach (var node in plan.Nodes)
                node.Publish(1);
        }
    }

    private string NotReady() => string.Join(" ", plan.Nodes.Where(node => !node.IsReady)
        .Select(node => $"{node.Node} {(node.IsUp ? "is up, but a subscription has not begun" : "is not up")}."));

    private Report[] Reports() => [.. plan.Nodes.SelectMany(node => node.Reports)
        .Select(report => report with { At = Instant.Zero + (report.At - _origin) }).OrderBy(report => report.At)];
}
