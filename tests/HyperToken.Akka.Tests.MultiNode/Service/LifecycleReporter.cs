using Akka;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;

namespace HyperToken.MultiNode.Service;

/// <summary>Reports the life of a process: its start and end, its membership, its stalls, and subscriptions that begin anew.</summary>
/// <remarks>It has no mailbox, so each report is written before the code that has published the event goes on.</remarks>
internal sealed class LifecycleReporter(ExtendedActorSystem system, Reports reports) : MinimalActorRef
{
    private static readonly TimeSpan Beat = TimeSpan.FromMilliseconds(200);

    /// <summary>A process that gets no CPU for so long is as good as paused: its leases end.</summary>
    private static readonly TimeSpan Stall = TimeSpan.FromSeconds(2);

    /// <summary>Only the cluster's one publisher of events changes it.</summary>
    private readonly Dictionary<UniqueAddress, MemberStatus> _members = [];

    public override ActorPath Path { get; } = system.Provider.TempPath();

    public override IActorRefProvider Provider => system.Provider;

    public static void Start(ActorSystem system, HyperTokenPeer peer, Reports reports)
    {
        var (cluster, self) = (Cluster.Get(system), new LifecycleReporter((ExtendedActorSystem)system, reports));
        reports.Write("started", $"{peer.Id} {cluster.SelfUniqueAddress.Uid}");
        system.EventStream.Subscribe(self, typeof(LogEvent));
        system.EventStream.Subscribe(self, typeof(ClusterEvent.IMemberEvent));
        cluster.RegisterOnMemberUp(() => reports.Write("up"));

        var shutdown = CoordinatedShutdown.Get(system);
        ReportAt(CoordinatedShutdown.PhaseBeforeServiceUnbind, "stops");

        // The peer has left in the phase before. The process only goes on to leave its cluster.
        ReportAt(CoordinatedShutdown.PhaseBeforeClusterShutdown, "stopped");
        _ = ReportStallsAsync(reports);

        void ReportAt(string phase, string kind) => shutdown.AddTask(phase, kind, () =>
        {
            reports.Write(kind, shutdown.ShutdownReason?.GetType().Name);
            return Task.FromResult(Done.Instance);
        });
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is ClusterEvent.IMemberEvent { Member: var member })
        {
            _members[member.UniqueAddress] = member.Status;
            reports.Write("members", _members.Values.Count(status => status != MemberStatus.Removed));
        }

        if (message is LogEvent logged && $"{logged.Message}".StartsWith("This node dispatches", StringComparison.Ordinal))
            reports.Write("dispatches");

        switch (message)
        {
            case ClusterEvent.MemberDowned or ClusterEvent.MemberRemoved { PreviousStatus: MemberStatus.Down }:
                reports.Write("sees-downed", ((ClusterEvent.IMemberEvent)message).Member.UniqueAddress.Uid);
                break;
            case LogEvent entry when entry.Message?.ToString() is { } text && text.Contains("begins anew", StringComparison.Ordinal):
                var kind = text.Contains($"'{ServiceProgram.Group}'", StringComparison.Ordinal) ? "member" : "named";
                reports.Write(entry is Warning ? "anew-warned" : "anew", kind);
                break;
        }
    }

    private static async Task ReportStallsAsync(Reports reports)
    {
        for (var before = Report.Now; ;)
        {
            await Task.Delay(Beat);
            var now = Report.Now;
            if (now - before > Stall)
                reports.Write(before, "stalled", (now - before).TotalMicroseconds.ToString("0"));

            before = now;
        }
    }
}
