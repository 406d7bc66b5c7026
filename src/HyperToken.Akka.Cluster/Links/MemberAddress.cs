using Akka.Actor;
using Akka.Cluster;
using HyperToken.Seeds;

namespace HyperToken.Clustering.Links;

/// <summary>
/// Writes and reads the addresses of peers in a cluster: that of the node, <c>akka.tcp://shop@10.0.0.5:4053</c>. If peers outside the cluster can connect,
/// too, their address comes first, and the node's after a #: <c>ws://10.0.0.5:3000/overlay#akka.tcp://shop@10.0.0.5:4053</c>. Others ignore that part.
/// </summary>
internal static class MemberAddress
{
    /// <exception cref="ArgumentException">The address for others is none.</exception>
    public static string Join(string? forOthers, Address node) =>
        forOthers is null ? node.ToString() : $"{PeerAddress.Require(forOthers, nameof(forOthers))}#{node}";

    /// <summary>Returns the node in a peer's address, or null if the peer is in no cluster.</summary>
    public static Address? NodeIn(string address) =>
        Address.TryParse(address[(address.IndexOf('#', StringComparison.Ordinal) + 1)..], out var node) && node.Host is not null ? node : null;

    /// <summary>Whether the member has left in order, so that its peer may still be sending.</summary>
    public static bool HasExited(this ClusterEvent.MemberRemoved removed) =>
        removed.PreviousStatus is MemberStatus.Leaving or MemberStatus.Exiting;

    public static bool IsMember(ActorSystem system, Address node) => Cluster.Get(system).State.Members.Any(member => member.Address == node);
}
