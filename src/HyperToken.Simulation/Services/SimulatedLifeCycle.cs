using HyperToken.Overlay;
using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Simulation.Services;

/// <summary>Runs the <see cref="NodeLifeCycle"/> of one process, for its host and its operator.</summary>
internal sealed class SimulatedLifeCycle(SimulatedService service, SimulatedProcess process)
{
    private static readonly TimeSpan DialTime = TimeSpan.FromMilliseconds(100);

    private readonly NodeLifeCycle _core = new();

    private SuccessorSearch Search => field ??= new SuccessorSearch(_core);

    /// <summary>Whether a readiness probe would pass now.</summary>
    public bool IsReady => process is { HasEnded: false, IsPaused: false } && _core.Probe(Now).Obstacle is null;

    public bool HasDrainEnded => Report is { Stage: not LifeStage.Draining } or { Failure: not null };

    public bool IsDrained => Report.Stage == LifeStage.Drained;

    public LifeCycleReport Report => _core.Report(Now);

    /// <summary>What the process has logged about its state when it ended.</summary>
    public List<StopNotice> StopNotices { get; } = [];

    private Instant Now => process.LocalNow;

    public void OnJoined() => _core.SetJoined(true, Now);

    public void NoteRunning() => _core.NoteRunning(Now);

    public void SetMembers(IReadOnlyList<Partner> members) => _core.Members = members;

    public void Update(IEnumerable<Holding> holdings)
    {
        foreach (var holding in holdings)
            _core.Update(holding, Now);
    }

    public void SetDraining(bool isDraining) => process.Do(() =>
    {
        if (isDraining && Search.TryBegin(Now))
            DialAll();

        _core.SetDraining(isDraining, Now);
        process.Components.Node.Peer.SetDraining(isDraining);
    });

    /// <inheritdoc cref="DrainWait.Remaining"/>
    public string? Remaining(DrainWait wait) => wait.Remaining(_core, Now);

    public void End(IEnumerable<Holding> holdings)
    {
        StopNotices.AddRange(holdings.Select(_core.End).OfType<StopNotice>());
        StopNotices.ForEach(notice => service.WriteTrace(process.History, notice.Message));
        process.History.HasReportedLoss =
            StopNotices.Exists(each => each is { Kind: KeptKind.DurableMessages, Severity: StopNoticeSeverity.Error });
    }

    public override string ToString() => $"{Report.Stage}, {Report.Failure ?? Report.StopHazard}";

    /// <summary>Every other node counts as a bootstrap peer.</summary>
    private void DialAll()
    {
        foreach (var node in service.Nodes.Where(node => node.Process is { HasEnded: false } other && other != process))
            process.Links.TryDial(node.Process.Peer.Peer.Self, frame: null);

        process.DoAfter(DialTime, () => Search.OnDialled(Now));
    }
}
