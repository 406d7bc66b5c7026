using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Services;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Generates a cluster of the size that people start with, and stalls any of its nodes at any moment of <see cref="RandomDeployments"/>.
/// Its operator believes what the nodes say, and <see cref="OperatorStatements"/> checks that.
/// </summary>
internal sealed class RandomStalledService
{
    public const string SurvivesStop = "the cluster accepts messages after a stop that status has allowed";
    public const string NoFalseAlarm = "status allows a stop when all is well";

    private const string Orders = SimulatedService.Topic;
    private const int OrderBytes = 2000, SlowBytesPerSecond = 64 << 10;

    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(1);

    /// <summary>Long enough for the cluster to down a silent member, or the survivor of two.</summary>
    private static readonly TimeSpan DowningTime = TimeSpan.FromSeconds(40);

    private readonly Dice _dice;
    private readonly RandomFaults _faults;
    private readonly DurableDeclaration _orders;
    private readonly OperatorStatements _statements;
    private bool _mayStall = true;
    private bool _isPublishing = true;

    public RandomStalledService(ulong seed)
    {
        _dice = new Dice(new RandomSource(seed ^ StatelessRandom.Salt("stalled")));
        var hasFiles = _dice.Chance(70);
        var orders = new DurableDeclaration(Orders) { IsInMemory = !hasFiles };
        _orders = _dice.Chance(30) ? orders with { MinCopies = 1 } : orders;
        var settings = new LogSettings { DurableTopics = [_orders] };
        Service = new SimulatedService(_dice.Random.NextBits())
        {
            LogSettings = _dice.Chance(40) ? settings with { ReplayBytesPerSecond = SlowBytesPerSecond } : settings,
        };
        for (var nodes = _dice.OneOf(2, 3); nodes > 0; nodes--)
            Service.AddNode(isMember: true, hasFiles);

        _faults = new RandomFaults(Service, _dice, (node, bytes) => node.Process.Application.Publish(bytes));
        _statements = new OperatorStatements(Service, _orders);
    }

    public SimulatedService Service { get; }

    /// <inheritdoc cref="RandomService.Run"/>
    public void Run()
    {
        Service.Nodes.ForEach(node => node.Start());
        Service.RunFor(TimeSpan.FromSeconds(5));
        for (var order = 0; order < 100; order++)
            AnyNode().Process.Application.Publish(OrderBytes);

        KeepPublishing();
        KeepStalling();
        _statements.KeepWatching();
        var deployments = new RandomDeployments(Service, _dice, _faults, subscribe: _ => { })
        {
            MinNodes = Service.Nodes.Count,
            Probing = _statements.CheckAll,
            Stepping = PerhapsStallSoon,
        };
        deployments.Deploy();
        StopOneIfSafe();

        _mayStall = false;
        _isPublishing = false;
        CheckThatAlarmsEnd();
        Service.Nodes.ForEach(node => node.Subscribe(SubscriptionKind.Group, Orders));
        Settling.RunToEnd(Service, _faults, new RandomHandlers(Service, _dice) { AreCalm = true }, () => false);
    }

    public override string ToString() => $"{_orders}, {(Service.Nodes[0].Store is null ? "no files" : "files")}; {_faults}";

    private ServiceNode AnyNode() => _dice.OneOf([.. Service.Nodes]);

    /// <summary>Takes <c>status</c> at its word, perhaps just after a crash. No further fault comes until the outcome is clear.</summary>
    private void StopOneIfSafe()
    {
        if (_dice.Chance(50))
            _faults.Crash(AnyNode(), DowningTime + _dice.UpTo(60));

        Service.RunFor(_dice.UpTo(_dice.OneOf(3, 30)));
        _mayStall = false;
        if (!RunUntil(_statements.MayStopAnyNode, DowningTime) || Service.Cluster.Members is not [_, ..] members)
            return;

        var stopped = _dice.OneOf([.. members]).Node;
        SimulatedProcess[] staying = [.. members.Where(member => member.Node != stopped)];
        _faults.Record($"{stopped} stopped, as status allows", DowningTime);
        _faults.Stop(stopped, DowningTime);
        Service.RunFor(DowningTime);
        foreach (var process in staying)
            CheckThatItAccepts(process);
    }

    private void CheckThatItAccepts(SimulatedProcess process)
    {
        var outcome = "it has ended";
        process.Application.Publish(OrderBytes, Orders, order => outcome = order.Failure?.Message);
        if (!RunUntil(() => outcome is null, DowningTime))
            Service.RecordViolation(SurvivesStop, $"{process.History} does not: {outcome}");
    }

    private void CheckThatAlarmsEnd()
    {
        RunUntil(() => Service.Now >= _faults.EndAt + DowningTime, TimeSpan.FromMinutes(10));
        var hasSpareNode = Service.Nodes.Count > _orders.MinCopies;
        if (hasSpareNode && !RunUntil(_statements.MayStopAnyNode, DowningTime))
            Service.RecordViolation(NoFalseAlarm, $"it says: {_statements.Advise().Summary}");
    }

    private bool RunUntil(Func<bool> condition, TimeSpan limit)
    {
        for (var end = Service.Now + limit; Service.Now < end; Service.RunFor(ProbeInterval))
        {
            _statements.CheckAll();
            if (condition())
                return true;
        }

        return false;
    }

    private void KeepPublishing() => Service.After(_dice.UpTo(3), () =>
    {
        if (!_isPublishing)
            return;

        AnyNode().Process.Application.Publish(OrderBytes);
        KeepPublishing();
    });

    private void KeepStalling() => Service.After(_dice.UpTo(90), () =>
    {
        Stall();
        if (_mayStall)
            KeepStalling();
    });

    /// <summary>The seconds after a start or a stop are the most dangerous.</summary>
    private void PerhapsStallSoon()
    {
        if (_dice.Chance(40))
            Service.After(_dice.UpTo(3), Stall);
    }

    private void Stall()
    {
        if (!_mayStall)
            return;

        var node = AnyNode();
        var length = TimeSpan.FromSeconds(5) + _dice.UpTo(25);
        _faults.Record($"{node} stalled", length);
        node.Pause(length);
    }
}
