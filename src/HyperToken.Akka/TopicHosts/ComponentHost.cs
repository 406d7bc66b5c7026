using Akka.Actor;
using HyperToken.Common;
using HyperToken.Messaging.Hosting;
using HyperToken.Overlay;
using HyperToken.Runtime;

namespace HyperToken.TopicHosts;

/// <summary>Owns a protocol component and performs its I/O. Only its <see cref="ComponentActor"/> calls it.</summary>
/// <param name="runtime">Has the clock and the log of limits.</param>
/// <param name="name">The component's name. Its warnings are rate-limited separately from those of other components.</param>
internal abstract class ComponentHost(PeerRuntime runtime, string name) : IComponentHost
{
    /// <summary>The minimum interval between two reports to the peer.</summary>
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(100);

    private Instant _reportedAt;
    private Instant _reportAt = Instant.Never;

    public PeerClock Clock => runtime.Clock;

    public IActorRef Peer { get; set; } = ActorRefs.Nobody;

    /// <summary>The time of the next turn, that is, the next call of <see cref="Advance"/>. It is in the past if work is pending.</summary>
    public virtual Instant NextDeadline => Instant.Min(Component.NextDeadline, _reportAt);

    /// <summary>Whether a turn waits behind the thread pool's work, which has the callers and frames that can share it.</summary>
    public bool YieldsToThreadPool { get; protected init; }

    protected PeerRuntime Runtime => runtime;

    protected IActorContext Actor { get; private set; } = null!;

    protected abstract INodeComponent Component { get; }

    public virtual void OnStarted(IActorContext actor) => Actor = actor;

    public virtual void OnTurnQueued()
    {
    }

    /// <inheritdoc cref="INodeComponent.Flush"/>
    public void Flush() => Component.Flush();

    /// <summary>Handles a message of the actor. Returns false if it is unknown.</summary>
    public abstract bool TryReceive(object message, IActorRef sender, Instant now);

    public virtual void Advance(Instant now)
    {
        Component.Advance(now);
        _reportAt = _reportedAt + ReportInterval;
        if (now < _reportAt)
            return;

        _reportedAt = now;
        _reportAt = Instant.Never;
        Report();
    }

    /// <summary>Called when the actor has stopped permanently.</summary>
    public abstract void Close();

    public void Warn(string subject, string message) => runtime.LimitLog.WarnOf($"{name} {subject}", message);

    /// <summary>
    /// Sends the peer a status report. The peer caches it, so that queries need not wait for this actor, which may be blocked.
    /// </summary>
    protected abstract void Report();
}
