using HyperToken.Overlay;

namespace HyperToken.Simulation.Services;

/// <summary>Stands in for the membership of Akka.Cluster and its default split-brain resolver, which keeps the majority.</summary>
internal sealed class SimulatedCluster(SimulatedService service)
{
    private static readonly TimeSpan GossipInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Akka.Cluster calls a member unreachable after about this much silence.</summary>
    private static readonly TimeSpan DetectionTime = TimeSpan.FromSeconds(5);

    private readonly List<SimulatedProcess> _joining = [];
    private readonly List<SimulatedProcess> _members = [];
    private readonly Dictionary<SimulatedProcess, Instant> _unreachableSince = [];
    private bool _gossips;

    /// <summary>
    /// Called for each running process that the cluster has downed. If it is not set, the cluster removes only dead members.
    /// </summary>
    public Action<SimulatedProcess>? Downed { get; set; }

    /// <summary>Akka.Cluster removes an unreachable member after about this time. The default is that of Akka's settings.</summary>
    public TimeSpan DownAfter { get; set; } = TimeSpan.FromSeconds(25);

    public IReadOnlyList<SimulatedProcess> Members => _members;

    public void Join(SimulatedProcess process)
    {
        if (process.Node.FormsOwnCluster)
        {
            service.After(GossipInterval, () => process.OnClusterMembers(others: [], unreachable: []));
            return;
        }

        service.After(GossipInterval, () => _joining.Add(process));
        if (!_gossips)
            Gossip();

        _gossips = true;
    }

    public void Leave(SimulatedProcess process) => _members.Remove(process);

    public void DownAll() => _members.ToList().ForEach(Down);

    private void Gossip()
    {
        service.After(GossipInterval, Gossip);
        foreach (var member in _members)
            _unreachableSince[member] = IsReachable(member) ? Instant.Never : Instant.Min(_unreachableSince[member], service.Now);

        if (_members.Exists(member => _unreachableSince[member] + DownAfter <= service.Now))
            ResolveSplitBrain();

        // Admit the processes that can join now. The others keep waiting, unless they have ended.
        _joining.RemoveAll(process => process.HasEnded || TryAdmit(process));
        string[] unreachable =
            [.. _members.Where(member => _unreachableSince[member] + DetectionTime <= service.Now).Select(member => member.Address)];
        foreach (var member in _members.Where(IsReachable))
            member.OnClusterMembers([.. _members.Where(other => other != member).Select(other => other.Address)], unreachable);
    }

    /// <summary>
    /// Makes a process a member if it can reach the cluster. A node forms a new cluster only if no member runs. A new process at an address
    /// replaces the earlier one.
    /// </summary>
    private bool TryAdmit(SimulatedProcess process)
    {
        if (_members.TrueForAll(member => member.HasEnded))
            _members.Clear();
        if (!IsReachable(process) || (_members.Count > 0 && !_members.Exists(IsReachable)))
            return false;

        _members.RemoveAll(member => member.Address == process.Address);
        _members.Add(process);
        _unreachableSince[process] = Instant.Never;
        return true;
    }

    private void ResolveSplitBrain()
    {
        var reachable = _members.FindAll(IsReachable);
        var unreachableCount = _members.Count - reachable.Count;
        var lead = reachable.Count - unreachableCount;

        // As in Akka, the side with the lowest address wins a tie.
        var hasMajority = lead > 0 || (lead == 0 && reachable.Contains(_members.MinBy(member => member.Address)!));
        if (Downed is null)
            _members.RemoveAll(member => _unreachableSince[member] + DownAfter <= service.Now);
        else
            _members.FindAll(member => !hasMajority || !reachable.Contains(member)).ForEach(Down);
    }

    private void Down(SimulatedProcess member)
    {
        _members.Remove(member);
        if (!member.HasEnded)
            Downed?.Invoke(member);
    }

    /// <summary>
    /// Pauses and partitions count only if <see cref="Downed"/> is set. The history also lists the wait for admission as an outage, which
    /// does not count.
    /// </summary>
    private bool IsReachable(SimulatedProcess process) =>
        !process.HasEnded && (Downed is null || !process.History.HasOutage(service.Now, service.Now) || process.IsOnlyJoining);
}
