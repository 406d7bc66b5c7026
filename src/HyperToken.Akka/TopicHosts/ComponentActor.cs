using Akka.Actor;
using Akka.Event;
using HyperToken.Common;

namespace HyperToken.TopicHosts;

/// <summary>
/// Runs a peer's log component or topic component, and supplies its timer. A turn is one call of <see cref="ComponentHost.Advance"/>. It is
/// queued behind the messages in the mailbox, so that these share one commit or one batch of packets. The state is in the
/// <see cref="ComponentHost"/>, which outlives a crash. The actor stops with its peer.
/// </summary>
internal sealed class ComponentActor(ComponentHost host) : UntypedActor, IWithTimers
{
    /// <summary>Keeps a component that crashes in every turn from occupying a CPU core.</summary>
    private static readonly TimeSpan PauseAfterCrash = TimeSpan.FromSeconds(1);

    private static long _nameSuffix;

    private DeadlineTimer _timer = null!;
    private bool _isTurnQueued;

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Starts a system actor: those stop after the peer when the actor system ends, so a log writes its last batch.</summary>
    public static IActorRef Start(ComponentHost host, IActorRef peer, ActorSystem system, string name, string dispatcher)
    {
        host.Peer = peer;
        var props = Props.Create<ComponentActor>(host).WithDeploy(Deploy.Local).WithDispatcher(dispatcher);
        return ((ExtendedActorSystem)system).SystemActorOf(props, $"hypertoken-{name}-{Interlocked.Increment(ref _nameSuffix)}");
    }

    protected override void PreStart()
    {
        _timer = new DeadlineTimer(Timers, host.Clock);
        Context.Watch(host.Peer);
        host.OnStarted(Context);
        FlushAndScheduleTurn();
    }

    /// <summary>Skips the base method, which would call <see cref="PostStop"/> and so close the host.</summary>
    protected override void PreRestart(Exception reason, object message) => host.Flush();

    protected override void PostRestart(Exception reason)
    {
        _timer = new DeadlineTimer(Timers, host.Clock);
        _timer.Arm(host.Clock.Now + PauseAfterCrash);
    }

    protected override void PostStop() => host.Close();

    protected override void OnReceive(object message)
    {
        var now = host.Clock.Now;
        switch (message)
        {
            case Turn:
                _isTurnQueued = false;
                host.Advance(now);
                break;
            case Tick:
                _timer.OnFired();
                break;
            case Terminated { ActorRef: var stopped } when stopped.Equals(host.Peer):
                Context.Stop(Self);
                return;
            case var _ when !host.TryReceive(message, Sender, now):
                Unhandled(message);
                return;
        }

        FlushAndScheduleTurn();
    }

    private void FlushAndScheduleTurn()
    {
        host.Flush();
        if (_isTurnQueued)
            return;

        // A deadline in the future needs only the timer. One that has passed queues a turn.
        if (host.NextDeadline is var deadline && deadline > host.Clock.Now)
        {
            _timer.Arm(deadline);
            return;
        }

        _isTurnQueued = true;
        host.OnTurnQueued();
        if (host.YieldsToThreadPool && ThreadPool.PendingWorkItemCount > 0)
            ThreadPool.UnsafeQueueUserWorkItem(QueueTurn, Self, preferLocal: false);
        else
            QueueTurn(Self);

        static void QueueTurn(IActorRef self) => self.Tell(Turn.Instance, ActorRefs.NoSender);
    }

    private sealed class Turn : IDeadLetterSuppression, INoSerializationVerificationNeeded
    {
        public static readonly Turn Instance = new();
    }
}
