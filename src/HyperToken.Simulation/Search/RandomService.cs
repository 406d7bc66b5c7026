using HyperToken.Overlay;
using HyperToken.Overlay.Log;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Services;

namespace HyperToken.Simulation.Search;

/// <summary>Draws a small service with named subscriptions from a random seed, and runs it through restarts and other faults.</summary>
internal sealed class RandomService
{
    private static readonly TimeSpan RecoveryLimit = TimeSpan.FromMinutes(10);

    private readonly RandomSource _random;
    private readonly List<string> _faults = [];
    private bool _isPublishing = true;

    public RandomService(ulong seed)
    {
        _random = new RandomSource(seed ^ Draw.Salt("service"));
        Service = new Service(_random.NextBits())
        {
            // With the shorter window, messages expire while a node is away.
            Peer = new() { Broadcast = new() { Repair = new() { Window = TimeSpan.FromSeconds(OneOf(30, 120)) } } },
            Log = new LogSettings { MaxUnconfirmed = OneOf(1, 8, 64) },
            LinkTimeout = TimeSpan.FromMilliseconds(OneOf(20, 5000)),
        };

        var (isCluster, filePercent) = (Chance(65), OneOf(0, 50, 100));
        for (var nodes = 2 + _random.Next(4); nodes > 0; nodes--)
            Service.Add(isCluster, hasFile: Chance(filePercent) || (!isCluster && nodes == 1));
    }

    public Service Service { get; }

    private IEnumerable<ServiceNode> Waiting =>
        Service.Nodes.Where(node => node.Subscriber is { } subscriber && (!subscriber.HasBegun || subscriber.Missing.Any()));

    /// <summary>Runs the service. Afterwards it lists its <see cref="Service.Violations"/>.</summary>
    public void Run()
    {
        Service.Nodes.ForEach(node => node.Start());
        foreach (var node in Service.Nodes.Where((_, index) => index == 0 || Chance(40)))
            KeepPublishing(node, OneOf(0.5, 2, 20), largePercent: OneOf(0, 0, 2));

        Service.RunFor(UpTo(OneOf(1, 40)));
        foreach (var node in Service.Nodes.Where(node => node == Service.Nodes[^1] || Chance(70)))
            node.Subscribe(ago: OneOf(TimeSpan.Zero, TimeSpan.Zero, UpTo(20), TimeSpan.MaxValue)).Work = TimeSpan.FromMilliseconds(OneOf(0, 1, 80));

        var faultsEnd = Service.Now;
        for (var faults = 2 + _random.Next(7); faults > 0; faults--)
        {
            Service.RunFor(UpTo(OneOf(3, 25)));
            var length = UpTo(OneOf(2, 15, 60));
            BeginFault(OneOf([.. Service.Nodes]), length);
            faultsEnd = Instant.Max(faultsEnd, Service.Now + length + NamedSubscription.StopLimit);
        }

        Service.After(UpTo(30), () => _isPublishing = false);
        while (_isPublishing || Service.Now < faultsEnd || (Waiting.Any() && Service.Now < faultsEnd + RecoveryLimit))
            Service.RunFor(TimeSpan.FromSeconds(5));

        foreach (var node in Waiting)
            Service.Violate("a subscriber gets every accepted message, or a gap", $"{node} waits for {node.Subscriber!.Missing.FirstOrDefault()?.ToString() ?? "its cursor"}");
    }

    /// <summary>Describes the nodes, and the faults so far.</summary>
    public override string ToString()
    {
        var nodes = Service.Nodes.Select(node => node.Store is null ? node.Address : $"{node} with a file");
        return $"{(Service.Nodes[0].IsMember ? "cluster" : "free peers")}: {string.Join(", ", nodes)}; {string.Join(", ", _faults)}";
    }

    private void KeepPublishing(ServiceNode node, double maxPause, int largePercent) => Service.After(UpTo(maxPause), () =>
    {
        if (!_isPublishing)
            return;

        for (var burst = OneOf(1, 1, 6); burst > 0; burst--)
            node.Life.Publish(Chance(largePercent) ? OneOf(20_000, 50_000, 300_000) : 20);

        KeepPublishing(node, maxPause, largePercent);
    });

    private void BeginFault(ServiceNode node, TimeSpan length)
    {
        var other = OneOf([.. Service.Nodes]);
        var (name, begin) = OneOf<(string, Action)>(
            ($"{node} stopped", () => Stop(node, length)),
            ($"{node} killed", () => Kill(node, length)),
            ($"{node} paused", () => node.Pause(length)),
            ($"{node} paused until it is killed", () => Down(node, length)),
            ($"{node} cut off", () => node.Cut(length)),
            ($"{node} and {other} cut off", () => Array.ForEach([node, other], each => each.Cut(length, side: 2))),
            ("all killed", () => Service.Nodes.ForEach(each => Kill(each, UpTo(length.TotalSeconds)))));
        _faults.Add(FormattableString.Invariant($"{name} at {(Service.Now - Instant.Zero).TotalSeconds:0.0}+{length.TotalSeconds:0.0} s"));
        begin();
    }

    private void Stop(ServiceNode node, TimeSpan length)
    {
        node.Stop();
        RestartAfter(node, NamedSubscription.StopLimit + length);
    }

    /// <summary>Kills a node while its last messages are on their way to the disk and to the others.</summary>
    private void Kill(ServiceNode node, TimeSpan length)
    {
        for (var burst = OneOf(0, 3); burst > 0; burst--)
            node.Life.Publish(20);

        var delay = UpTo(0.01);
        Service.After(delay, () =>
        {
            node.Crash();
            RestartAfter(node, length);
        });
    }

    private void Down(ServiceNode node, TimeSpan length)
    {
        node.Pause(length);
        RestartAfter(node, length + UpTo(1));
    }

    /// <summary>Replaces the node's present life, unless another fault does so first.</summary>
    private void RestartAfter(ServiceNode node, TimeSpan delay)
    {
        var life = node.Life;
        Service.After(delay, () =>
        {
            if (node.Life != life)
                return;

            node.Crash();
            node.Start();
        });
    }

    private bool Chance(int percent) => _random.Next(100) < percent;

    private T OneOf<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private TimeSpan UpTo(double seconds) => TimeSpan.FromMicroseconds(1 + _random.Next(1 + (int)(seconds * 1e6)));
}
