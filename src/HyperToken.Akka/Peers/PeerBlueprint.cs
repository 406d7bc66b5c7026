using Akka.Actor;
using Akka.Streams;
using HyperToken.Configuration;
using HyperToken.Links;
using HyperToken.Overlay.Identity;

namespace HyperToken.Peers;

/// <summary>What the actors of one peer are made from, and what of it survives their restarts.</summary>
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
    /// <summary>Keeps the peer's claims over a restart of the process; null if nothing does.</summary>
    public IActorRef? ClaimFile { get; init; }

    /// <summary>Returns the name of the peer's region, if the actor system's configuration has it. Settings keep only its hash.</summary>
    public string? RegionName(ActorSystem system)
    {
        var name = Settings.Peer.Region.IsSet ? system.Settings.Config.GetString("hypertoken.region") : null;
        return RegionId.Of(name) == Settings.Peer.Region ? name?.Trim() : null;
    }
}
