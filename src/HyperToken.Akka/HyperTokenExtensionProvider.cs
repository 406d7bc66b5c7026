using Akka.Actor;

namespace HyperToken;

/// <summary>Creates the <see cref="HyperTokenExtension"/> of an actor system, for Akka.NET.</summary>
internal sealed class HyperTokenExtensionProvider : ExtensionIdProvider<HyperTokenExtension>
{
    /// <inheritdoc />
    public override HyperTokenExtension CreateExtension(ExtendedActorSystem system) => new(system);
}
