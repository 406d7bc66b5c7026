using Akka.Actor;
using Akka.Cluster;
using HyperToken.Clustering.Hosting;
using HyperToken.Clustering.Links;
using HyperToken.LifeCycle;

namespace HyperToken.Clustering;

/// <summary>Reports the members of an Akka cluster to a peer, whose message log needs to know them.</summary>
internal sealed class AkkaCluster(ActorSystem system) : ICluster
{
    private readonly Cluster _cluster = Cluster.Get(system);

    public string Self => _cluster.SelfAddress.ToString();

    // A node has the status Removed before it has found its cluster, too.
    public bool IsJoining =>
        !_cluster.IsTerminated && _cluster.SelfMember.Status is MemberStatus.Removed or MemberStatus.Joining or MemberStatus.WeaklyUp;

    public bool HasMembers => !_cluster.State.Members.IsEmpty;

    public int MemberCount => _cluster.State.Members.Count;

    public bool IsSingleProcess => SingleProcess.Is(system);

    public string? ExpulsionReason { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public void ReportMembersTo(IActorRef peer, Func<IEnumerable<string>> linked, TimeSpan grace)
    {
        Start(Props.Create<MemberWatcher>(peer, linked, grace), "members");
        Start(Props.Create<ExpulsionWatcher>(peer, this), "expulsion");

        void Start(Props props, string name) =>
            ((ExtendedActorSystem)system).SystemActorOf(props.WithDeploy(Deploy.Local), $"hypertoken-{name}-{peer.Path.Uid}");
    }

    public string? NodeIn(string peerAddress) => MemberAddress.NodeIn(peerAddress)?.ToString();

    public IEnumerable<string> Advise()
    {
        if (IsSingleProcess)
        {
            yield return "It runs as a single process. To form a cluster, set akka.actor.provider = cluster and akka.cluster.seed-nodes.";
            yield break;
        }

        if (_cluster.State.Members.Count == 2)
            yield return "The cluster has only two nodes, so a crash of one can down the other. Run at least three.";
        if (_cluster.Settings.SeedNodes.Distinct().Count() == 1)
            yield return "There is only one seed node, which forms a second cluster when it restarts. Name the same two or three "
                + "on every node (akka.cluster.seed-nodes, or --cluster-seed).";
        if (DotNettySettings.Of(system) is not null && system.Settings.Config.GetBoolean("akka.remote.use-passive-connections"))
            yield return "A restart at the same address can get healthy nodes downed. Set akka.remote.use-passive-connections = off.";
    }
}
