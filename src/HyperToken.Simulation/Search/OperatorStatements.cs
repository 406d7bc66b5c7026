using HyperToken.Messaging.Log;
using HyperToken.Messaging.Status;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Keepers;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Checks what the nodes of a cluster tell their operator against the truth. It expects one durable topic, whose messages nobody confirms.
/// </summary>
internal sealed class OperatorStatements(SimulatedService service, DurableDeclaration topic)
{
    public const string ReadyHoldsShare = "a node that is ready without a warning holds its share";
    public const string DrainedHasNoLastCopy = "a drained node has no last copy";
    public const string SafeToStop = "any one node may be stopped when status says so";

    /// <summary>Reports leave out the messages of the last seconds, whose copies are on their way.</summary>
    private static readonly TimeSpan CopyTime = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan WatchInterval = TimeSpan.FromMilliseconds(50);

    private readonly HashSet<SimulatedProcess> _ready = [];
    private readonly HashSet<SimulatedProcess> _drained = [];

    private SimulatedProcess[] Responding =>
        [.. service.Nodes.Select(node => node.Process).Where(process => process is { HasEnded: false, IsPaused: false })];

    private IEnumerable<MessageHistory> Backlog =>
        service.History.Messages.Where(message => message is { IsAccepted: true, Copies: not null } && message.At + CopyTime < service.Now);

    /// <summary>Checks each node as soon as it is ready or drained, because its share may change right afterwards.</summary>
    public void KeepWatching() => service.After(WatchInterval, () =>
    {
        CheckNodes();
        KeepWatching();
    });

    public void CheckAll()
    {
        CheckNodes();
        if (MayStopAnyNode())
            CheckSafeToStop();
    }

    public bool MayStopAnyNode() => Responding is not [] && Advise().IsSafe;

    /// <summary>Returns the last lines of <c>hypertoken status</c>.</summary>
    public StopAdvice Advise() => StopAdvice.Of(
        Responding.ToDictionary(process => process.Contact.Id, process => new NodeStatus($"{process.History}", Version: "", Role: "")
        {
            LifeCycle = process.LifeCycle.Report,
        }),
        isSample: false);

    private static bool Holds(SimulatedProcess process, MessageHistory message) => message.Copies!.IsHeldBy(process.History);

    private void CheckNodes()
    {
        foreach (var process in Responding)
        {
            if (process.LifeCycle.IsReady && _ready.Add(process))
                CheckReady(process);
            if (process.LifeCycle.IsDrained && _drained.Add(process))
                CheckDrained(process);
        }
    }

    /// <summary>Only the messages at members count, because the node does not wait for one that the cluster has removed.</summary>
    private void CheckReady(SimulatedProcess process)
    {
        var replicas = Placement.Choose(
            topic.Name, service.Cluster.Members, topic.Replicas, each => (each.Node.Name, each.Node.Store is not null, default(RegionId)));
        if (!replicas.Contains(process) || process.LifeCycle.Report is { Doubts: not [] } or { Stage: not LifeStage.Ready })
            return;

        var lacking = Backlog.Count(message => message.At < process.History.StartedAt && !Holds(process, message)
            && service.Cluster.Members.Any(member => !member.HasEnded && Holds(member, message)));
        if (lacking > 0)
            service.RecordViolation(ReadyHoldsShare, $"{process.History} lacks {lacking} messages");
    }

    /// <summary>A holder that has crashed since its receipt still counts, because no node can rule that out.</summary>
    private void CheckDrained(SimulatedProcess process)
    {
        var last = Backlog.Count(message => Holds(process, message) && message.Copies!.Holders.Count < 2);
        if (last > 0)
            service.RecordViolation(DrainedHasNoLastCopy, $"{process.History} has {last}");
    }

    private void CheckSafeToStop()
    {
        var responding = Responding;
        var members = service.Cluster.Members;
        var atRisk = Backlog.Count(message => responding.Count(process => Holds(process, message)) == 1);
        if (members.Except(responding).FirstOrDefault() is { } silent)
            service.RecordViolation(SafeToStop, $"the member {silent.History} is silent");
        else if (topic.MinCopies > 1 && members.Count <= topic.MinCopies)
            service.RecordViolation(SafeToStop, $"{members.Count - 1} nodes would stay for {topic.MinCopies} copies");
        else if (atRisk > 0)
            service.RecordViolation(SafeToStop, $"{atRisk} messages have one copy");
    }
}
