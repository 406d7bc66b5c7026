using Akka.Actor;
using HyperToken.Common;
using HyperToken.Overlay;
using HyperToken.Overlay.Supernode;
using HyperToken.Runtime;
using HyperToken.Transport;

namespace HyperToken.Actors;

/// <summary>
/// Hosts the peer's role in a network of supernodes and leaves. After a restart it goes on with the role it had.
/// </summary>
internal sealed class SupernodeRoleActor : UntypedActor, IWithTimers
{
    /// <summary>Gives the role a different random seed from the peer.</summary>
    private const ulong RandomSalt = 0x526F_6C65_0000_0000;

    private readonly PeerBlueprint _blueprint;
    private readonly SupernodeComponent _role;
    private readonly ChildOutput _output;
    private DeadlineTimer _timer = null!;

    public SupernodeRoleActor(PeerBlueprint blueprint, LinkBook links)
    {
        _blueprint = blueprint;
        var settings = blueprint.Settings.Peer;
        _role = new SupernodeComponent(
            blueprint.Memory.Self,
            settings,
            new RandomSource(blueprint.RandomSeed ^ (RandomSalt + blueprint.Memory.NextRoleIncarnation())));
        _role.Neighbours.ReadLinksFrom(links);
        _output = new ChildOutput(Context.Parent, Self, blueprint.Memory) { Clock = blueprint.Clock };
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => _timer = new DeadlineTimer(Timers, _blueprint.Clock);

    protected override void PostRestart(Exception reason)
    {
        base.PostRestart(reason);
        var memory = _blueprint.Memory;
        if (memory.Seeds is not { } seeds)
            return;

        _role.Restore(
            memory.Role ?? RoleSnapshot.Unattached,
            memory.Table,
            memory.Strategy,
            memory.IsStrategyAutomatic,
            seeds,
            _blueprint.Clock.Now,
            _output);
        ArmTimer();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case SignalMessage { Signal: var signal }:
                _role.Handle(signal, _blueprint.Clock.Now, _output);
                break;
            case Tick:
                _timer.OnFired();
                _role.Advance(_blueprint.Clock.Now, _output);
                SaveMetrics();
                break;
            default:
                Unhandled(message);
                return;
        }

        ArmTimer();
    }

    private void ArmTimer() => _timer.Arm(_role.NextDeadline);

    private void SaveMetrics()
    {
        var metrics = new RoleMetrics(_role.Score, _role.EstimatedSize);
        if (metrics != _blueprint.Memory.RoleMetrics)
            _blueprint.Memory.RoleMetrics = metrics;
    }
}
