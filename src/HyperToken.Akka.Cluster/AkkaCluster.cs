using Akka.Actor;
using Akka.Cluster;
using HyperToken.Clustering.Links;
using HyperToken.Log;

namespace HyperToken.Clustering;

/// <summary>Reports the members of an Akka cluster to a peer, whose message log needs to know them.</summary>
internal sealed class AkkaCluster(ActorSystem system) : ICluster
{
    private readonly Cluster _cluster = Cluster.Get(system);

    public string Self => _cluster.SelfAddress.ToString();

    // A node has the status Removed before it has found its cluster, too.
    public bool IsJoining =>
        !_cluster.IsTerminated && _cluster.SelfMember.Status is MemberStatus.Removed or MemberStatus.Joining or MemberStatus.WeaklyUp;

    public string? ExpulsionReason { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public void ReportMembersTo(IActorRef peer, Func<IEnumerable<string>> linked, TimeSpan grace)
    {
        Start(Props.Create<MemberWatcher>(peer, linked, grace), "members");
        Start(Props.Create<ExpulsionWatcher>(peer, this), "expulsion");

        void Start(Props props, string name) =>
            ((ExtendedActorSystem)system).SystemActorOf(props.WithDeploy(Deploy.Local), $"hypertoken-{name}-{peer.Path.Uid}");
    }

    public string? NodeIn(string peerAddress) => MemberAddress.NodeIn(peerAddress)?.ToString();
}
