using HyperToken.Overlay;
using HyperToken.Simulation.Services;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Injects random faults into a <see cref="RandomService"/>, and acts as the supervisor that restarts every node that exits.
/// </summary>
internal sealed class RandomFaults
{
    /// <summary>The supervisor kills a stopping process after this time, which is longer than a graceful shutdown takes.</summary>
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(10);

    private readonly SimulatedService _service;
    private readonly Dice _dice;
    private readonly Action<ServiceNode, int> _publish;
    private readonly List<string> _described = [];
    private readonly bool _changesAddresses;

    /// <param name="service">The service, with its nodes.</param>
    /// <param name="dice">The source of random choices.</param>
    /// <param name="publish">Publishes a message of the given size from a node.</param>
    public RandomFaults(SimulatedService service, Dice dice, Action<ServiceNode, int> publish)
    {
        _service = service;
        _dice = dice;
        _publish = publish;
        _changesAddresses = dice.Chance(25);
        service.Cluster.Downed = OnDowned;
        service.HandlerCrashed = node => RestartAfter(node, dice.UpTo(dice.OneOf(2, 40)));
        foreach (var node in service.Nodes.Where(_ => dice.Chance(15)))
            node.ClockOffset += Skew();
    }

    /// <summary>The time at which all faults so far are over.</summary>
    public Instant EndAt { get; private set; }

    /// <summary>Whether a node that the cluster has downed may run on for a while, as it does in Akka.NET after a pause.</summary>
    public bool ExpelledNodesRunOn { get; init; }

    /// <summary>Starts a random fault, which may overlap earlier ones.</summary>
    public void InjectFault()
    {
        var node = _dice.OneOf([.. _service.Nodes]);
        var some = _dice.Chance(60) ? [node] : _service.Nodes.FindAll(each => each == node || _dice.Chance(60));
        var names = string.Join('+', some);
        var length = _dice.UpTo(_dice.OneOf(2, 15, 15, 60, 200));

        // Nodes that one fault cuts off together can still reach each other, so each fault gets its own side of the partition.
        var side = _described.Count;

        // The first fault is listed twice, which doubles its probability.
        var (name, inject) = _dice.OneOf<(string, Action)>(
            ($"{names} stopped", () => some.ForEach(each => Stop(each, length))),
            ($"{names} stopped", () => some.ForEach(each => Stop(each, length))),
            ($"all but {node} restarted in turn, while it is away", () => RestartOthersInTurn(node)),
            ($"{names} killed", () => some.ForEach(each => Kill(each, length))),
            ("all killed", () => _service.Nodes.ForEach(each => Kill(each, _dice.UpTo(length.TotalSeconds)))),
            ("all downed", _service.Cluster.DownAll),
            ($"{names} paused", () => some.ForEach(each => each.Pause(length))),
            ($"{node} paused until it is killed", () => PauseAndKill(node, length)),
            ($"{names} cut off", () => some.ForEach(each => each.CutOff(length, side))),
            ($"{node} cut off one way",
                () => node.CutOff(length, side, _dice.OneOf(CutDirection.Incoming, CutDirection.Outgoing))),
            ($"{node} killed, its file lost or older", () => LoseFile(node, length)),
            ($"the clock of {node} set, and it restarts", () => SetClock(node, length)));
        Record(name, length);
        inject();
    }

    /// <summary>Adds a fault that begins now to the description.</summary>
    public void Record(string name, TimeSpan length)
    {
        _described.Add(FormattableString.Invariant($"{name} at {_service.Now.Micros / 1e6:0.0}+{length.TotalSeconds:0.0} s"));
        _service.WriteTrace("fault", _described[^1]);
        EndAt = Instant.Max(EndAt, _service.Now + length);
    }

    /// <summary>Kills a node now, and restarts it later.</summary>
    public void Crash(ServiceNode node, TimeSpan length)
    {
        Record($"{node} killed", length);
        Kill(node, length);
    }

    /// <summary>Stops a node gracefully now, and restarts it later.</summary>
    public void Stop(ServiceNode node, TimeSpan length)
    {
        node.Stop();
        RestartAfter(node, ShutdownTimeout + length);
    }

    public override string ToString() => string.Join(", ", _described);

    private TimeSpan Skew() => _dice.OneOf(TimeSpan.FromMinutes(10), TimeSpan.FromDays(3)) * _dice.OneOf(1, -1);

    private void RestartOthersInTurn(ServiceNode away)
    {
        var others = _service.Nodes.FindAll(node => node != away);
        var turn = 2 * ShutdownTimeout;
        Stop(away, others.Count * turn);
        foreach (var (index, node) in others.Index())
            _service.After((index * turn) + (ShutdownTimeout / 2), () => Stop(node, TimeSpan.Zero));
    }

    /// <summary>Kills a node while its last messages may still be in flight to the disk and to other nodes.</summary>
    private void Kill(ServiceNode node, TimeSpan length)
    {
        const int MessageBytes = 20;
        for (var burst = _dice.OneOf(0, 0, 3); burst > 0; burst--)
            _publish(node, MessageBytes);

        var process = node.Process;
        _service.After(_dice.UpTo(0.01), () => process.End(isGraceful: false));
        RestartAfter(node, length + TimeSpan.FromSeconds(0.02));
    }

    private void PauseAndKill(ServiceNode node, TimeSpan length)
    {
        node.Pause(length);
        RestartAfter(node, length + _dice.UpTo(1));
    }

    private void LoseFile(ServiceNode node, TimeSpan length)
    {
        var olderOrEmptyStore = _dice.Chance(50) ? node.Store?.Copy() : new MemoryStore();
        _service.After(_dice.UpTo(15), () =>
        {
            node.Crash();
            if (node.Store is not null)
                node.ReplaceFile(olderOrEmptyStore!);

            RestartAfter(node, length);
        });
        EndAt += TimeSpan.FromSeconds(15);
    }

    private void SetClock(ServiceNode node, TimeSpan length)
    {
        node.ClockOffset += Skew();
        _service.After(_dice.UpTo(10), () => Stop(node, length));
        EndAt += TimeSpan.FromSeconds(10);
    }

    /// <summary>Gracefully shuts down a node that the cluster has downed, after its pause if it is paused.</summary>
    private void OnDowned(SimulatedProcess process)
    {
        process.History.Outages.Add((_service.Now, Instant.Never));
        process.Do(() =>
        {
            if (!ExpelledNodesRunOn || _dice.Chance(50))
            {
                Stop(process.Node, _dice.UpTo(15));
                return;
            }

            // Akka.Remote quarantines the node, but direct links may stay open.
            var length = _dice.UpTo(26);
            if (_dice.Chance(50))
                process.Node.CutOff(length, side: -_service.Processes.Count);
            RestartAfter(process.Node, length);
        });
    }

    /// <summary>
    /// After a delay, kills the process if it still runs, and restarts the node. Does nothing if another fault restarts it first.
    /// </summary>
    private void RestartAfter(ServiceNode node, TimeSpan delay)
    {
        var process = node.Process;
        EndAt = Instant.Max(EndAt, _service.Now + delay);
        _service.After(delay, () =>
        {
            if (node.Process != process || !_service.Nodes.Contains(node))
                return;

            node.Crash();
            node.Address = _changesAddresses ? $"{node} at {_service.Processes.Count}" : node.Address;
            node.Start();
        });
    }
}
