using Akka.Actor;
using Akka.Streams;
using HyperToken.Configuration;
using HyperToken.Links;
using HyperToken.Overlay.Identity;

namespace HyperToken.Peers;

/// <summary>The constructor arguments of a peer's actors, including the state that survives their restarts.</summary>
internal sealed record PeerBlueprint(
    Contact Self,
    KeyPair? Keys,
    IReadOnlyList<IDialler> Diallers,
    HyperTokenSettings Settings,
    ulong RandomSeed,
    IPeerObserver? Observer,
    InProcessNetwork Network,
    PeerClock Clock,
    IMaterializer Materializer,
    PeerMemory Memory)
{
    /// <summary>Persists the peer's claims across restarts of the process; null if they are not persisted.</summary>
    public IActorRef? ClaimFile { get; init; }
}
