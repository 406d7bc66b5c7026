using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Services;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Generates a small cluster whose durable topic has no options, and leaves it with one node or none while orders keep coming. It may
/// refuse any order, but no single fault may cost one that it has accepted.
/// </summary>
internal sealed class RandomDwindlingService
{
    public const string DefaultsLoseNothing = "with the defaults, neither a stop nor one lost disk loses an accepted message";

    private const string Orders = SimulatedService.Topic;
    private const int OrderBytes = 200;

    /// <summary>Long enough for a stop, or for a node to copy its share.</summary>
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(40);

    private readonly Dice _dice;
    private readonly RandomFaults _faults;
    private bool _isPublishing = true;

    public RandomDwindlingService(ulong seed)
    {
        _dice = new Dice(new RandomSource(seed ^ StatelessRandom.Salt("dwindling")));
        Service = new SimulatedService(_dice.Random.NextBits()) { LogSettings = new LogSettings { DurableTopics = [new(Orders)] } };
        var filePercent = _dice.OneOf(0, 50, 100, 100);
        for (var nodes = _dice.OneOf(2, 3, 3); nodes > 0; nodes--)
            Service.AddNode(isMember: true, hasFile: _dice.Chance(filePercent));

        _faults = new RandomFaults(Service, _dice, (node, bytes) => node.Process.Application.Publish(bytes));
    }

    public SimulatedService Service { get; }

    /// <inheritdoc cref="RandomService.Run"/>
    public void Run()
    {
        Service.Nodes.ForEach(node => node.Start());
        KeepPublishing();

        // A lost disk is a second fault while another node has no file.
        Action[] episodes = Service.Nodes.TrueForAll(node => node.Store is not null) ? [StopAll, LoseLastNode, LoseLoneSeed] : [StopAll];
        for (var count = _dice.OneOf(1, 2); count > 0; count--)
        {
            Service.RunFor(Calm);
            _dice.OneOf(episodes)();
        }

        _isPublishing = false;
        Service.Nodes.ForEach(node => node.Subscribe(SubscriptionKind.Group, Orders));
        Settling.RunToEnd(Service, _faults, new RandomHandlers(Service, _dice) { AreCalm = true }, () => false);
        if (Service.History.Exemptions.ContainsKey(Exemption.AllCopiesLost))
            Service.RecordViolation(DefaultsLoseNothing, $"all copies of one are gone");
    }

    public override string ToString() =>
        $"{Service.Nodes.Count(node => node.Store is not null)} files on {Service.Nodes.Count} nodes; {_faults}";

    private static void ReplaceDisk(ServiceNode node)
    {
        node.Crash();
        node.ReplaceFile(new MemoryStore());
    }

    private void StopAll()
    {
        _faults.Record("all stopped", Calm);
        foreach (var node in Service.Nodes)
            Service.After(_dice.UpTo(_dice.OneOf(0.001, 10)), node.Stop);

        Service.RunFor(Calm);
        Service.Nodes.ForEach(node => node.Start());
    }

    private void LoseLastNode()
    {
        var last = _dice.OneOf([.. Service.Nodes]);
        _faults.Record($"{last} left alone, and its disk lost", Calm);
        foreach (var node in Service.Nodes.Where(each => each != last))
            node.Stop();

        Service.RunFor(Calm);
        ReplaceDisk(last);
        Service.Nodes.ForEach(node => node.Start());
    }

    private void LoseLoneSeed()
    {
        var seed = Service.Nodes[0];
        _faults.Record($"{seed} restarted while cut off, and its disk lost", Calm);
        seed.Crash();
        seed.CutOff(Calm);
        seed.FormsOwnCluster = true;
        seed.Start();
        Service.RunFor(Calm);
        seed.FormsOwnCluster = false;
        ReplaceDisk(seed);
        seed.Start();
    }

    private void KeepPublishing() => Service.After(_dice.UpTo(2), () =>
    {
        if (!_isPublishing)
            return;

        _dice.OneOf([.. Service.Nodes]).Process.Application.Publish(OrderBytes);
        KeepPublishing();
    });
}
