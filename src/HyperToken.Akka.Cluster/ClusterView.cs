namespace HyperToken.Clustering;

/// <summary>An Akka cluster as one node sees it: the response to the query <c>cluster</c>.</summary>
/// <param name="Self">The address of that node.</param>
/// <param name="Leader">The address of the leader; null until the node has joined.</param>
/// <param name="Unreachable">The number of unreachable members.</param>
/// <param name="Members">The members, by address; none until the node has joined.</param>
internal sealed record ClusterView(string Self, string? Leader, int Unreachable, IReadOnlyList<MemberView> Members);

/// <summary>Shows one member of an Akka cluster.</summary>
/// <param name="Address">Its address.</param>
/// <param name="Status">Its status in Akka.Cluster, such as <c>joining</c>, <c>up</c> or <c>down</c>.</param>
/// <param name="IsReachable">Whether all members that watch it get its heartbeats.</param>
/// <param name="HasPeer">Whether a HyperToken peer runs on it; null if it is unreachable or did not answer.</param>
/// <param name="Roles">Its roles in the cluster.</param>
internal sealed record MemberView(string Address, string Status, bool IsReachable, bool? HasPeer, IReadOnlyList<string> Roles);
