using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Services;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Generates a cluster with durable topics in which things are scarce, and runs it through the faults of a <see cref="RandomService"/>.
/// Budgets are small, a noisy topic fills the memory, handlers publish, workers come late, and deployments overlap the faults.
/// </summary>
internal sealed class RandomDurableService
{
    private const string Orders = SimulatedService.Topic, Invoices = "invoices.paid", Drafts = "invoices.drafts", Noise = "telemetry";

    /// <summary>Replacing more nodes in turn takes long, and shows nothing new.</summary>
    private const int MaxDeployedNodes = 8;

    private readonly Dice _dice;
    private readonly RandomFaults _faults;
    private readonly RandomHandlers _handlers;
    private readonly RandomDeployments _deployments;
    private readonly SimulatedHandler _billing;
    private readonly DurableDeclaration _orders;
    private readonly int _filePercent;
    private Instant _disksWorkAt;
    private bool _hasWorkers;
    private bool _readsDrafts;
    private bool _isPublishing = true;

    public RandomDurableService(ulong seed)
    {
        _dice = new Dice(new RandomSource(seed ^ StatelessRandom.Salt("durable")));
        var (replicas, copies) = _dice.OneOf((2, 2), (3, 2), (3, 2), (3, 2), (3, 3));
        _filePercent = _dice.OneOf(0, 40, 100);
        _orders = new DurableDeclaration(Orders)
        {
            // Where only some nodes get a file, the last of those may be removed.
            IsInMemory = _filePercent < 100,
            Replicas = replicas,
            Copies = copies,
            KeepBytes = _dice.OneOf(32 << 10, 1 << 20, 64 << 20),
            KeepFor = _dice.OneOf<TimeSpan?>(TimeSpan.FromSeconds(1), null),
        };
        Service = new SimulatedService(_dice.Random.NextBits())
        {
            PeerSettings = new() { Broadcast = new() { Repair = new() { MaxBytes = _dice.OneOf(1 << 20, 64 << 20) } } },
            LogSettings = new LogSettings
            {
                MaxUnconfirmed = _dice.OneOf<int?>(8, null, null),
                GroupWindow = _dice.OneOf(4, 32, DeliveryWindow.MaxOpen),
                DurableTopics = [_orders, _orders with { Name = "invoices.>" }],
            },
            LinkTimeout = TimeSpan.FromSeconds(40),
        };

        for (var nodes = _dice.Chance(2) ? 10 + _dice.Random.Next(20) : _dice.OneOf(3, 3, 4, 5, 7); nodes > 0; nodes--)
            Service.AddNode(isMember: true, hasFile: _dice.Chance(_filePercent));
        _faults = new RandomFaults(Service, _dice, (node, bytes) => node.Process.Application.Publish(bytes)) { ExpelledNodesRunOn = true };
        _handlers = new RandomHandlers(Service, _dice);
        _billing = _handlers.Generate() with { Publishes = _dice.Chance(30) ? (Invoices, 200) : null };
        _deployments = new RandomDeployments(Service, _dice, _faults, SubscribeAgain);
    }

    public SimulatedService Service { get; }

    /// <inheritdoc cref="RandomService.Run"/>
    public void Run()
    {
        Service.Nodes.ForEach(node => node.Start());
        KeepPublishing(Orders, _dice.OneOf(0.5, 2, 10), bytes: _filePercent == 40 ? 1100 : 200, largePercent: _dice.OneOf(0, 0, 0, 2));
        if (_dice.Chance(25))
            KeepPublishing(Noise, maxPause: 4, bytes: 20_000, largePercent: 0);
        var hasDrafts = _dice.Chance(20);
        if (hasDrafts)
            KeepPublishing(Drafts, maxPause: 10, bytes: 200, largePercent: 0);
        KeepCheckingCopies(checksWithSpace: 0);

        var workersDelay = _dice.UpTo(_dice.OneOf(1, 20, 100));
        _faults.Record("no workers", workersDelay);
        Service.After(workersDelay, Subscribe);
        Service.RunFor(_dice.UpTo(_dice.OneOf(5, 40)));
        for (var faults = 2 + _dice.Random.Next(6); faults > 0; faults--)
        {
            if (_dice.Chance(10) && Service.Nodes.Count < MaxDeployedNodes)
                _deployments.Deploy();
            else if (_dice.Chance(30))
                ChangeNodes();
            else if (_dice.Chance(10))
                FillDisk();
            else
                _faults.InjectFault();
            Service.RunFor(_dice.UpTo(_dice.OneOf(2, 15, 60)));
        }

        // Until now, the other subscription of their pattern has only passed over the drafts.
        _readsDrafts = hasDrafts;
        SubscribeAgain(Service.Nodes[0]);
        Service.After(_dice.UpTo(20), () =>
        {
            _isPublishing = false;
            _handlers.AreCalm = true;
        });
        Settling.RunToEnd(Service, _faults, _handlers, () => _isPublishing);
        CheckThatPublishingResumes();
    }

    public override string ToString() =>
        $"{_orders}: {string.Join(", ", Service.Nodes.Select(node => node.Store is null ? $"{node}" : $"{node} with a file"))}; {_faults}";

    private void Subscribe()
    {
        _hasWorkers = true;
        var memberPercent = _dice.OneOf(0, 50, 100);
        foreach (var node in Service.Nodes.Where((each, index) => index == 0 || (each.Subscribers is [] && _dice.Chance(memberPercent))))
            node.Subscribe(SubscriptionKind.Group, Orders, handler: _billing).HandlingTime = DrawHandlingTime();
        if (_dice.Chance(60))
            Service.Nodes[1].Subscribe(SubscriptionKind.Named, Orders, handler: _handlers.Generate()).HandlingTime = DrawHandlingTime();
        if (_billing.Publishes is not null)
            Service.Nodes[1].Subscribe(SubscriptionKind.Group, Invoices);
        _handlers.ScheduleOperatorActions();

        TimeSpan DrawHandlingTime() => TimeSpan.FromMilliseconds(_dice.OneOf(0, 1, 80, 400));
    }

    /// <summary>Makes a node a member of the groups, so that each keeps a member when other nodes are removed.</summary>
    private void SubscribeAgain(ServiceNode node)
    {
        if (_hasWorkers && !IsMemberFor(Orders))
            node.Subscribe(SubscriptionKind.Group, Orders, handler: _billing);
        if (_hasWorkers && _billing.Publishes is not null && !IsMemberFor(Invoices))
            node.Subscribe(SubscriptionKind.Group, Invoices);
        if (_readsDrafts && !IsMemberFor(Drafts))
            node.Subscribe(SubscriptionKind.Group, Drafts);

        bool IsMemberFor(string topic) => node.Subscribers.Any(each => each.Key.IsGroup && each.Key.Topic == topic);
    }

    private void FillDisk()
    {
        var node = _dice.OneOf([.. Service.Nodes]);
        var length = _dice.UpTo(40);
        if (node.Store is not { } disk)
            return;
        _faults.Record($"the disk of {node} full", length);
        disk.IsFull = true;
        _disksWorkAt = Instant.Max(_disksWorkAt, Service.Now + length + TimeSpan.FromSeconds(10));
        node.Process.History.File!.UnwritableUntil = _disksWorkAt;
        Service.After(length, () => disk.IsFull = false);
    }

    private void ChangeNodes()
    {
        var (adds, removes) = Service.Nodes.Count < 3 ? (true, false) : _dice.OneOf((true, false), (false, true), (true, true));
        if (removes)
        {
            var node = _dice.OneOf([.. Service.Nodes]);
            var grace = TimeSpan.FromSeconds(_dice.OneOf(0, 10));
            _faults.Record($"{node} removed", grace);
            node.Stop();
            Service.After(grace, () => _deployments.Retire(node));
        }

        if (adds)
        {
            var node = Service.AddNode(isMember: true, hasFile: _dice.Chance(_filePercent));
            _faults.Record($"{node} added", TimeSpan.Zero);
            node.Start();
            if (_dice.Chance(50))
                node.Subscribe(SubscriptionKind.Group, Orders, handler: _billing);
        }
    }

    private void KeepPublishing(string topic, double maxPause, int bytes, int largePercent) => Service.After(_dice.UpTo(maxPause), () =>
    {
        if (!_isPublishing)
            return;
        var node = _dice.OneOf([.. Service.Nodes]);
        for (var burst = _dice.OneOf(1, 1, 1, 6); burst > 0; burst--)
            node.Process.Application.Publish(_dice.Chance(largePercent) ? 300_000 : bytes, topic);
        KeepPublishing(topic, maxPause, bytes, largePercent);
    });

    /// <summary>Full replicas take no copies, so nothing is checked while a topic is full.</summary>
    private void KeepCheckingCopies(int checksWithSpace) => Service.After(TimeSpan.FromSeconds(5), () =>
    {
        var isFull = IsAnyTopicFull() || Service.Now < _disksWorkAt;
        if (!isFull && checksWithSpace > 2)
            Service.History.Durable.CheckCopies(_orders.Replicas, Service.Now);
        KeepCheckingCopies(isFull ? 0 : checksWithSpace + 1);
    });

    private bool IsAnyTopicFull() => Service.Nodes
        .SelectMany(node => node.Process.Components.Log?.Report().DurableTopics ?? []).Any(each => each.FullBecause.Length > 0);

    /// <summary>Refusing everything would lose nothing either. Only messages that still cannot be read may keep the topic full.</summary>
    private void CheckThatPublishingResumes()
    {
        var mayBeFull = Service.Nodes.SelectMany(node => node.Subscribers).Any(each => each.Gaps.Exists(gap => gap.IsUnreadable));
        var refusing = Service.Nodes.ToHashSet();
        for (var tries = 0; tries < 20 && refusing.Count > 0; tries++)
        {
            foreach (var node in refusing.ToArray())
                node.Process.Application.Publish(payloadLength: 20, Orders, order => refusing.ExceptWith(order.IsAccepted ? [node] : []));
            Service.RunFor(TimeSpan.FromSeconds(1 + tries));
        }

        if (refusing.Count > 0 && !(mayBeFull && IsAnyTopicFull()))
            Service.RecordViolation("a durable topic accepts messages again after its faults", $"{refusing.First()} does not");
    }
}
