using HyperToken.Messaging.Log;
using HyperToken.Overlay.Keepers;

namespace HyperToken.Messaging.Topics;

/// <summary>Decides which node dispatches a group. It uses only the registry, so all nodes come to the same result.</summary>
internal sealed class DispatcherElection(Registry registry, SubscriptionKey group)
{
    private const string ReplicaLabel = "replica";

    private (long Version, TopicNode? Winner) _last;

    /// <summary>The node that has to dispatch, or null if the group has no member.</summary>
    public TopicNode? Winner => (_last = _last.Version == registry.GroupsVersion ? _last : (registry.GroupsVersion, Elect())).Winner;

    public static Registration RoleOf(DurableDeclaration topic, bool isReplica) =>
        new(RegistrationKind.Durable, topic.Name, isReplica ? ReplicaLabel : "");

    /// <summary>
    /// Nodes of an Akka cluster come first, because they keep each other's cursors. Among those the oldest wins, which changes rarely. But
    /// the groups of durable topics spread over the nodes, and prefer replicas, which have the messages anyway.
    /// </summary>
    private TopicNode? Elect()
    {
        var nodes = registry.FindAll(RegistrationKind.Member, group.Topic, group.Name).Select(member => member.Node).Distinct()
            .OrderBy(node => (node.ClusterAddress.Length == 0, node.Incarnation, node.Id.Prefix)).ToArray();
        var roles = registry.DurableRoles.Where(each => DurableDeclaration.IsReadBy(each.Registration.Name, group.Topic)).ToArray();
        if (roles.Length == 0)
            return nodes.FirstOrDefault();

        var replicas = roles.Where(each => each.Registration.Label == ReplicaLabel).Select(each => each.Node).ToHashSet();
        return nodes.Where(node => node.ClusterAddress.Length > 0)
            .MinBy(node => (!replicas.Contains(node), Placement.RankOf($"{group.Topic}\n{group.Name}", node.Name)))
            ?? nodes.FirstOrDefault();
    }
}
