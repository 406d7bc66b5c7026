using HyperToken.Overlay;
using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Simulation.Services;

/// <summary>Runs the <see cref="NodeLifeCycle"/> of one process, for its host and its operator.</summary>
internal sealed class SimulatedLifeCycle(SimulatedService service, SimulatedProcess process)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly NodeLifeCycle _core = new();

    /// <summary>Whether a readiness probe would pass now.</summary>
    public bool IsReady => process is { HasEnded: false, IsPaused: false } && _core.HasJoined && _core.WhyNotReady(Now) is null;

    public bool HasDrainEnded => Report is { Stage: not LifeStage.Draining } or { Failure: not null };

    public bool IsDrained => Report.Stage == LifeStage.Drained;

    public LifeCycleReport Report => _core.Report(Now);

    /// <summary>What the process has logged about its state when it ended.</summary>
    public List<Parting> Partings { get; } = [];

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
        _core.SetDraining(isDraining, Now);
        process.Components.Node.Peer.SetDraining(isDraining);
    });

    /// <summary>Drains the node because it stops, and calls back when that has ended or the time is up.</summary>
    public void HandOver(TimeSpan limit, Action onEnded)
    {
        var deadline = Now + limit;
        SetDraining(true);
        Poll();

        void Poll()
        {
            if (_core.HandOver(Now).Outcome != HandOverOutcome.Running || Now >= deadline)
                onEnded();
            else
                process.DoAfter(PollInterval, Poll);
        }
    }

    public void End(IEnumerable<Holding> holdings)
    {
        Partings.AddRange(holdings.Select(_core.End).OfType<Parting>());
        Partings.ForEach(parting => service.WriteTrace(process.History, parting.Message));
        process.History.HasReportedLoss =
            Partings.Exists(each => each is { Kind: KeptKind.DurableMessages, Severity: PartingSeverity.Error });
    }

    public override string ToString() => $"{Report.Stage}, {Report.Failure ?? Report.StopHazard}";
}
