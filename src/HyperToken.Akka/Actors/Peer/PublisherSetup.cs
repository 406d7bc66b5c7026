using Akka.Actor;
using Akka.Event;
using Akka.Streams;
using HyperToken.Common;
using HyperToken.Configuration;
using HyperToken.Overlay.Peer;
using HyperToken.Transport;

namespace HyperToken.Actors;

/// <summary>The parts of a peer's actor that each of its <see cref="Publisher"/>s needs: that of the network, and those of channels.</summary>
internal sealed record PublisherSetup(
    string PeerName,
    IActorRef Actor,
    IPeerOutput Output,
    LinkBook Links,
    HyperTokenSettings Settings,
    PeerClock Clock,
    IMaterializer Materializer,
    ILoggingAdapter Log);
