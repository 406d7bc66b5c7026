using HyperToken.MultiNode.Service;
using HyperToken.Overlay;
using HyperToken.Simulation.Search;

namespace HyperToken.MultiNode.Faults;

/// <summary>
/// Runs a durable topic through random faults that leave a copy of each message, while nodes are added, removed and replaced. One node is
/// away throughout, so every message stays a backlog that has to outlive all faults. An even seed gives every node a log file.
/// </summary>
internal sealed class DurableFaultRun : IFaultRun
{
    /// <summary>Lost copies are replaced within this many accepted messages of each node, or the next fault may lose the rest.</summary>
    private const int MessagesBetweenFaults = 12;

    private readonly List<SupervisedNode> _nodes = [];
    private readonly List<string> _steps = [];
    private readonly SupervisedService _service;
    private readonly Dice _dice;
    private readonly string _logs;
    private readonly bool _hasFiles;

    public DurableFaultRun(ulong seed, string logs) =>
        (_dice, _logs, _hasFiles, _service) = (new Dice(new RandomSource(seed)), logs, seed % 2 == 0, new SupervisedService(_nodes, logs));

    public string Plan => $"a durable topic {(_hasFiles ? "in files" : "in memory")}. {string.Join("; ", _steps)}";

    private SupervisedNode[] Present => [.. _nodes.Where(node => !node.IsRemoved)];

    public async Task<(string Figures, string[] Findings)> RunAsync()
    {
        try
        {
            var absent = _dice.OneOf(Add(), Add(), Add(), Add());
            await UntilWholeAsync();
            await RemoveAsync(absent, isKilled: false);
            Func<Task>[] faults = [GrowAndShrinkAsync, ReplaceAsync, DisturbAsync, DisturbAsync];
            foreach (var fault in faults.OrderBy(_ => _dice.UpTo(1)))
            {
                await UntilWholeAsync();
                await fault();
            }

            absent.IsRemoved = false;
            await UntilWholeAsync();
            return await JudgeAsync();
        }
        finally
        {
            await _service.EndAsync(Plan);
        }
    }

    private SupervisedNode Add()
    {
        var name = $"node{_nodes.Count + 1}";
        _nodes.Add(new SupervisedNode(new ServiceNode(name, _logs))
        {
            Files = _hasFiles ? Path.Combine(_logs, name) : null,
            Moves = _dice.Chance(25),
            ClockOffset = _dice.Chance(15) ? TimeSpan.FromDays(_dice.OneOf(3, -3)) : TimeSpan.Zero,
            Settings = $$"""
                hypertoken.topics.durable = [
                  {topic = {{ServiceProgram.Topic}}, keep-for = 5 s, in-memory = {{(_hasFiles ? "off" : "on")}} }
                ]
                akka.cluster.split-brain-resolver { stable-after = 7 s, down-all-when-unstable = off }
                {{ServiceProgram.Work}}.member = {{_dice.OneOf(0, 0, 40, 80)}} ms
                """,
        });
        Note($"{_nodes[^1].Describe()} added");
        return _nodes[^1];
    }

    private Task RemoveAsync(SupervisedNode node, bool isKilled)
    {
        Note($"{node.Name} {(isKilled ? "killed" : "stopped")} and removed");
        node.IsRemoved = true;
        return isKilled ? node.KillAsync(TimeSpan.Zero) : node.StopAsync(TimeSpan.Zero);
    }

    private async Task GrowAndShrinkAsync()
    {
        var (old, added) = (_dice.OneOf(Present), Add());
        await _service.UntilAsync(() => added.IsReady);
        await RemoveAsync(old, isKilled: _dice.Chance(30));
    }

    private async Task ReplaceAsync()
    {
        await RemoveAsync(_dice.OneOf(Present), isKilled: true);
        Add();
    }

    /// <summary>Only files outlive a fault of several nodes.</summary>
    private Task DisturbAsync()
    {
        var (one, length) = (_dice.OneOf(Present), _dice.UpTo(_dice.OneOf(2, 10, 25)));
        SupervisedNode[] some = [.. Present.Where(node => node == one || (_hasFiles && _dice.Chance(60)))];
        return _dice.OneOf(
            () => BeginAsync("stopped", some, node => node.StopAsync(length)),
            () => BeginAsync("killed", some, node => node.KillAsync(length)),
            () => BeginAsync("paused", some, node => node.PauseAsync(length)),
            () => BeginAsync("wiped", [one], node => node.LoseFileAsync(length)))();

        Task BeginAsync(string name, SupervisedNode[] nodes, Func<SupervisedNode, Task> begin)
        {
            Note($"{string.Join('+', nodes.Select(node => node.Name))} {name} for {length.TotalSeconds:0} s");
            return Task.WhenAll(nodes.Select(begin));
        }
    }

    /// <summary>Waits until the cluster consists of the present nodes, and each has had messages accepted since.</summary>
    private Task UntilWholeAsync()
    {
        var since = Report.Now;
        return _service.UntilAsync(() =>
        {
            if (!_nodes.TrueForAll(node => node.IsRemoved ? !node.IsRunning : node.IsReady && node.Members == Present.Length))
                since = Report.Now;

            return Present.All(node => node.Reports.Where(each => each.At > since && each.Kind is "publishes" or "accepted")
                .CountBy(each => each.Text).Count(each => each.Value == 2) >= MessagesBetweenFaults);
        });
    }

    private async Task<(string Figures, string[] Findings)> JudgeAsync()
    {
        _service.IsPublishing = false;
        for (var limit = _service.Now + SupervisedService.StallLimit; ;)
        {
            await _service.RunForAsync(TimeSpan.FromSeconds(1));
            var verdict = new DurableVerdict(_service.Reports(), [.. Present.Select(node => node.Name)]);
            if (!verdict.Losses.Any() || _service.Now > limit)
                return ($"{verdict}", [.. verdict.Losses, .. verdict.Gaps, .. verdict.UnmarkedDuplicates]);
        }
    }

    private void Note(string step) => _steps.Add($"{step} at {(_service.Now - Instant.Zero).TotalSeconds:0} s");
}
