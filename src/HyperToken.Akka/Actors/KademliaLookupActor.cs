using Akka.Actor;
using HyperToken.Common;
using HyperToken.Overlay.Peer;
using HyperToken.Runtime;
using HyperToken.Transport;

namespace HyperToken.Actors;

/// <summary>Runs one lookup and then stops. After a crash it stops too, and its peer counts the lookup as failed.</summary>
internal sealed class KademliaLookupActor : UntypedActor, IWithTimers
{
    private readonly PeerBlueprint _blueprint;
    private readonly LookupComponent _lookup;
    private readonly ChildOutput _output;
    private DeadlineTimer _timer = null!;

    public KademliaLookupActor(PeerBlueprint blueprint, LookupRequested request, LinkBook links, IActorRef tableActor)
    {
        _blueprint = blueprint;
        _lookup = new LookupComponent(blueprint.Self.Id, request, blueprint.Settings.Peer.Kademlia);
        _output = new ChildOutput(Context.Parent, Self, blueprint.Memory)
        {
            Clock = blueprint.Clock,
            Links = links,
            TableActor = tableActor,
        };
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        _timer = new DeadlineTimer(Timers, _blueprint.Clock);
        _lookup.Start(_blueprint.Clock.Now, _output);
        StopOrArmTimer();
    }

    protected override void PostRestart(Exception reason) => Context.Stop(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case SignalMessage { Signal: var signal }:
                _lookup.Handle(signal, _blueprint.Clock.Now, _output);
                break;
            case Tick:
                _timer.OnFired();
                _lookup.Advance(_blueprint.Clock.Now, _output);
                break;
            default:
                Unhandled(message);
                return;
        }

        StopOrArmTimer();
    }

    private void StopOrArmTimer()
    {
        if (_lookup.IsCompleted)
            Context.Stop(Self);
        else
            _timer.Arm(_lookup.NextDeadline);
    }
}
