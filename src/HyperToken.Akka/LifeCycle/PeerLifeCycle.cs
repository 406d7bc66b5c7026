using Akka.Event;
using HyperToken.Common;
using HyperToken.Overlay;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Runtime;

namespace HyperToken.LifeCycle;

/// <summary>
/// Gives a peer's <see cref="NodeLifeCycle"/> a clock and a logger. The peer, its log and its relay report to it from their actors, and
/// probes read it without waiting for any of them. Thread-safe.
/// </summary>
internal sealed class PeerLifeCycle
{
    private readonly PeerClock _clock;
    private readonly ICluster? _cluster;
    private readonly ILoggingAdapter _log;
    private readonly NodeLifeCycle _core;
    private readonly SuccessorSearch _search;
    private readonly Dictionary<ConditionSource, Func<string?>> _watched = [];
    private readonly Lock _lock = new();
    private volatile bool _isDraining;

    public PeerLifeCycle(PeerRuntime runtime, ICluster? cluster)
    {
        _clock = runtime.Clock;
        _cluster = cluster;
        _log = Logging.GetLogger(runtime.System, typeof(PeerLifeCycle));
        _core = new NodeLifeCycle { GaveUp = warning => _log.Warning("This node is ready. {Warning}", warning) };
        _search = new SuccessorSearch(_core);
    }

    /// <inheritdoc cref="NodeLifeCycle.IsDraining"/>
    public bool IsDraining => _isDraining;

    /// <inheritdoc cref="ICluster.ExpulsionReason"/>
    public string? ExpulsionReason => _cluster?.ExpulsionReason;

    /// <summary>Why the peer has not reached the network that it should join; null if it has, or was given none.</summary>
    public string? WhyNotJoined => Find(ConditionSource.Bootstrap) is { BlocksReadiness: true } condition ? condition.Text : null;

    /// <summary>Replaces a part's condition. A text of null means that nothing is wrong with the part.</summary>
    public void SetCondition(ConditionSource source, string? text, bool blocksReadiness = false) =>
        Use((core, now) => core.Set(source, ConditionOf(source, text, blocksReadiness), now));

    /// <summary>Reads a condition that changes very often before each <see cref="Report"/>. Reading must not block.</summary>
    public void WatchCondition(ConditionSource source, Func<string?> read) => Use((_, _) => { _watched[source] = read; });

    /// <inheritdoc cref="NodeLifeCycle.Find"/>
    public Condition? Find(ConditionSource source) => Use((core, _) => core.Find(source));

    /// <inheritdoc cref="NodeLifeCycle.Probe"/>
    public Readiness Probe() => Use(static (core, now) => core.Probe(now));

    public LifeCycleReport Report() => Use((core, now) =>
    {
        foreach (var (source, read) in _watched)
            core.Set(source, ConditionOf(source, read(), blocksReadiness: false), now);

        return core.Report(now);
    });

    /// <inheritdoc cref="DrainWait.Remaining"/>
    public string? Remaining(DrainWait wait) => Use((core, now) =>
    {
        core.NoteRunning(now);
        return wait.Remaining(core, now);
    });

    /// <inheritdoc cref="NodeLifeCycle.NoteRunning"/>
    public void NoteRunning() => Use(static (core, now) => core.NoteRunning(now));

    public void SetMembers(IReadOnlyList<Partner> members) => Use((core, _) => { core.Members = members; });

    /// <summary>Only records the change. The caller tells the parts.</summary>
    public void SetDraining(bool isDraining) => Use((core, now) =>
    {
        core.SetDraining(isDraining, now);
        _isDraining = isDraining;
    });

    /// <inheritdoc cref="SuccessorSearch.TryBegin"/>
    public bool TryBeginSearch() => Use((_, now) => _search.TryBegin(now));

    public void EndSearch() => Use((_, now) => _search.OnDialled(now));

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
        foreach (var notice in Use((core, _) => holdings.Select(core.End).OfType<StopNotice>().ToArray()))
            _log.Log(LevelOf(notice.Severity), cause: null, "{Message}", notice.Message);
    }

    private static Condition? ConditionOf(ConditionSource source, string? text, bool blocksReadiness) =>
        text is null ? null : new Condition(source, text, blocksReadiness);

    private static LogLevel LevelOf(StopNoticeSeverity severity) => severity switch
    {
        StopNoticeSeverity.Error => LogLevel.ErrorLevel,
        StopNoticeSeverity.Warning => LogLevel.WarningLevel,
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
            var now = _clock.Now;
            _core.DiscountStall(now);
            _core.SetJoined(_cluster?.HasMembers != false, now);
            _core.Set(ConditionSource.Expulsion, ConditionOf(ConditionSource.Expulsion, ExpulsionReason, blocksReadiness: true), now);
            return use(_core, now);
        }
    }
}
