using Akka.Actor;
using HyperToken.Common;
using HyperToken.Overlay.Peer;
using HyperToken.Runtime;

namespace HyperToken.Actors;

/// <summary>Runs one lookup and then stops. After a crash it stops too, and its peer counts the lookup as failed.</summary>
internal sealed class KademliaLookupActor : UntypedActor, IWithTimers
{
    private readonly ChildSetup _setup;
    private readonly LookupComponent _lookup;
    private readonly ChildOutput _output;
    private DeadlineTimer _timer = null!;

    public KademliaLookupActor(ChildSetup setup, LookupRequested request, IActorRef tableActor)
    {
        _setup = setup;
        _lookup = new LookupComponent(setup.Self.Id, request, setup.Settings.Kademlia);
        _output = new ChildOutput(Context.Parent, Self, setup.Memory)
        {
            Clock = setup.Clock,
            Links = setup.Links,
            TableActor = tableActor,
        };
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        _timer = new DeadlineTimer(Timers, _setup.Clock);
        _lookup.Start(_setup.Clock.Now, _output);
        StopOrArmTimer();
    }

    protected override void PostRestart(Exception reason) => Context.Stop(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case SignalMessage { Signal: var signal }:
                _lookup.Handle(signal, _setup.Clock.Now, _output);
                break;
            case Tick:
                _timer.OnFired();
                _lookup.Advance(_setup.Clock.Now, _output);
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
