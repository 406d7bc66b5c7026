using HyperToken.Messaging.Wire;
using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Messaging.Log;

/// <summary>
/// One round in which a draining node hands its log to nodes that stay, so that an offline subscription loses nothing. It sends all
/// cursors, and then lists the messages that those cursors have yet to read. The receivers fetch the messages that they lack.
/// </summary>
internal sealed class HandOverSender(
    LogContext context, StreamCatalog catalog, KeptCursors cursors, CursorKeepers keepers, LogPartners partners, LogRequests requests,
    bool hasFile)
{
    /// <summary>How long the other receivers get once the first has everything. One of them may have crashed a moment ago.</summary>
    private static readonly TimeSpan GraceAfterFirst = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<LogPeer, Step> _receivers = [];
    private Instant _firstDoneAt = Instant.Never;
    private bool _isTruncated;

    private enum Step
    {
        SendingCursors,
        Fetching,
        Done,

        /// <summary>The receiver has everything, but drains too.</summary>
        Draining,

        Refused,
    }

    public bool HasEnded { get; private set; }

    /// <summary>The receivers that have everything, and stay.</summary>
    public Successors Successors => !ReceiversAt(Step.Done).Any() ? Successors.None
        : ReceiversAt(Step.Done).Any(peer => peer.HasFile) ? Successors.Some
        : Successors.InMemory;

    /// <summary>
    /// Whether data that another node needs would be lost if this node stopped now: either no receiver has finished, or there are more
    /// unread ranges than one offer can list. A round that ended for lack of a receiver has failed only in a cluster, and only if messages
    /// are unread.
    /// </summary>
    public bool HasFailed => ReceiversAt(Step.Done).Concat(ReceiversAt(Step.Draining)).Any()
        ? _isTruncated
        : !HasEnded || (context.IsClusterMember && HasUnreadInMemory());

    public void Advance()
    {
        var chosen = Candidates().Where(peer => _receivers.GetValueOrDefault(peer) is not (Step.Refused or Step.Draining))
            .Take(CursorKeepers.Copies).ToArray();
        var peersAwaitingCursors = chosen.Where(each => _receivers.GetValueOrDefault(each) == Step.SendingCursors);
        foreach (var peer in peersAwaitingCursors)
        {
            var hasAllCursors = keepers.HandOver(cursors.InMemory, peer);
            if (hasAllCursors)
                Offer(peer);
        }

        // A receiver without a file is done first, because it gets only what is in memory.
        var awaitsFile = hasFile && Successors != Successors.Some
            && Array.Exists(chosen, peer => peer is { HasFile: true, IsSilent: false });
        HasEnded = chosen.All(peer => _receivers.GetValueOrDefault(peer) == Step.Done)
            || (!awaitsFile && context.IsDueElseSchedule(_firstDoneAt + GraceAfterFirst));
    }

    private IEnumerable<LogPeer> ReceiversAt(Step step) => _receivers.Where(each => each.Value == step).Select(each => each.Key);

    /// <summary>
    /// Returns the peers that may take over, best first. In a cluster, the members that every log queries come first (see
    /// <see cref="LogPartners"/>), and a file goes to other files. In a private network, peers with a file come first, then partners. An
    /// open network has no candidates.
    /// </summary>
    private IEnumerable<LogPeer> Candidates()
    {
        var eligible = partners.KnownPeers.Where(peer => peer.IsLinked && (!peer.IsSilent || _receivers.ContainsKey(peer)));
        return context.IsClusterMember
            ? eligible.Where(partners.IsMember)
                .OrderBy(peer => hasFile && !peer.HasFile).ThenBy(peer => LogPartners.DirectoryRankOf(peer.ClusterAddress!))
            : context.IsPrivateNetwork ? eligible.OrderBy(peer => (!peer.HasFile, !partners.All.Contains(peer)))
            : [];
    }

    private void Offer(LogPeer peer)
    {
        var unread = UnreadRanges(includesFile: hasFile && peer.HasFile);
        KeptRange[] ranges = [.. unread.Take(LogFrame.MaxHandOverItems + 1)];
        _isTruncated = ranges.Length > LogFrame.MaxHandOverItems;
        var offer = new HandOver
        {
            Heads = { LatestStreams().Take(LogFrame.MaxHandOverItems).Select(stream => HeadExchange.HeadOf(stream, context)) },
            Ranges = { ranges.Take(LogFrame.MaxHandOverItems) },
        };
        _receivers[peer] = Step.Fetching;
        requests.Ask(peer, new LogMessage { HandOver = offer }, answer =>
        {
            // A null answer is a time-out, which a long backlog can cause. Going back to SendingCursors repeats the offer.
            _receivers[peer] = answer is null ? Step.SendingCursors : answer.HandedOver switch
            {
                { IsAccepted: true, IsDraining: false } => Step.Done,
                { IsAccepted: true } => Step.Draining,
                _ => Step.Refused,
            };
            _firstDoneAt = _receivers[peer] == Step.Done ? Instant.Min(_firstDoneAt, context.Now) : _firstDoneAt;
        });
    }

    private IEnumerable<LogStream> LatestStreams() =>
        catalog.All.Where(stream => stream.Last > 0).OrderByDescending(stream => stream.Version);

    private bool HasUnreadInMemory()
    {
        var backlogs = new Backlogs(cursors.InMemory);
        return LatestStreams().Any(stream => stream.InMemory.From(backlogs.FirstUnreadOf(stream.Id)).Any());
    }

    /// <summary>
    /// Returns one range for each stream, including its holes, for which the receiver gets the <see cref="EvictionNotes"/>.
    /// </summary>
    private IEnumerable<KeptRange> UnreadRanges(bool includesFile)
    {
        var backlogs = new Backlogs(cursors.InMemory);
        return from stream in LatestStreams()
               let first = backlogs.FirstUnreadOf(stream.Id)
               where first <= stream.Last && (includesFile || stream.InMemory.Find(first) is not null || !stream.EvictionNotes.IsEmpty)
               select new KeptRange { Stream = stream.Id.ToBytes(), First = first, Last = stream.Last };
    }
}
