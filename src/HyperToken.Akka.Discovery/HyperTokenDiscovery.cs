using Akka.Actor;
using Akka.Discovery;

namespace HyperToken.Discovery;

/// <summary>
/// The discovery method <c>hypertoken</c> of Akka.Discovery: finds the instances that were registered with <see cref="ServiceDirectory"/>.
/// A lookup finds those that were registered with the same service name, port name and protocol.
/// </summary>
/// <param name="system">The actor system. <c>akka.discovery.hypertoken</c> has the settings.</param>
public sealed class HyperTokenDiscovery(ExtendedActorSystem system) : ServiceDiscovery
{
    private readonly ServiceDirectory _directory = ServiceDirectory.For(system);

    /// <summary>Finds the instances of a service.</summary>
    /// <param name="lookup">The service.</param>
    /// <param name="resolveTimeout">The time-out. When it expires, the instances found so far are returned.</param>
    /// <returns>The instances, in no particular order. The list may be empty.</returns>
    /// <exception cref="TimeoutException">No peer has answered in time.</exception>
    /// <exception cref="InvalidOperationException">There is no peer to ask.</exception>
    public override async Task<Resolved> Lookup(Lookup lookup, TimeSpan resolveTimeout)
    {
        ArgumentNullException.ThrowIfNull(lookup);
        return new Resolved(lookup.ServiceName, await _directory.FindAsync(lookup, resolveTimeout).ConfigureAwait(false));
    }
}
