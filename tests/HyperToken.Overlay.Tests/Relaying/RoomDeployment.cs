using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Replaces, adds and removes relays at random, as an orchestrator does.</summary>
/// <param name="network">The network, whose time each deployment advances.</param>
/// <param name="hasFolders">Whether the relays save their rooms.</param>
internal sealed class RoomDeployment(VirtualNetwork network, bool hasFolders)
{
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(500);

    private readonly List<string> _steps = [];
    private ulong _started;

    public bool AlwaysDrains { get; init; }

    /// <summary>Whether copying the rooms takes longer than <see cref="StopLimit"/>. Relays that stop together drain first.</summary>
    public bool IsSlow { get; init; }

    public TimeSpan StopLimit { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Whether drains may fail. The operator then tries again.</summary>
    public bool IsDisturbed { get; init; }

    /// <summary>Lets a relay that was just created reach its network.</summary>
    public required Action<RelayMachine> Start { get; init; }

    /// <summary>Called when a relay is told to stop.</summary>
    public Action<RelayMachine>? Stopping { get; init; }

    /// <summary>Called before the orchestrator asks the relays, and so before it acts on their answers.</summary>
    public Action? Probing { get; init; }

    /// <summary>The errors that relays have logged about their state when they stopped.</summary>
    public List<string> Errors { get; } = [];

    public RelayMachine[] Relays => [.. network.Relays];

    public void Deploy()
    {
        (string Name, Action Run)[] deployments =
        [
            ("rolling update with the same folders", () => ReplaceInTurn(keepsFolders: true)),
            ("rolling update with empty folders", () => ReplaceInTurn(keepsFolders: false)),
            ("rolling update with a surge", () => Array.ForEach(Relays, relay => Replace([relay]))),
            ("blue/green", () => Replace(Relays)),
            ("scale-out", () => Add(1 + network.Random.Next(3))),
            ("scale-in", () => Stop([.. Relays.Where(_ => Chance(70)).Take(Relays.Length - 2)], drains: AlwaysDrains || IsSlow)),
        ];
        var (name, run) = deployments[network.Random.Next(deployments.Length)];
        Record($"{name} of {Relays.Length}");
        run();
    }

    /// <summary>Starts relays, and waits until all are ready.</summary>
    public void Add(int count)
    {
        for (var i = 0; i < count; i++)
            Create(earlier: null);

        AwaitReady();
    }

    /// <summary>Adds a step or a fault to the description.</summary>
    public void Record(string step) => _steps.Add(FormattableString.Invariant($"{step} at {network.Now.Micros / 1e6:0.0} s"));

    /// <summary>Runs the network until a condition holds, which it checks as often as an orchestrator does.</summary>
    public void Probe(Func<bool> condition)
    {
        for (var end = network.Now + TimeSpan.FromMinutes(10); network.Now < end; network.RunFor(ProbeInterval))
        {
            Probing?.Invoke();
            if (condition())
                return;
        }

        Assert.Fail($"A wait does not end in: {this}");
    }

    public override string ToString() => $"{string.Join(", ", _steps)}; folders: {hasFolders}, slow: {IsSlow}, drains: {AlwaysDrains}";

    private void ReplaceInTurn(bool keepsFolders)
    {
        foreach (var relay in Relays)
        {
            Stop([relay], drains: AlwaysDrains);
            network.RunFor(TimeSpan.FromMilliseconds(network.Random.Next(3000)));
            Create(keepsFolders ? relay : null);
            AwaitReady();
        }
    }

    private void Replace(RelayMachine[] old)
    {
        Add(old.Length);
        Stop(old, drains: AlwaysDrains || (IsSlow && old.Length > 1));
    }

    private void Create(RelayMachine? earlier)
    {
        _started++;
        Start(network.Start(earlier?.Index ?? _started, incarnation: _started, earlier?.Folder ?? (hasFolders ? new() : null)));
    }

    private void Stop(RelayMachine[] relays, bool drains)
    {
        if (drains)
            Drain(relays);

        foreach (var relay in relays)
            network.After(TimeSpan.FromMilliseconds(network.Random.Next(300)), () => relay.WhenRunning(() => Stop(relay)));

        Probe(() => !relays.Intersect(Relays).Any());
        Errors.AddRange(relays.SelectMany(relay => relay.LifeCycle.StopNotices, (_, notice) => notice.Message));
    }

    private void Stop(RelayMachine relay)
    {
        Stopping?.Invoke(relay);
        relay.LifeCycle.Stop(StopLimit);
    }

    private void Drain(RelayMachine[] relays)
    {
        Array.ForEach(relays, relay => relay.WhenRunning(() => relay.LifeCycle.SetDraining(true)));
        Probe(() => relays.All(relay => !relay.IsStalled && (IsDisturbed ? relay.LifeCycle.IsDrained : relay.LifeCycle.HasDrainEnded)));
        Assert.All(relays, relay => Assert.True(relay.LifeCycle.IsDrained, $"{relay.LifeCycle}"));
    }

    private void AwaitReady() => Probe(() => Relays.All(relay => !relay.IsStalled && relay.LifeCycle.IsReady));

    private bool Chance(int percent) => network.Random.Next(100) < percent;
}
