using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Services;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Generates a cluster with a durable backlog, and takes it through <see cref="RandomDeployments"/> while orders keep coming. Nothing
/// crashes, so nothing may be lost, even if the backlog takes longer to copy than a stop may last.
/// </summary>
internal sealed class RandomDeployedService
{
    private const string Orders = SimulatedService.Topic;
    private const int SmallOrderBytes = 200, LargeOrderBytes = 16 << 10, LargeBacklog = 200, SlowBytesPerSecond = 384 << 10;

    private readonly Dice _dice;
    private readonly RandomFaults _faults;
    private readonly DurableDeclaration _orders;
    private readonly bool _isBacklogLarge;
    private bool _hasWorkers;
    private bool _isPublishing = true;

    public RandomDeployedService(ulong seed)
    {
        _dice = new Dice(new RandomSource(seed ^ StatelessRandom.Salt("deployed")));
        var (replicas, copies) = _dice.OneOf((1, 1), (2, 2), (3, 2), (3, 2), (3, 2), (3, 3));

        // A single replica has no second copy that could outlast a stop which runs out of time.
        _isBacklogLarge = replicas > 1 && _dice.Chance(40);
        var keepBytes = _isBacklogLarge && _dice.Chance(40) ? (long?)(LargeBacklog * LargeOrderBytes * _dice.OneOf(1, 1.2, 2)) : null;
        var hasFiles = _dice.Chance(50);
        _orders = new DurableDeclaration(Orders) { Replicas = replicas, Copies = copies, KeepBytes = keepBytes, IsInMemory = !hasFiles };
        var settings = new LogSettings { DurableTopics = [_orders] };
        Service = new SimulatedService(_dice.Random.NextBits())
        {
            LogSettings = _isBacklogLarge ? settings with { ReplayBytesPerSecond = SlowBytesPerSecond } : settings,
        };
        for (var nodes = _dice.OneOf(3, 3, 4, 5); nodes > 0; nodes--)
            Service.AddNode(isMember: true, hasFiles);

        _faults = new RandomFaults(Service, _dice, (node, bytes) => node.Process.Application.Publish(bytes));
    }

    public SimulatedService Service { get; }

    /// <inheritdoc cref="RandomService.Run"/>
    public void Run()
    {
        Service.Nodes.ForEach(node => node.Start());
        Service.RunFor(TimeSpan.FromSeconds(5));
        for (var order = 0; order < (_isBacklogLarge ? LargeBacklog : 20); order++)
            _dice.OneOf([.. Service.Nodes]).Process.Application.Publish(_isBacklogLarge ? LargeOrderBytes : SmallOrderBytes);

        // With a tight budget, orders come faster than a new replica can copy the backlog, and compete with it for the room.
        if (_orders.KeepBytes is null)
            KeepPublishing(_dice.OneOf(0.3, 3), SmallOrderBytes);
        else
            KeepPublishing(maxPause: 0.04, LargeOrderBytes);

        if (_dice.Chance(40))
            StartWorkers();

        var deployments = new RandomDeployments(Service, _dice, _faults, Subscribe)
        {
            StopLimit = TimeSpan.FromSeconds(_isBacklogLarge ? 3 : 20),
            IsBacklogLarge = _isBacklogLarge,
            IsUndisturbed = true,
        };
        for (var count = _dice.OneOf(1, 2); count > 0; count--)
            deployments.Deploy();

        StartWorkers();
        _isPublishing = false;
        Settling.RunToEnd(Service, _faults, new RandomHandlers(Service, _dice) { AreCalm = true }, () => false);
        if (Service.History.Exemptions.ContainsKey(Exemption.AllCopiesLost))
            Service.RecordViolation(DurableChecker.StopLosesNothing, $"a loss was excused, although nothing has failed");
    }

    public override string ToString() => $"{_orders}, {(Service.Nodes[0].Store is null ? "no files" : "files")}, "
        + $"a {(_isBacklogLarge ? "large" : "small")} backlog; {_faults}";

    private void StartWorkers()
    {
        _hasWorkers = true;
        Service.Nodes.ForEach(Subscribe);
    }

    private void Subscribe(ServiceNode node)
    {
        if (_hasWorkers && node.Subscribers is [])
            node.Subscribe(SubscriptionKind.Group, Orders).HandlingTime = TimeSpan.FromMilliseconds(_dice.OneOf(1, 400));
    }

    private void KeepPublishing(double maxPause, int bytes) => Service.After(_dice.UpTo(maxPause), () =>
    {
        if (!_isPublishing)
            return;

        _dice.OneOf([.. Service.Nodes]).Process.Application.Publish(bytes);
        KeepPublishing(maxPause, bytes);
    });
}
