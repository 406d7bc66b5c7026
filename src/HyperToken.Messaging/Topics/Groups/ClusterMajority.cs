namespace HyperToken.Messaging.Topics;

/// <summary>
/// Keeps a message that ends two processes from ending the cluster. Akka's split-brain resolver downs the survivors too, unless they are
/// the majority, or the half with the lowest address.
/// </summary>
internal sealed class ClusterMajority(TopicContext context, SessionTable sessions)
{
    /// <summary>Whether the cluster would lose its majority with another node, before it has removed the silent ones.</summary>
    public bool IsAtRisk => Nodes.Any() && 2 * (Nodes.Count(node => !node.IsSilent) - 1) <= Nodes.Count();

    /// <summary>In a cluster of two, the node whose crash would down the other. Otherwise null.</summary>
    public TopicNode? Indispensable => Nodes.Take(3).ToArray() is [var one, var other]
        ? string.CompareOrdinal(SortKeyOf(one), SortKeyOf(other)) < 0 ? one : other
        : null;

    private IEnumerable<TopicNode> Nodes => sessions.Nodes.Append(context.Self).Where(node => node.ClusterAddress.Length > 0);

    /// <summary>Akka orders addresses by the text of the host, and then by the number of the port.</summary>
    private static string SortKeyOf(TopicNode node) => node.ClusterAddress.LastIndexOf(':') is > 0 and var colon
        ? $"{node.ClusterAddress[..colon]} {node.ClusterAddress[(colon + 1)..],5}"
        : node.ClusterAddress;
}
