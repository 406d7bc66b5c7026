using Akka.Actor;
using Akka.Event;

namespace HyperToken.Peers;

/// <summary>Calls the application's handler for every event, outside the peer's actor. Stops with its peer.</summary>
internal sealed class SubscriberActor : UntypedActor
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly IActorRef _peer;
    private readonly Action<IPeerEvent> _handler;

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
            case MessagesReceived batch:
                foreach (var (body, hops) in batch.Messages)
                    Call(new MessageReceived(body.Id, body, hops));

                break;
            case IPeerEvent peerEvent:
                Call(peerEvent);
                break;
            case Terminated:
                Context.Stop(Self);
                break;
            default:
                Unhandled(message);
                break;
        }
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

    /// <summary>
    /// Keeps the application's continuations off this actor's thread. A handler often completes a task, whose continuation may terminate
    /// the actor system and so wait for this actor. .NET does not inline continuations under a custom synchronization context.
    /// </summary>
    private sealed class HandlerContext : SynchronizationContext
    {
        public static readonly HandlerContext Instance = new();
    }
}
