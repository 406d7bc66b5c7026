using Akka.Actor;
using HyperToken.Common;
using HyperToken.Overlay;
using HyperToken.Overlay.Supernode;
using HyperToken.Runtime;

namespace HyperToken.Actors;

/// <summary>
/// Hosts the peer's role in a network of supernodes and leaves. After a restart it goes on with the role it had.
/// </summary>
internal sealed class SupernodeRoleActor : UntypedActor, IWithTimers
{
    /// <summary>Gives the role a different random seed from the peer.</summary>
    private const ulong RandomSalt = 0x526F_6C65_0000_0000;

    private readonly ChildSetup _setup;
    private readonly SupernodeComponent _role;
    private readonly ChildOutput _output;
    private DeadlineTimer _timer = null!;

    public SupernodeRoleActor(ChildSetup setup, ulong randomSeed)
    {
        _setup = setup;
        var settings = setup.Settings;
        _role = new SupernodeComponent(
            setup.Memory.Self,
            settings,
            new RandomSource(randomSeed ^ (RandomSalt + setup.Memory.NextRoleIncarnation())));
        _role.Neighbours.ReadLinksFrom(setup.Links);
        _output = new ChildOutput(Context.Parent, Self, setup.Memory) { Clock = setup.Clock };
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => _timer = new DeadlineTimer(Timers, _setup.Clock);

    protected override void PostRestart(Exception reason)
    {
        base.PostRestart(reason);
        var memory = _setup.Memory;
        if (memory.Seeds is not { } seeds)
            return;

        _role.Restore(
            memory.Role ?? RoleSnapshot.Unattached,
            memory.Table,
            memory.Strategy,
            memory.IsStrategyAutomatic,
            seeds,
            _setup.Clock.Now,
            _output);
        ArmTimer();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case SignalMessage { Signal: var signal }:
                _role.Handle(signal, _setup.Clock.Now, _output);
                break;
            case Tick:
                _timer.OnFired();
                _role.Advance(_setup.Clock.Now, _output);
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
        if (metrics != _setup.Memory.RoleMetrics)
            _setup.Memory.RoleMetrics = metrics;
    }
}
