using Akka.Actor;
using Akka.Cluster;
using HyperToken.Clustering.Links;
using HyperToken.Inspection;
using HyperToken.Operations;

namespace HyperToken.Clustering;

/// <summary>The admin query <c>cluster</c>: shows the Akka cluster as this node sees it.</summary>
/// <param name="system">This node.</param>
internal sealed class ClusterQuery(ActorSystem system) : IInspectionQuery
{
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(2);

    /// <inheritdoc />
    public string Name => "cluster";

    /// <summary>The query's description in help texts.</summary>
    public string Does => "the members of its Akka cluster, the leader, and who is unreachable";

    /// <inheritdoc />
    public bool AsksOthers => true;

    /// <inheritdoc />
    public async Task<object> AnswerAsync(string argument, CancellationToken stop)
    {
        if (argument.Length > 0)
            throw new InspectionException($"'{Name}' takes no argument, and '{argument}' was given.");
        if (((ExtendedActorSystem)system).Provider is not IClusterActorRefProvider)
            throw new InspectionException("This process is in no Akka cluster. 'hypertoken peer' and 'relay' join one with --cluster.");

        var cluster = Cluster.Get(system);
        var state = cluster.State;
        var members = await Task.WhenAll(state.Members.Select(member => DescribeAsync(member, !state.Unreachable.Contains(member), stop)))
            .ConfigureAwait(false);
        return new ClusterView(
            cluster.SelfAddress.ToString(), state.Leader?.ToString(), members.Count(member => !member.IsReachable), members);
    }

    private async Task<MemberView> DescribeAsync(Member member, bool isReachable, CancellationToken stop) => new(
        member.Address.ToString(),
        ViewFormat.Of(member.Status),
        isReachable,
        isReachable ? await HasPeerAsync(member.Address, stop).ConfigureAwait(false) : null,
        [.. member.Roles.Order(StringComparer.Ordinal)]);

    /// <summary>
    /// Asks a member whether it runs a peer; null on time-out. The routing table cannot tell, because in a large cluster it holds only some
    /// of the peers.
    /// </summary>
    private async Task<bool?> HasPeerAsync(Address node, CancellationToken stop)
    {
        try
        {
            return await RemoteListener.FindAsync(system, node, ResponseTimeout, stop).ConfigureAwait(false) is not null;
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }
}
