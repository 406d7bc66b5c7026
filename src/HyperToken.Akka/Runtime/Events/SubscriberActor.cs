using Akka.Actor;
using Akka.Event;
using HyperToken.Common;
using HyperToken.Peers;

namespace HyperToken.Runtime;

/// <summary>Calls the application's handler for every event, outside the peer's actor. Stops after its peer's last event.</summary>
internal sealed class SubscriberActor : UntypedActor
{
    /// <summary>The actor returns to its mailbox this often, so that a long backlog does not keep the actor system from stopping.</summary>
    private const int MaxMillisecondsPerTurn = 10;

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly IActorRef _peer;
    private readonly Action<IPeerEvent> _handler;
    private HandlerBacklog? _backlog;

    public SubscriberActor(IActorRef peer, Action<IPeerEvent> handler)
    {
        _peer = peer;
        _handler = handler;
    }

    protected override void PreStart() => Context.Watch(_peer);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Work work:
                _backlog = work.Backlog;
                CallForWaiting(work);
                break;
            case Terminated when _backlog is not null:
                _backlog.End();
                break;
            case Terminated:
                Context.Stop(Self);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void CallForWaiting(Work work)
    {
        var until = Environment.TickCount64 + MaxMillisecondsPerTurn;
        while (work.Backlog.TryTake(out var peerEvent))
        {
            Call(peerEvent);
            if (Environment.TickCount64 >= until)
            {
                Self.Tell(work);
                return;
            }
        }

        if (work.Backlog.IsFinished)
            Context.Stop(Self);
    }

    private void Call(IPeerEvent peerEvent)
    {
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(HandlerContext.Instance);
        try
        {
            _handler(peerEvent);
        }
        catch (Exception e)
        {
            _log.Error(e, "A subscriber of peer events failed on {0}", peerEvent.GetType().Name);
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    /// <summary>The backlog has events, or has ended.</summary>
    internal sealed record Work(HandlerBacklog Backlog) : IInternalMessage;

    /// <summary>
    /// Keeps the application's continuations off this actor's thread. A handler often completes a task, whose continuation may terminate
    /// the actor system and so wait for this actor. .NET does not inline continuations under a custom synchronization context.
    /// </summary>
    private sealed class HandlerContext : SynchronizationContext
    {
        public static readonly HandlerContext Instance = new();
    }
}
