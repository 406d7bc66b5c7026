using Akka.Actor;
using Akka.Actor.Setup;

namespace HyperToken.Clustering.Hosting;

/// <summary>
/// Holds a host's options for its peer. They are stored as a <c>Setup</c> of the actor system, because an extension or a constructor may
/// need the peer before Akka.Hosting runs its start-up steps.
/// </summary>
internal static class HostedPeer
{
    /// <summary>Returns the options for the peer of an actor system; null unless its host starts one.</summary>
    public static ClusterPeerOptions? OptionsOf(ActorSystem system)
    {
        var given = system.Settings.Setup.Get<ExplicitSetup>().GetOrElse(null!)?.Options;
        if (system.Settings.Setup.Get<ConfiguredSetup>().GetOrElse(null!) is not { } configured)
            return given;

        given ??= new ClusterPeerOptions();
        return given with { Role = given.Role ?? configured.Role, Address = given.Address ?? configured.Address };
    }

    /// <summary>The argument of <c>WithHyperToken</c>.</summary>
    internal sealed class ExplicitSetup(ClusterPeerOptions options) : Setup
    {
        public ClusterPeerOptions Options => options;
    }

    /// <summary>The values that <c>AddHyperToken</c> read from its options and the host's configuration.</summary>
    internal sealed class ConfiguredSetup(string? role, string? address) : Setup
    {
        public string? Role => role;

        public string? Address => address;
    }
}
