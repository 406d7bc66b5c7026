using Akka.Actor;
using HyperToken.Common;
using HyperToken.Overlay.Peer;
using HyperToken.Runtime;

namespace HyperToken.Actors;

/// <summary>Hosts the routing table. After a restart it begins with the last snapshot.</summary>
internal sealed class RoutingTableActor : UntypedActor, IWithTimers
{
    private readonly ChildSetup _setup;
    private readonly RoutingTableComponent _table;
    private readonly ChildOutput _output;
    private DeadlineTimer _timer = null!;

    public RoutingTableActor(ChildSetup setup)
    {
        _setup = setup;
        _table =
            new RoutingTableComponent(
                setup.Self.Id,
                setup.Settings.Kademlia,
                setup.Clock.Now,
                mode: setup.Memory.Self.Mode)
            {
                OwnAddress = setup.Self.Address,
                AreLinksCostly = setup.Settings.MaxCostlyLinks > 0,
            };
        _output = new ChildOutput(Context.Parent, Self, setup.Memory) { Clock = setup.Clock, Links = setup.Links };
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        _timer = new DeadlineTimer(Timers, _setup.Clock);
        _table.Restore(_setup.Memory.Table, _setup.Clock.Now, _output);
        _timer.Arm(_table.NextDeadline);
    }

    protected override void PostRestart(Exception reason)
    {
        base.PostRestart(reason);
        _output.Signal(TableRestarted.Instance);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case SignalMessage { Signal: var signal }:
                _table.Handle(signal, _setup.Clock.Now, _output);
                break;
            case Tick:
                _timer.OnFired();
                _table.Advance(_setup.Clock.Now, _output);
                break;
            default:
                Unhandled(message);
                return;
        }

        _timer.Arm(_table.NextDeadline);
    }
}
