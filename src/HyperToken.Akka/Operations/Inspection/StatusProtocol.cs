using Akka.Actor;
using HyperToken.Actors;
using HyperToken.Inspection;
using HyperToken.Messaging.Status;
using HyperToken.Peers;

namespace HyperToken.Operations;

/// <summary>Attaches a <see cref="NetworkStatus"/> to its peer. Its actor gets the status messages and the peer's events.</summary>
internal sealed class StatusProtocol(NetworkStatus status, IActorRef actor) : IPeerProtocol, IProtocolStop
{
    public NetworkStatus Status => status;

    public IProtocolStop Stop => this;

    public bool OnDelivered(in DeliveredMessage delivery)
    {
        // The placeholders of declined broadcasts have this type too, and no content.
        if (delivery.Message is { Type: StatusQuestion.MessageType, Payload.IsEmpty: false })
            actor.Tell(ProtocolEvent.Of(delivery));

        return false;
    }

    public void OnChannelStatusAsked(in DeliveredMessage delivery, bool isMember) => OnDelivered(delivery);

    public void OnEvent(IPeerEvent peerEvent) => actor.Tell(new ProtocolEvent(peerEvent));

    public Task AnnounceStopAsync() => status.SayGoodbyeAsync();
}
