using System.Diagnostics;
using HyperToken.Peers;

namespace HyperToken.Node.Soak;

/// <summary>The resources that the process uses at one moment.</summary>
/// <param name="HeapMiB">Objects in use, right after a garbage collection.</param>
/// <param name="ProcessMiB">The memory of the process.</param>
/// <param name="Handles">Open files and sockets.</param>
/// <param name="Threads">Threads.</param>
/// <param name="Timers">Timers that have not fired.</param>
/// <param name="Queued">Frames queued on links, plus messages queued for publishing.</param>
/// <param name="RunningLookups">Lookups in progress.</param>
internal sealed record SoakSample(double HeapMiB, double ProcessMiB, int Handles, int Threads, long Timers, long Queued, int RunningLookups)
{
    private const double MiB = 1 << 20;

    public static SoakSample CollectGarbageAndMeasure(IReadOnlyCollection<PeerReport> reports)
    {
        using var process = Process.GetCurrentProcess();
        return new SoakSample(
            GC.GetTotalMemory(forceFullCollection: true) / MiB,
            process.WorkingSet64 / MiB,
            process.HandleCount,
            process.Threads.Count,
            Timer.ActiveCount,
            reports.Sum(report => report.LinkReports.Sum(link => (long)link.QueuedFrames) + report.WaitingBroadcasts),
            reports.Sum(report => report.RunningLookups));
    }
}
