using Akka.Actor;
using HyperToken.Links;
using HyperToken.Messaging.Parts;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;

namespace HyperToken.Components;

/// <summary>Owns a protocol component and performs its I/O. Only its <see cref="ComponentActor"/> calls it.</summary>
/// <param name="extension">The extension that started the peer.</param>
/// <param name="name">The component's name. Its warnings are rate-limited separately from those of other components.</param>
internal abstract class ComponentHost(HyperTokenExtension extension, string name) : INodeOutput
{
    /// <summary>The minimum interval between two reports to the peer.</summary>
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(100);

    private Instant _reportedAt;
    private Instant _reportAt = Instant.Never;

    public PeerClock Clock => extension.Clock;

    public SignalOutbox Outbox { get; } = new();

    public IActorRef Peer => Outbox.ActorOf(NodePart.Peer);

    /// <summary>The time of the next turn, that is, the next call of <see cref="Advance"/>. It is in the past if work is pending.</summary>
    public virtual Instant NextDeadline => Instant.Min(Component.NextDeadline, _reportAt);

    /// <summary>Whether a turn waits behind the thread pool's work, which has the callers and frames that can share it.</summary>
    public bool YieldsToThreadPool { get; protected init; }

    protected HyperTokenExtension Extension => extension;

    protected IActorContext Actor { get; private set; } = null!;

    protected abstract INodeComponent Component { get; }

    public virtual void OnStarted(IActorContext actor) => Actor = actor;

    public virtual void OnTurnQueued()
    {
    }

    public virtual void Handle(NodeSignal signal, Instant now)
    {
        if (signal is PartStarted started)
            Outbox.AddPart(started.Part, started.Actor);
        else
            Component.Handle(signal, now);
    }

    /// <summary>Handles a message that is not a signal. Returns false if the message is unknown.</summary>
    public abstract bool TryReceive(object message, IActorRef sender, Instant now);

    public virtual void Advance(Instant now)
    {
        Component.Advance(now);
        _reportAt = _reportedAt + ReportInterval;
        if (now < _reportAt)
            return;

        (_reportedAt, _reportAt) = (now, Instant.Never);
        Outbox.Signal(Report());
    }

    /// <summary>Called when the actor has stopped permanently.</summary>
    public abstract void Close();

    public virtual void Signal(NodeSignal signal)
    {
        switch (signal)
        {
            case Answer { Caller.Target: IActorRef caller } answer:
                caller.Tell(answer.Result ?? PeerRequests.Done.Instance, ActorRefs.NoSender);
                break;
            case Warning warning:
                extension.LimitLog.WarnOf($"{name} {warning.Subject}", warning.Message);
                break;
            default:
                Outbox.Signal(signal);
                break;
        }
    }

    /// <summary>
    /// Creates a status report for the peer. The peer caches it, so that queries need not wait for this actor, which may be blocked.
    /// </summary>
    protected abstract NodeSignal Report();

    /// <summary>Writes a frame straight to its link, which saves the peer's mailbox. Returns false without an open link.</summary>
    protected bool TrySend(ILink? link, Frame frame) =>
        link is { IsOpen: true } && link.TrySendInline(FrameCodec.Encode(frame) with { Decoded = frame }, Clock.Now);
}
