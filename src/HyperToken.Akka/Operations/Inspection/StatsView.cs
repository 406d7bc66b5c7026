using HyperToken.Overlay.Wire;
using HyperToken.Peers;

namespace HyperToken.Operations;

/// <summary>Shows a peer's counters and the resource use of its process. This is the answer to <c>stats</c>.</summary>
/// <param name="Id">The id of the peer.</param>
/// <param name="Connections">Its open links.</param>
/// <param name="Contacts">Contacts in its table.</param>
/// <param name="Counters">Its <see cref="Overlay.Peer.PeerCounters"/> by name, since it started or last crashed.</param>
/// <param name="Links">The traffic of its links.</param>
/// <param name="FrameErrors">Frames that the peer has rejected.</param>
/// <param name="FrameErrorsByKind">The same by kind, without kinds that have not occurred.</param>
/// <param name="UptimeMs">How long ago the peer was started, in milliseconds.</param>
/// <param name="MemoryMiB">The working set of the process.</param>
/// <param name="GcPauseMs">How long garbage collections have paused the process, in milliseconds.</param>
internal sealed record StatsView(
    string Id,
    int Connections,
    int Contacts,
    IReadOnlyDictionary<string, long> Counters,
    LinkSums Links,
    long FrameErrors,
    IReadOnlyDictionary<string, long> FrameErrorsByKind,
    double UptimeMs,
    long MemoryMiB,
    double GcPauseMs)
{
    /// <summary>Makes a view of the report of a peer, and adds the figures of the process.</summary>
    public static StatsView Of(PeerReport report)
    {
        ArgumentNullException.ThrowIfNull(report);
        return new StatsView(
            report.Self.Id.ToString(),
            report.Links.Count,
            report.Table.Count,
            PeerCounterInstrument.Sum([report.Counters]),
            LinkSums.Of([report]),
            report.FrameErrors.Values.Sum(),
            report.FrameErrors.Where(error => error.Key != FrameError.None)
                .ToDictionary(error => ViewFormat.Of(error.Key), error => error.Value),
            ViewFormat.Milliseconds(report.Uptime),
            Environment.WorkingSet >> 20,
            ViewFormat.Milliseconds(GC.GetTotalPauseDuration()));
    }
}
