using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Services;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Generates a small service with all kinds of subscriptions from a random seed, and runs it through faults and a deployment.
/// </summary>
internal sealed class RandomService
{
    private readonly Dice _dice;
    private readonly RandomFaults _faults;
    private readonly RandomHandlers _handlers;

    /// <summary>Deployments draw from their own dice, so that a seed without one keeps its faults.</summary>
    private readonly Dice _deploymentDice;

    /// <summary>Empty if the service uses broadcasts instead of a topic.</summary>
    private readonly string _topic;
    private SimulatedHandler? _groupHandler;
    private bool _isPublishing = true;

    public RandomService(ulong seed)
    {
        _dice = new Dice(new RandomSource(seed ^ StatelessRandom.Salt("service")));
        _deploymentDice = new Dice(new RandomSource(seed ^ StatelessRandom.Salt("deployments")));
        Service = new SimulatedService(_dice.Random.NextBits())
        {
            // With the shorter repair window, messages expire while a node is away.
            PeerSettings = new() { Broadcast = new() { Repair = new() { Window = TimeSpan.FromSeconds(_dice.OneOf(30, 120, 120)) } } },
            LogSettings = new LogSettings
            {
                MaxUnconfirmed = _dice.OneOf<int?>(1, 8, null, null, null, null),
                GroupWindow = _dice.OneOf(4, 32, DeliveryWindow.MaxOpen),
            },
            LinkTimeout = TimeSpan.FromSeconds(40),
            IsSelective = _dice.Chance(30),
        };

        _topic = _dice.Chance(85) ? SimulatedService.Topic : "";
        var isCluster = _dice.Chance(75);
        var filePercent = _dice.OneOf(0, 40, 100);

        // Without a cluster, the last node always has a file. Subscribe always gives that node a named subscription.
        for (var nodes = 2 + _dice.Random.Next(4); nodes > 0; nodes--)
            Service.AddNode(isCluster, hasFile: _dice.Chance(filePercent) || (!isCluster && nodes == 1));

        _faults = new RandomFaults(Service, _dice, Publish);
        _handlers = new RandomHandlers(Service, _dice);
    }

    public SimulatedService Service { get; }

    /// <summary>Runs the service. Afterwards its history lists the <see cref="ServiceHistory.Violations"/>.</summary>
    public void Run()
    {
        Service.Nodes.ForEach(node => node.Start());
        foreach (var node in Service.Nodes.Where((_, index) => index == 0 || _dice.Chance(50)))
            KeepPublishing(node, _dice.OneOf(0.5, 2, 20), largePercent: _dice.OneOf(0, 0, 2));

        Service.RunFor(_dice.UpTo(_dice.OneOf(1, 20)));
        Subscribe();
        Service.RunFor(_dice.UpTo(_dice.OneOf(3, 30, 30)));
        for (var faults = 2 + _dice.Random.Next(6); faults > 0; faults--)
        {
            _faults.InjectFault();
            Service.RunFor(_dice.UpTo(_dice.OneOf(2, 15, 40)));
        }

        if (Service.History.IsCluster && _deploymentDice.Chance(30))
            new RandomDeployments(Service, _deploymentDice, _faults, JoinGroup).Deploy();

        Service.After(_dice.UpTo(20), () =>
        {
            _isPublishing = false;
            _handlers.AreCalm = true;
        });
        Settling.RunToEnd(Service, _faults, _handlers, () => _isPublishing);
    }

    /// <summary>Describes the nodes, and the faults so far.</summary>
    public override string ToString()
    {
        var nodes = Service.Nodes.Select(node => node.Store is null ? $"{node}" : $"{node} with a file");
        var way = _topic.Length == 0 ? "broadcasts" : Service.IsSelective ? "a selective topic" : "a topic";
        return $"{(Service.Nodes[0].IsClusterMember ? "cluster" : "free peers")} with {way}: {string.Join(", ", nodes)}; {_faults}";
    }

    private void Subscribe()
    {
        var groupPercent = _topic.Length == 0 ? 0 : _dice.OneOf(0, 60, 100);
        var groupHandler = _handlers.Generate();
        foreach (var node in Service.Nodes)
        {
            var lookback = _dice.OneOf(TimeSpan.Zero, TimeSpan.Zero, _dice.UpTo(20), TimeSpan.MaxValue);
            if (node == Service.Nodes[^1] || _dice.Chance(50))
                node.Subscribe(SubscriptionKind.Named, _topic, lookback, _handlers.Generate()).HandlingTime = DrawHandlingTime();
            if (_dice.Chance(groupPercent))
                node.Subscribe(SubscriptionKind.Group, _topic, handler: groupHandler).HandlingTime = DrawHandlingTime();
            if (_topic.Length > 0 && _dice.Chance(30))
                node.Subscribe(SubscriptionKind.Plain, _topic);
        }

        _groupHandler = Service.Nodes.Exists(IsInGroup) ? groupHandler : null;
        _handlers.ScheduleOperatorActions();

        TimeSpan DrawHandlingTime() => TimeSpan.FromMilliseconds(_dice.OneOf(0, 1, 1, 80, 80, 400));
    }

    private static bool IsInGroup(ServiceNode node) => node.Subscribers.Any(subscriber => subscriber.Key.IsGroup);

    private void JoinGroup(ServiceNode node)
    {
        if (_groupHandler is not null && !IsInGroup(node))
            node.Subscribe(SubscriptionKind.Group, _topic, handler: _groupHandler);
    }

    private void KeepPublishing(ServiceNode node, double maxPause, int largePercent) => Service.After(_dice.UpTo(maxPause), () =>
    {
        if (!_isPublishing)
            return;

        for (var burst = _dice.OneOf(1, 1, 1, 6); burst > 0; burst--)
            Publish(node, _dice.Chance(largePercent) ? _dice.OneOf(20_000, 50_000, 300_000) : 20);

        KeepPublishing(node, maxPause, largePercent);
    });

    private void Publish(ServiceNode node, int bytes)
    {
        if (_topic.Length == 0)
            node.Process.Application.Broadcast(bytes);
        else
            node.Process.Application.Publish(bytes);
    }
}

/// <summary>Draws the choices of a random service.</summary>
internal sealed record Dice(RandomSource Random)
{
    public bool Chance(int percent) => Random.Next(100) < percent;

    public T OneOf<T>(params T[] choices) => choices[Random.Next(choices.Length)];

    public TimeSpan UpTo(double seconds) => TimeSpan.FromMicroseconds(1 + Random.Next(1 + (int)(seconds * 1e6)));
}
