using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Runs the <see cref="NodeLifeCycle"/> of a <see cref="RelayMachine"/>. It measures the relay whenever it is asked.</summary>
internal sealed class VirtualLifeCycle(VirtualNetwork network, RelayMachine relay)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly NodeLifeCycle _core = new();

    public bool IsReady => WhyNotReady is null;

    public string? WhyNotReady => Measure().Probe(network.Now).Obstacle?.Text;

    public bool HasDrainEnded => Measure().DrainStateOf(network.Now).Outcome != DrainOutcome.Running;

    public bool IsDrained => Report.Stage == LifeStage.Drained;

    public bool IsStopping { get; private set; }

    public LifeCycleReport Report => Measure().Report(network.Now);

    /// <summary>What the relay has logged about its state when it stopped.</summary>
    public List<StopNotice> StopNotices { get; } = [];

    public void NoteRunning() => _core.NoteRunning(network.Now);

    public void SetDraining(bool isDraining)
    {
        _core.SetDraining(isDraining, network.Now);
        relay.Component.Drain.SetDraining(isDraining);
    }

    /// <summary>Drains for at most the given time, and then leaves the network.</summary>
    public void Stop(TimeSpan limit)
    {
        var wait = new DrainWait(network.Now, limit);
        IsStopping = true;

        // The relays of this network have all their links, so a dial takes no time.
        var search = new SuccessorSearch(Measure());
        if (search.TryBegin(network.Now))
            search.OnDialled(network.Now);

        SetDraining(true);
        PollSoon();

        void PollSoon() => network.After(PollInterval, () => relay.WhenRunning(Poll));

        void Poll()
        {
            if (wait.Remaining(Measure(), network.Now) is not null)
            {
                PollSoon();
                return;
            }

            StopNotices.AddRange(relay.Component.Drain.Measure(network.Now).Select(_core.End).OfType<StopNotice>());
            relay.Component.Leave(network.Now, relay);
            network.Kill(relay);
        }
    }

    public override string ToString() => $"{Report.Stage}, {Report.Failure ?? Report.StopHazard}";

    private NodeLifeCycle Measure()
    {
        _core.SetJoined(!relay.Component.IsAlone, network.Now);
        foreach (var holding in relay.Component.Drain.Measure(network.Now))
            _core.Update(holding, network.Now);
        return _core;
    }
}
