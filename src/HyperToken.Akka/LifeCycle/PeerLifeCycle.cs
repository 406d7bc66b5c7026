using Akka.Event;
using HyperToken.Overlay;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Peers;

namespace HyperToken.LifeCycle;

/// <summary>
/// Gives a peer's <see cref="NodeLifeCycle"/> a clock and a logger. The peer, its log and its relay report to it from their actors, and
/// probes read it without waiting for any of them. Thread-safe.
/// </summary>
internal sealed class PeerLifeCycle(PeerClock clock, ILoggingAdapter log)
{
    private readonly NodeLifeCycle _core = new() { GaveUp = warning => log.Warning("This node is ready. {Warning}", warning) };
    private readonly Lock _lock = new();
    private volatile bool _isDraining;

    /// <summary>Whether the peer has reached its network, and its cluster if it has one.</summary>
    public Func<bool> HasJoined { private get; set; } = static () => false;

    /// <inheritdoc cref="NodeLifeCycle.IsDraining"/>
    public bool IsDraining => _isDraining;

    /// <inheritdoc cref="NodeLifeCycle.WhyNotReady"/>
    public string? WhyNotReady() => Use(static (core, now) => core.WhyNotReady(now));

    /// <summary>Returns the warning that goes with a readiness probe that passes, or null.</summary>
    public string? DescribeDoubts() => Use(static (core, _) => core.Doubts.Any() ? string.Join(' ', core.Doubts) : null);

    public LifeCycleReport Report() => Use(static (core, now) => core.Report(now));

    /// <inheritdoc cref="NodeLifeCycle.HandOver"/>
    public HandOverState HandOver(params KeptKind[] kinds) => Use((core, now) =>
    {
        core.NoteRunning(now);
        return core.HandOver(now, kinds);
    });

    /// <inheritdoc cref="NodeLifeCycle.NoteRunning"/>
    public void NoteRunning() => Use(static (core, now) => core.NoteRunning(now));

    public void SetMembers(IReadOnlyList<Partner> members) => Use((core, _) => { core.Members = members; });

    /// <summary>Only records the change. <see cref="PeerDrain"/> tells the parts.</summary>
    public void SetDraining(bool isDraining) => Use((core, now) =>
    {
        core.SetDraining(isDraining, now);
        _isDraining = isDraining;
    });

    /// <inheritdoc cref="NodeLifeCycle.ExpectSuccessors"/>
    public void ExpectSuccessors(TimeSpan within) => Use((core, now) => core.ExpectSuccessors(within, now));

    public void Watch(DiskWatch disk) => Use((core, _) => core.Watch(disk));

    public void Update(params IReadOnlyList<Holding> holdings) => Use((core, now) =>
    {
        core.NoteRunning(now);
        foreach (var holding in holdings)
            core.Update(holding, now);
    });

    /// <summary>Logs what a part takes with it as it ends.</summary>
    public void End(params IReadOnlyList<Holding> holdings)
    {
        foreach (var parting in Use((core, _) => holdings.Select(core.End).OfType<Parting>().ToArray()))
            log.Log(LevelOf(parting.Severity), cause: null, "{Message}", parting.Message);
    }

    private static LogLevel LevelOf(PartingSeverity severity) => severity switch
    {
        PartingSeverity.Error => LogLevel.ErrorLevel,
        PartingSeverity.Warning => LogLevel.WarningLevel,
        _ => LogLevel.InfoLevel,
    };

    private void Use(Action<NodeLifeCycle, Instant> change) => Use((core, now) =>
    {
        change(core, now);
        return core;
    });

    private T Use<T>(Func<NodeLifeCycle, Instant, T> use)
    {
        lock (_lock)
        {
            var now = clock.Now;
            _core.DiscountStall(now);
            _core.SetJoined(HasJoined(), now);
            return use(_core, now);
        }
    }
}
