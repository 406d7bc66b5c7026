using HyperToken.Node.Reporting;
using HyperToken.Operations;

namespace HyperToken.Node.Up.Commands;

internal sealed class LinksCommand : ISlashCommand
{
    public string Usage => "/links PEER";

    public string Description => "shows a peer's links: what each has sent, received and dropped, and what is queued";

    public async Task<ProgramEvent> RunAsync(string argument, SlashContext context, CancellationToken stop)
    {
        var peer = PeerResolver.Resolve(argument, context.Network);
        var links = LinksView.Of(await peer.Peer.InspectAsync());
        return new LinksEvent(peer.Index, links.Id, links.WaitingBroadcasts, links.Dropped, links.Links);
    }
}

/// <summary>The result of <c>/links</c>.</summary>
/// <param name="Index">The peer's zero-based index, in start order.</param>
/// <param name="Id">The peer.</param>
/// <param name="WaitingBroadcasts">The peer's own broadcasts that are waiting for link capacity.</param>
/// <param name="Dropped">Payload frames dropped so far, including those of closed links.</param>
/// <param name="Links">The open links, by id.</param>
internal sealed record LinksEvent(int Index, string Id, int WaitingBroadcasts, long Dropped, IReadOnlyList<LinkView> Links)
    : ProgramEvent("links")
{
    public override IEnumerable<string> ToLines() =>
    [
        $"links of peer {Index} ({Id[..8]}): {Links.Count} open, {Dropped} payloads dropped so far, {WaitingBroadcasts} broadcasts waiting",
        .. Links.Select(link =>
            $"  {link.Id[..8]}  out {link.FramesOut,7} frames {link.BytesOut,9} B  in {link.FramesIn,7} frames {link.BytesIn,9} B  "
            + $"queued {link.Queued,4}  dropped {link.Dropped,4}"),
    ];
}
