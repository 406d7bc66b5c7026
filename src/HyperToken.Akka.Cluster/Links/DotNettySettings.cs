using Akka.Actor;
using Akka.Configuration;

namespace HyperToken.Clustering.Links;

/// <summary>
/// Finds the settings of Akka.Remote's DotNetty transport. Their defaults are present even if the node uses another transport.
/// </summary>
internal static class DotNettySettings
{
    /// <summary>Returns the section of the transport that gives a node its address, or null if that transport is not DotNetty's.</summary>
    public static Config? Of(ActorSystem system) => Of(system.Settings.Config, ((ExtendedActorSystem)system).Provider.DefaultAddress);

    /// <inheritdoc cref="Of(ActorSystem)"/>
    /// <remarks>
    /// Also checks the address's protocol, because a library that replaces all of Akka.Remote ignores <c>enabled-transports</c>.
    /// </remarks>
    public static Config? Of(Config config, Address self) =>
        self.Protocol.EndsWith(".tcp", StringComparison.Ordinal)
        && config.GetStringList("akka.remote.enabled-transports", []) is [var first, ..]
        && config.GetConfig(first) is { } section
        && section.GetString("transport-class", "").StartsWith("Akka.Remote.Transport.DotNetty.", StringComparison.Ordinal)
            ? section
            : null;
}
