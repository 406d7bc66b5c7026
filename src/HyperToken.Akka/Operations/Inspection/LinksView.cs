using HyperToken.Peers;

namespace HyperToken.Operations;

/// <summary>Shows a peer's links with their traffic, drops and queues. This is the answer to <c>links</c>.</summary>
/// <param name="Id">The id of the peer.</param>
/// <param name="WaitingBroadcasts">Messages of the peer's own that wait to be published.</param>
/// <param name="Dropped">Broadcast messages dropped so far, also by links that have closed.</param>
/// <param name="Links">The open links, by id.</param>
internal sealed record LinksView(string Id, int WaitingBroadcasts, long Dropped, IReadOnlyList<LinkView> Links)
{
    /// <summary>Makes a view of the report of a peer.</summary>
    public static LinksView Of(PeerReport report)
    {
        ArgumentNullException.ThrowIfNull(report);
        return new LinksView(
            report.Self.Id.ToString(),
            report.WaitingBroadcasts,
            report.Traffic.Dropped,
            [.. report.LinkReports.OrderBy(link => link.Contact.Id).Select(LinkView.Of)]);
    }
}
