using Akka.Actor;
using HyperToken.Overlay.Broadcast;
using HyperToken.Peers;

namespace HyperToken.Runtime;

/// <summary>The way from a peer to one of its subscribers. Only the peer's actor calls it.</summary>
internal interface IRecipient
{
    /// <summary>About how much memory the events take that wait for the subscriber; 0 if that is not known.</summary>
    long BacklogBytes { get; }

    void Deliver(EnvelopeBody body, int hops);

    void Tell(IPeerEvent peerEvent);

    /// <summary>Called at the end of each turn of the peer.</summary>
    void Flush();

    /// <summary>Called when nothing more will be delivered.</summary>
    void End();
}

/// <summary>An actor that belongs to the peer, such as a relay. It applies back-pressure of its own, and gets every message.</summary>
internal sealed class CompanionRecipient(IActorRef actor) : IRecipient
{
    public long BacklogBytes => 0;

    public void Deliver(EnvelopeBody body, int hops) => Tell(new MessageReceived(body.Id, body, hops));

    public void Tell(IPeerEvent peerEvent) => actor.Tell(new CompanionEvent(peerEvent));

    public void Flush()
    {
    }

    public void End()
    {
    }
}
