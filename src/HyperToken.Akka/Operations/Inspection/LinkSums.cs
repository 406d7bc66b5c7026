using HyperToken.Links;
using HyperToken.Peers;

namespace HyperToken.Operations;

/// <summary>The total traffic and queue lengths of the links of one or more peers. The traffic includes closed links.</summary>
/// <param name="FramesIn">Frames received.</param>
/// <param name="FramesOut">Frames sent.</param>
/// <param name="BytesIn">Bytes received.</param>
/// <param name="BytesOut">Bytes sent.</param>
/// <param name="Dropped">Broadcast messages dropped because a link was too slow or closed.</param>
/// <param name="Queued">Frames that wait for a link.</param>
/// <param name="WaitingBroadcasts">Messages of the peers' own that wait to be published.</param>
internal sealed record LinkSums(
    long FramesIn, long FramesOut, long BytesIn, long BytesOut, long Dropped, long Queued, int WaitingBroadcasts)
{
    /// <summary>Adds up the reports of several peers.</summary>
    public static LinkSums Of(IReadOnlyCollection<PeerReport> reports)
    {
        ArgumentNullException.ThrowIfNull(reports);
        var sum = reports.Aggregate(default(LinkTraffic), (total, report) => total + report.Traffic);
        return new LinkSums(
            sum.FramesIn,
            sum.FramesOut,
            sum.BytesIn,
            sum.BytesOut,
            sum.Dropped,
            reports.Sum(report => report.LinkReports.Sum(link => (long)link.QueuedFrames)),
            reports.Sum(report => report.WaitingBroadcasts));
    }
}
