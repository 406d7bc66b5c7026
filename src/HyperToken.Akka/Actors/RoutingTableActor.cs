using Akka.Actor;
using HyperToken.Common;
using HyperToken.Overlay.Peer;
using HyperToken.Runtime;
using HyperToken.Transport;

namespace HyperToken.Actors;

/// <summary>Hosts the routing table. After a restart it begins with the last snapshot.</summary>
internal sealed class RoutingTableActor : UntypedActor, IWithTimers
{
    private readonly PeerBlueprint _blueprint;
    private readonly RoutingTableComponent _table;
    private readonly ChildOutput _output;
    private DeadlineTimer _timer = null!;

    public RoutingTableActor(PeerBlueprint blueprint, LinkBook links)
    {
        _blueprint = blueprint;
        _table =
            new RoutingTableComponent(
                blueprint.Self.Id,
                blueprint.Settings.Peer.Kademlia,
                blueprint.Clock.Now,
                mode: blueprint.Memory.Self.Mode)
            {
                OwnAddress = blueprint.Self.Address,
                AreLinksCostly = blueprint.Settings.Peer.MaxCostlyLinks > 0,
            };
        _output = new ChildOutput(Context.Parent, Self, blueprint.Memory) { Clock = blueprint.Clock, Links = links };
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        _timer = new DeadlineTimer(Timers, _blueprint.Clock);
        _table.Restore(_blueprint.Memory.Table, _blueprint.Clock.Now, _output);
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
                _table.Handle(signal, _blueprint.Clock.Now, _output);
                break;
            case Tick:
                _timer.OnFired();
                _table.Advance(_blueprint.Clock.Now, _output);
                break;
            default:
                Unhandled(message);
                return;
        }

        _timer.Arm(_table.NextDeadline);
    }
}
