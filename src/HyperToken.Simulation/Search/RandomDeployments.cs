using HyperToken.Simulation.Services;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Replaces, adds and removes the nodes of a cluster as an orchestrator does: it stops nodes gracefully, deletes their disks, and waits
/// until all nodes are ready before it goes on. Any node may be replaced.
/// </summary>
/// <param name="service">The service, whose time each deployment advances.</param>
/// <param name="dice">The source of random choices.</param>
/// <param name="faults">Records the steps.</param>
/// <param name="subscribe">Gives a new node its subscriptions.</param>
internal sealed class RandomDeployments(SimulatedService service, Dice dice, RandomFaults faults, Action<ServiceNode> subscribe)
{
    public const string BecomesReady = "a node becomes ready";
    public const string DrainSucceeds = "a drain succeeds while other nodes stay";

    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StepTimeout = TimeSpan.FromMinutes(10);

    /// <summary>The time that a process needs after its hand-over. The orchestrator kills it if it takes longer.</summary>
    private static readonly TimeSpan ExitTime = TimeSpan.FromSeconds(7);

    private readonly bool _alwaysDrains = dice.Chance(30);

    /// <summary>How long the host of a stopping node lets it hand over.</summary>
    public TimeSpan StopLimit { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Whether copying the backlog takes longer than <see cref="StopLimit"/>. Nodes that stop together drain first.</summary>
    public bool IsBacklogLarge { get; init; }

    /// <summary>Whether nothing else goes wrong meanwhile, so that every step has to succeed.</summary>
    public bool IsUndisturbed { get; init; }

    /// <summary>The size below which the cluster does not shrink.</summary>
    public int MinNodes { get; init; } = 3;

    /// <summary>Called before the orchestrator asks the nodes, and so before it acts on their answers.</summary>
    public Action? Probing { get; init; }

    /// <summary>Called when the orchestrator starts, drains or stops nodes.</summary>
    public Action? Stepping { get; init; }

    public void Deploy()
    {
        var (name, deploy) = dice.OneOf<(string, Action)>(
            ("rolling update with the same disks", () => ReplaceInTurn(keepsDisks: true)),
            ("rolling update with empty disks", () => ReplaceInTurn(keepsDisks: false)),
            ("rolling update with a surge", SurgeInTurn),
            ("blue/green", ReplaceAllAtOnce),
            ("blue/green", ReplaceAllAtOnce),
            ("scale-out", Grow),
            ("scale-in", Shrink));
        AwaitReady();
        faults.Record(name, TimeSpan.Zero);
        deploy();
    }

    /// <summary>
    /// Removes a node with its disk. A named subscription belongs to its node's name, so such a node returns with an empty disk.
    /// </summary>
    public void Retire(ServiceNode node)
    {
        if (node.Subscribers.Any(subscriber => subscriber.IsNamed) || service.Nodes.Count < MinNodes)
        {
            Restart(node, keepsDisk: false);
            return;
        }

        node.Remove();
        subscribe(service.Nodes[0]);
    }

    private void ReplaceInTurn(bool keepsDisks)
    {
        foreach (var node in service.Nodes.ToArray())
        {
            if (!TryStop([node], drains: _alwaysDrains))
                continue;

            service.RunFor(dice.UpTo(5));
            Restart(node, keepsDisks);
            AwaitReady();
        }
    }

    private void SurgeInTurn()
    {
        foreach (var node in service.Nodes.ToArray())
            Replace([node], drains: _alwaysDrains);
    }

    private void ReplaceAllAtOnce() => Replace([.. service.Nodes], drains: _alwaysDrains || IsBacklogLarge);

    private void Replace(ServiceNode[] old, bool drains)
    {
        Array.ForEach(old, AddLike);
        AwaitReady();
        if (TryStop(old, drains))
            Array.ForEach(old, Retire);
    }

    private void Grow()
    {
        for (var count = 1 + dice.Random.Next(3); count > 0; count--)
            AddLike(dice.OneOf([.. service.Nodes]));
        AwaitReady();
    }

    private void Shrink()
    {
        ServiceNode[] surplus = [.. service.Nodes.Where(_ => dice.Chance(70)).Take(service.Nodes.Count - MinNodes)];
        if (TryStop(surplus, drains: _alwaysDrains || IsBacklogLarge))
            Array.ForEach(surplus, Retire);
    }

    private void AddLike(ServiceNode model)
    {
        var node = service.AddNode(isMember: true, hasFile: model.Store is not null);
        node.Start();
        subscribe(node);
        Stepping?.Invoke();
    }

    private void Restart(ServiceNode node, bool keepsDisk)
    {
        // A fault may have removed the node meanwhile.
        if (!service.Nodes.Contains(node))
            return;

        node.Crash();
        if (!keepsDisk && node.Store is not null)
            node.DiscardFile();
        node.Start();
        Stepping?.Invoke();
    }

    /// <summary>Returns false if a drain has failed. The operator then undoes it, and keeps the nodes.</summary>
    private bool TryStop(ServiceNode[] nodes, bool drains)
    {
        var processes = Array.ConvertAll(nodes, node => node.Process);
        Stepping?.Invoke();
        if (drains && !TryDrain(processes))
            return false;

        foreach (var process in processes)
            service.After(dice.UpTo(dice.OneOf(0.001, 0.5)), () => process.Stop(StopLimit));
        RunUntil(() => processes.All(process => process.HasEnded), StopLimit + ExitTime);
        return true;
    }

    private bool TryDrain(SimulatedProcess[] processes)
    {
        Array.ForEach(processes, process => process.LifeCycle.SetDraining(true));
        RunUntil(() => processes.All(process => process.HasEnded || process.LifeCycle.HasDrainEnded), StepTimeout);
        if (processes.FirstOrDefault(process => process.HasEnded || !process.LifeCycle.IsDrained) is not { } failed)
            return true;

        if (IsUndisturbed)
            service.RecordViolation(DrainSucceeds, $"{failed.History} says: {failed.LifeCycle}");
        Array.ForEach(processes, process => process.LifeCycle.SetDraining(false));
        return false;
    }

    private void AwaitReady()
    {
        RunUntil(() => service.Nodes.TrueForAll(node => node.Process.LifeCycle.IsReady), StepTimeout);
        if (service.Nodes.Find(node => !node.Process.LifeCycle.IsReady) is { } late && IsUndisturbed)
            service.RecordViolation(BecomesReady, $"{late.Process.History} says: {late.Process.LifeCycle}");
        service.RunFor(ProbeInterval);
    }

    private void RunUntil(Func<bool> condition, TimeSpan limit)
    {
        for (var end = service.Now + limit; service.Now < end; service.RunFor(ProbeInterval))
        {
            Probing?.Invoke();
            if (condition())
                return;
        }
    }
}
