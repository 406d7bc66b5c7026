using Akka.Actor;
using Akka.Cluster;
using HyperToken.Clustering.Links;
using HyperToken.Log;

namespace HyperToken.Clustering;

/// <summary>Shows a peer's log the membership of Akka.Cluster.</summary>
internal sealed class AkkaCluster(ActorSystem system) : ICluster
{
    private readonly Cluster _cluster = Cluster.Get(system);

    public string Self => _cluster.SelfAddress.ToString();

    public IReadOnlyList<string>? OtherMembers()
    {
        // A new node learns the members one by one, and the leader last. A downed one sees them all go, although they still run.
        var state = _cluster.State;
        var self = state.Members.FirstOrDefault(member => member.UniqueAddress == _cluster.SelfUniqueAddress);
        return state.Leader is null || self is null or { Status: MemberStatus.Down } || _cluster.IsTerminated
            ? null
            : [.. state.Members.Where(member => member.Address != self.Address).Select(member => member.Address.ToString())];
    }

    public string? NodeIn(string peerAddress) => MemberAddress.NodeIn(peerAddress)?.ToString();
}
