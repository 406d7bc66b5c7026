using HyperToken.Overlay.Wire;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Log;

/// <summary>
/// Hands over a log's content before its node leaves, so that an offline subscription loses nothing in a rolling restart. It sends all
/// cursors, and then lists the messages that those cursors have yet to read. The receivers fetch the messages that they lack.
/// </summary>
internal sealed class HandOverSender(
    LogContext context, StreamCatalog catalog, KeptCursors cursors, CursorKeepers keepers, LogPartners partners, LogRequests requests)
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
        Refused,
    }

    public bool HasBegun { get; private set; }

    public bool HasEnded { get; private set; }

    /// <summary>
    /// Whether the hand-over has begun, and data that another node needs would be lost if this node stopped now: either no receiver has
    /// finished, or there are more unread ranges than one offer can list. A hand-over that ended for lack of a receiver has failed only
    /// in a cluster, and only if messages are unread.
    /// </summary>
    public bool HasFailed => HasBegun && (_firstDoneAt == Instant.Never
        ? !HasEnded || (context.IsClusterMember && UnreadRanges().Any())
        : _isTruncated);

    public void Begin() => HasBegun = true;

    /// <summary>Resets a hand-over that was interrupted by a crash of the peer's actor. The peer may leave again later.</summary>
    public void Cancel()
    {
        (HasBegun, HasEnded, _firstDoneAt) = (false, false, Instant.Never);
        _receivers.Clear();
    }

    public void Advance()
    {
        if (!HasBegun || HasEnded)
            return;

        var chosen = Candidates().Where(peer => _receivers.GetValueOrDefault(peer) != Step.Refused).Take(CursorKeepers.Copies).ToArray();
        var peersAwaitingCursors = chosen.Where(each => _receivers.GetValueOrDefault(each) == Step.SendingCursors);
        foreach (var peer in peersAwaitingCursors)
        {
            var hasAllCursors = keepers.HandOver(cursors.InMemory, peer);
            if (hasAllCursors)
                Offer(peer);
        }

        HasEnded = chosen.All(peer => _receivers.GetValueOrDefault(peer) == Step.Done)
            || context.IsDueElseSchedule(_firstDoneAt + GraceAfterFirst);
    }

    /// <summary>
    /// Returns the peers that may take over, best first. In a cluster, the members that every log queries come first (see
    /// <see cref="LogPartners"/>). In a private network, peers with a file come first, then partners. An open network has no candidates.
    /// </summary>
    private IEnumerable<LogPeer> Candidates()
    {
        var eligible = partners.KnownPeers.Where(
            peer => peer is { SupportsHandOver: true, IsLinked: true } && (!peer.IsSilent || _receivers.ContainsKey(peer)));
        return context.IsClusterMember
            ? eligible.Where(partners.IsMember).OrderBy(peer => LogPartners.DirectoryRankOf(peer.ClusterAddress!))
            : context.IsPrivateNetwork ? eligible.OrderBy(peer => (!peer.HasFile, !partners.All.Contains(peer)))
            : [];
    }

    private void Offer(LogPeer peer)
    {
        KeptRange[] ranges = [.. (peer.SupportsDurableTopics ? UnreadSpans() : UnreadRanges()).Take(LogFrame.MaxHandOverItems + 1)];
        _isTruncated = ranges.Length > LogFrame.MaxHandOverItems;
        var offer = new HandOver
        {
            Heads = { LatestStreams().Take(LogFrame.MaxHandOverItems).Select(stream => HeadExchange.HeadOf(stream, context)) },
            Ranges = { ranges.Take(LogFrame.MaxHandOverItems) },
        };
        _receivers[peer] = Step.Fetching;
        requests.Ask(peer, new LogMessage { HandOver = offer }, answer =>
        {
            if (!HasBegun)
                return;

            // A null answer is a time-out, which a long backlog can cause. Going back to SendingCursors repeats the offer.
            _receivers[peer] = answer is null ? Step.SendingCursors : answer.HandedOver?.IsAccepted == true ? Step.Done : Step.Refused;
            _firstDoneAt = _receivers[peer] == Step.Done ? Instant.Min(_firstDoneAt, context.Now) : _firstDoneAt;
        });
    }

    private IEnumerable<LogStream> LatestStreams() =>
        catalog.All.Where(stream => stream.Last > 0).OrderByDescending(stream => stream.Version);

    private IEnumerable<KeptRange> UnreadRanges()
    {
        var backlogs = new Backlogs(cursors.InMemory);
        return LatestStreams().SelectMany(stream => RangesOf(stream, backlogs.FirstUnreadOf(stream.Id)));
    }

    /// <summary>
    /// Returns one range for each stream, including its holes, for which the receiver gets the <see cref="EvictionNotes"/>. Releases from
    /// before durable topics would stop at the first hole.
    /// </summary>
    private IEnumerable<KeptRange> UnreadSpans()
    {
        var backlogs = new Backlogs(cursors.InMemory);
        return from stream in LatestStreams()
               let first = backlogs.FirstUnreadOf(stream.Id)
               where first <= stream.Last && (stream.InMemory.Find(first) is not null || !stream.EvictionNotes.IsEmpty)
               select new KeptRange { Stream = stream.Id.ToBytes(), First = first, Last = stream.Last };
    }

    private static IEnumerable<KeptRange> RangesOf(LogStream stream, ulong first)
    {
        KeptRange? range = null;
        foreach (var entry in stream.InMemory.From(first))
        {
            if (range is not null && entry.First > range.Last + 1)
            {
                yield return range;
                range = null;
            }

            range ??= new KeptRange { Stream = stream.Id.ToBytes(), First = Math.Max(first, entry.First) };
            range.Last = entry.Last;
        }

        if (range is not null)
            yield return range;
    }
}
