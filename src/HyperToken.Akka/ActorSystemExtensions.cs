using Akka.Actor;

namespace HyperToken;

/// <summary>Provides a shortcut from an actor system to its HyperToken extension.</summary>
public static class ActorSystemExtensions
{
    /// <summary>Returns the HyperToken extension of an actor system, as <see cref="HyperTokenExtension.For"/> does.</summary>
    public static HyperTokenExtension HyperToken(this ActorSystem system) => HyperTokenExtension.For(system);
}
