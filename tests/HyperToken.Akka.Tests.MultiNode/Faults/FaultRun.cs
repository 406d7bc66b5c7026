using HyperToken.Overlay;

namespace HyperToken.MultiNode.Faults;

/// <summary>Runs the service of a <see cref="FaultPlan"/> through its faults, until each subscription has got what it is owed.</summary>
internal sealed class FaultRun(FaultPlan plan, string logs) : IFaultRun
{
    private static readonly TimeSpan JudgeInterval = TimeSpan.FromSeconds(2);

    private readonly SupervisedService _service = new(plan.Nodes, logs);

    public string Plan => $"{plan}";

    private Instant Now => _service.Now;

    public async Task<(string Figures, string[] Findings)> RunAsync()
    {
        try
        {
            await _service.UntilAsync(() => plan.Nodes.All(node => node.IsReady));
            var begin = Now;
            foreach (var fault in plan.Faults)
            {
                await _service.UntilAsync(() => Now >= begin + fault.At);
                await fault.BeginAsync();
            }

            // Only messages of a calm service are owed to every subscription, and a downed node may not know its fate yet.
            Assert.True(IsCalm(await JudgeUntilAsync(IsCalm)), $"The service does not become calm. {_service.NotReady()}");
            _service.IsPublishing = false;
            var last = await JudgeUntilAsync(replay => replay.IsSettled(Now));
            last.History.Finish(Now);
            return ($"{last}", [.. last.History.Violations.Select(violation => $"Broken: {violation.Key}: {violation.Value}")]);
        }
        finally
        {
            await _service.EndAsync(Plan);
        }
    }

    private bool IsCalm(Replay replay) => plan.Nodes.All(node => node.IsReady) && replay.IsHealthy(Now);

    /// <summary>Returns the first replay that fulfils a condition, or the one at which nothing has moved for too long.</summary>
    private async Task<Replay> JudgeUntilAsync(Func<Replay, bool> isReached)
    {
        var begin = Now;
        while (true)
        {
            await _service.RunForAsync(JudgeInterval);
            var replay = new Replay(_service.Reports(), plan);
            var movedAt = !_service.IsPublishing && replay.LastProgressAt > begin ? replay.LastProgressAt : begin;
            if (isReached(replay) || Now > movedAt + SupervisedService.StallLimit)
                return replay;
        }
    }
}
