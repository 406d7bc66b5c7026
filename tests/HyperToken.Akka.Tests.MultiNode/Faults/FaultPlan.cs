using HyperToken.MultiNode.Service;
using HyperToken.Overlay;
using HyperToken.Simulation.Search;

namespace HyperToken.MultiNode.Faults;

/// <summary>Draws a service and its faults from a random seed. An odd seed has no log files, and an even one has some.</summary>
internal sealed class FaultPlan
{
    private readonly Dice _dice;
    private readonly List<Fault> _faults = [];
    private readonly string _service;

    /// <param name="seed">The random seed.</param>
    /// <param name="logs">The folder for the logs and the files of the nodes.</param>
    public FaultPlan(ulong seed, string logs)
    {
        _dice = new Dice(new RandomSource(seed));
        IsSelective = _dice.Chance(35);

        // With the shorter time, messages expire while a node is away. That is how gaps come about.
        Retention = TimeSpan.FromSeconds(seed % 3 == 2 ? 30 : 120);
        var (count, window, moves) = (_dice.OneOf(3, 4), _dice.OneOf(8, 64, 64), _dice.Chance(30));
        var files = seed % 2 == 1 ? 0 : _dice.OneOf(1, 2, count, count);
        Nodes = [.. ServiceSpec.Names.Take(count).Select((name, index) => new SupervisedNode(new ServiceNode(name, logs))
        {
            Files = index < files ? Path.Combine(logs, name) : null,
            Moves = moves,
            ClockOffset = _dice.Chance(15) ? Skew() : TimeSpan.Zero,
            Settings = $$"""
                hypertoken.topics.selective = [{{(IsSelective ? ServiceProgram.Topic : "")}}]
                hypertoken.broadcast.repair.window = {{Retention.TotalSeconds}} s
                hypertoken.log.max-unconfirmed = {{window}}
                {{ServiceProgram.Work}} { named = {{_dice.OneOf(0, 0, 10, 40)}} ms, member = {{_dice.OneOf(0, 0, 40, 80)}} ms }
                """,
        })];
        _service = $"{string.Join(", ", Nodes.Select(node => node.Describe()))}; {(IsSelective ? "a selective topic" : "a topic")}, " +
            $"kept for {Retention.TotalSeconds} s, max-unconfirmed {window}{(moves ? ", new addresses" : "")}";

        // Most guarantees hold only for nodes that have been free of faults for a while, so the faults seldom begin at once.
        var at = TimeSpan.FromSeconds(_dice.OneOf(3, 12, 12, 12));
        for (var faults = _dice.OneOf(3, 4, 5); faults > 0; faults--, at += _dice.UpTo(_dice.OneOf(2, 10, 25)))
            Draw(at);
    }

    public bool IsSelective { get; }

    /// <summary>How long a node without a file keeps a message.</summary>
    public TimeSpan Retention { get; }

    public IReadOnlyList<SupervisedNode> Nodes { get; }

    public IEnumerable<Fault> Faults => _faults.OrderBy(fault => fault.At);

    public override string ToString() => $"{_service}. {string.Join("; ", Faults)}";

    private TimeSpan Skew() => _dice.OneOf(TimeSpan.FromMinutes(10), TimeSpan.FromDays(3)) * _dice.OneOf(1, -1);

    private void Draw(TimeSpan at)
    {
        var node = _dice.OneOf([.. Nodes]);
        SupervisedNode[] some = _dice.Chance(60) ? [node] : [.. Nodes.Where(each => each == node || _dice.Chance(50))];
        var (length, skew) = (_dice.UpTo(_dice.OneOf(2, 15, 15)), Skew());

        // Akka.Cluster downs a node that is paused for more than 25 s.
        var pause = _dice.Chance(35) ? TimeSpan.FromSeconds(30) : length;
        _dice.OneOf(
            () => Add(at, length, "stopped", some, each => each.StopAsync(length)),
            () => RestartOthersInTurn(at, node),
            () => Add(at, length, "killed", some, each => each.KillAsync(length)),
            () => Add(at, length, "killed", [.. Nodes], each => each.KillAsync(length)),
            () => Add(at, pause, "paused", some, each => each.PauseAsync(pause)),
            () => Add(at, pause, "paused", some, each => each.PauseAsync(pause)),
            () => Add(at, length, node.Files is null ? "killed" : "killed, its file lost", [node], each => each.LoseFileAsync(length)),
            () => Add(at, length, $"stopped, clock off by {skew}", [node], each => each.RestartWithClockAsync(skew, length)))();
    }

    private void RestartOthersInTurn(TimeSpan at, SupervisedNode away)
    {
        var turn = TimeSpan.FromSeconds(12);
        var length = turn * (Nodes.Count - 1);
        Add(at, length, "stopped", [away], each => each.StopAsync(length));
        foreach (var (index, node) in Nodes.Except([away]).Index())
            Add(at + (turn * (index + 0.25)), TimeSpan.Zero, "stopped", [node], each => each.StopAsync(TimeSpan.Zero));
    }

    private void Add(TimeSpan at, TimeSpan length, string name, SupervisedNode[] nodes, Func<SupervisedNode, Task> begin)
    {
        var names = string.Join('+', nodes.Select(node => node.Name));
        _faults.Add(new Fault(at, length, $"{names} {name}", () => Task.WhenAll(nodes.Select(begin))));
    }
}

/// <summary>A fault of a <see cref="FaultPlan"/>.</summary>
/// <param name="At">Its beginning, counted from the time at which all nodes are ready for the first time.</param>
/// <param name="Length">How long the nodes stay away or paused.</param>
/// <param name="Name">Describes it.</param>
/// <param name="BeginAsync">Begins it.</param>
internal sealed record Fault(TimeSpan At, TimeSpan Length, string Name, Func<Task> BeginAsync)
{
    public override string ToString() => FormattableString.Invariant($"{Name} at {At.TotalSeconds:0.0}+{Length.TotalSeconds:0.0} s");
}
