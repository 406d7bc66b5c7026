using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;

namespace HyperToken.Clustering.Hosting;

/// <summary>Gives a <see cref="SingleProcess"/> the address that Akka.Cluster needs. It neither listens nor dials.</summary>
internal sealed class PortlessTransport : Akka.Remote.Transport.Transport
{
    public PortlessTransport(ActorSystem system, Config config)
    {
        System = system;
        Config = config;
        SchemeIdentifier = "local";
    }

    // The address is the same at each start, because cursors in a log file belong to it.
    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen() => Task.FromResult(
        (new Address(SchemeIdentifier, System.Name, "single-process", 1), new TaskCompletionSource<IAssociationEventListener>()));

    public override bool IsResponsibleFor(Address remote) => true;

    public override Task<AssociationHandle> Associate(Address remoteAddress) =>
        Task.FromException<AssociationHandle>(new InvalidAssociationException($"A single process cannot reach {remoteAddress}."));

    public override Task<bool> Shutdown() => Task.FromResult(true);
}
