using HyperToken.Inspection;
using HyperToken.Listeners.Admin;
using HyperToken.Messaging.Status;
using HyperToken.Operations;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Strategy;

namespace HyperToken.Node.Up;

/// <summary>
/// The query behind the page of <c>up</c>: all peers, the latest line and the latest lookup. It only reads the peers' memory, because any
/// message of its own would find the killed peers before the user's line does.
/// </summary>
internal sealed class OverlayPicture(UpNetwork network) : IQueryWithPayload
{
    private const int MaxPeers = 5000;
    private const int MaxTextLength = 80;

    private volatile PublishedLine? _line;
    private volatile LookupPicture? _lookup;

    public string Name => "overlay";

    public string Does => "the peers of the run, the tree of its latest line, and the queries of its latest lookup";

    public void Show(PublishedLine line) => _line = line;

    public void Show(LookupPicture lookup) => _lookup = lookup;

    public Task<object> AnswerAsync(string argument, CancellationToken stop) => Task.FromResult<object>(Draw());

    public object AnswerWithoutPayload()
    {
        var view = Draw();
        return view.Line is { } line ? view with { Line = line with { Text = null } } : view;
    }

    private View Draw()
    {
        var live = network.LivePeers;
        if (live.Count > MaxPeers)
            throw new InspectionException($"the picture shows at most {MaxPeers} peers, and this run has {live.Count}");

        PeerDot[] peers = [.. live.Select(PeerDot.OfLive), .. network.LastKilled.Take(MaxPeers)];
        string[] strategies = [.. live.Select(peer => peer.Peer.Memory.Strategy).Distinct().Order().Select(ViewFormat.Of)];
        return new View(peers, strategies, _line is { } line ? PictureOf(line, live) : null, _lookup);
    }

    private static LinePicture PictureOf(PublishedLine line, IReadOnlyList<UpPeer> live)
    {
        var reports = line.Receivers.Select(peer => (Peer: peer, Hop: HopRecorder.Of(peer.Peer).ReportOn(line.Id, peer.Name))).ToArray();
        var origin = HopRecorder.Of(line.From.Peer).ReportOnOwn(line.Id, line.From.Name, line.CalledAtMicros);
        var survivors = live.Select(peer => peer.Id.Prefix).ToHashSet();

        // A live peer that lacks the line is still waiting for its copy, so only the dead count as silent.
        var tree = new TraceTree(origin, reports.Select(each => each.Hop).OfType<HopReport>(), copy => !survivors.Contains(copy.Peer));
        var expected = reports.Count(each => each.Hop is not null || survivors.Contains(each.Peer.Id.Prefix));
        var text = line.Text.Length > MaxTextLength ? $"{line.Text[..MaxTextLength]}…" : line.Text;
        return new LinePicture($"{line.Id}", text, ViewFormat.Of(line.Strategy), TraceView.Of(tree, expected, isSample: false));
    }

    private sealed record View(IReadOnlyList<PeerDot> Peers, IReadOnlyList<string> Strategies, LinePicture? Line, LookupPicture? Lookup);

    private sealed record LinePicture(string Id, string? Text, string Strategy, TraceView Trace);
}

/// <summary>A line that a peer has accepted. Its receivers are the peers that were live then, with the publisher.</summary>
internal sealed record PublishedLine(MessageId Id, string Text, UpPeer From, IReadOnlyList<UpPeer> Receivers, long CalledAtMicros)
{
    /// <summary>The publisher's strategy at that time.</summary>
    public RoutingStrategy Strategy { get; } = From.Peer.Memory.Strategy;
}
