using Akka.Actor;
using Akka.Event;
using Akka.Streams;
using HyperToken.Common;
using HyperToken.Configuration;
using HyperToken.Overlay.Peer;
using HyperToken.Transport;

namespace HyperToken.Actors;

/// <summary>The parts of a peer's actor that a <see cref="Publisher"/> needs, for the whole network or for a channel.</summary>
internal sealed record PublisherSetup(
    string PeerName,
    IActorRef Actor,
    IPeerOutput Output,
    PeerFeatures Features,
    LinkBook Links,
    HyperTokenSettings Settings,
    PeerClock Clock,
    IMaterializer Materializer,
    ILoggingAdapter Log);
