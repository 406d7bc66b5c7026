using Akka.Actor;
using Akka.Cluster;
using HyperToken.Transport;

namespace HyperToken.Clustering.Links;

/// <summary>
/// Formats and parses the address of a peer in a cluster. Normally it is the node's address, <c>akka.tcp://shop@10.0.0.5:4053</c>. If peers
/// outside the cluster can connect too, the public address comes first: <c>ws://10.0.0.5:3000/overlay#akka.tcp://shop@10.0.0.5:4053</c>.
/// Those peers ignore the part after the #.
/// </summary>
internal static class MemberAddress
{
    /// <exception cref="ArgumentException">The public address is invalid.</exception>
    public static string Format(string? forOthers, Address node) =>
        forOthers is null ? node.ToString() : $"{PeerAddress.Require(forOthers, nameof(forOthers))}#{node}";

    /// <summary>Returns the node in a peer's address, or null if the peer is in no cluster.</summary>
    public static Address? NodeIn(string address) =>
        Address.TryParse(address[(address.IndexOf('#', StringComparison.Ordinal) + 1)..], out var node) && node.Host is not null
            ? node
            : null;

    /// <summary>Whether the member has left gracefully, so that its peer may still be sending.</summary>
    public static bool HasExited(this ClusterEvent.MemberRemoved removed) =>
        removed.PreviousStatus is MemberStatus.Leaving or MemberStatus.Exiting;

    public static bool IsMember(ActorSystem system, Address node) =>
        Cluster.Get(system).State.Members.Any(member => member.Address == node);
}
