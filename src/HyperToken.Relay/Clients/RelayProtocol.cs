using Akka.Actor;
using HyperToken.Actors;
using HyperToken.FanOut;
using HyperToken.Operations;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;

namespace HyperToken.Relay.Clients;

/// <summary>
/// Attaches a relay to its peer. The relay's actor gets every message, internal ones too, and applies back-pressure of its own.
/// </summary>
internal sealed class RelayProtocol(ClientRelay relay) : IPeerProtocol, IProtocolStop, IRelaySection
{
    public ClientRelay Relay => relay;

    public IProtocolStop Stop => this;

    /// <summary>A relay publishes that its clients have left.</summary>
    public bool StillPublishes => true;

    public int Clients => relay.Clients;

    public CertificateDates? Certificate => relay.Certificate?.Invoke();

    public bool OnDelivered(in DeliveredMessage delivery)
    {
        relay.Actor.Tell(ProtocolEvent.Of(delivery));
        return false;
    }

    public void OnEvent(IPeerEvent peerEvent) => relay.Actor.Tell(new ProtocolEvent(peerEvent));

    public void OnOwnBroadcast(Publication publication)
    {
        if (publication.ClientId is null && InternalMessageTypes.IsForApplication(publication.Type, clientId: null))
            OnEvent(new OwnBroadcast(publication.Type, publication.NumberedMessage?.Payload ?? publication.Payload));
    }

    public object Report() => this;
}
