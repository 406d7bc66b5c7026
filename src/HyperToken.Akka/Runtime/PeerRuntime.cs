using Akka.Actor;
using Akka.Event;
using HyperToken.Common;
using HyperToken.Configuration;

namespace HyperToken.Runtime;

/// <summary>Holds what all peers of an actor system share, so that their parts need not know the extension that starts them.</summary>
internal sealed class PeerRuntime : IExtension
{
    /// <exception cref="HyperTokenConfigurationException">A setting is invalid.</exception>
    private PeerRuntime(ExtendedActorSystem system)
    {
        system.Settings.InjectTopLevelFallback(HyperTokenSettings.DefaultConfig);
        System = system;
        Settings = HyperTokenSettings.Create(system.Settings.Config);
        LimitLog = new LimitLog(Logging.GetLogger(system, typeof(PeerRuntime)));
    }

    public ActorSystem System { get; }

    /// <summary>The settings of every peer that is started without settings of its own.</summary>
    public HyperTokenSettings Settings { get; }

    public PeerClock Clock { get; } = new();

    /// <summary>Warns of limits that any peer or relay of this system has reached.</summary>
    public LimitLog LimitLog { get; }

    public static PeerRuntime For(ActorSystem system) => system.WithExtension<PeerRuntime, Provider>();

    private sealed class Provider : ExtensionIdProvider<PeerRuntime>
    {
        public override PeerRuntime CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
