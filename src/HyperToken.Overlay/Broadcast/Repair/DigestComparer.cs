using System.Runtime.InteropServices;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// Finds the messages that the sender of a digest is missing, so that this peer can offer them. This matters for peers that are in few
/// routing tables: they receive few digests but send as many as any other peer. An instance is only working memory, so peers in one thread
/// share it.
/// </summary>
internal sealed class DigestComparer
{
    /// <summary>The number of messages to check, newest first.</summary>
    private const int SampleSize = 64;

    /// <summary>Younger messages do not count as missing, because they may still be in flight to the sender.</summary>
    public static readonly TimeSpan MinAge = TimeSpan.FromSeconds(2);

    // The range of each stream's entries in the current digest. The end is exclusive.
    private readonly Dictionary<StreamId, (int First, int End)> _entriesByStream = [];

    /// <summary>Whether a digest lacks a message that arrived here some seconds ago.</summary>
    /// <param name="digest">The digest.</param>
    /// <param name="window">The messages that this peer has.</param>
    /// <param name="since">The start of the time that the digest covers.</param>
    /// <param name="checksAll">Whether to check all messages since then instead of only the newest.</param>
    /// <param name="now">The current time.</param>
    /// <param name="recipient">Only messages that may be listed for it count as missing.</param>
    public bool IsMissingAny(
        DigestFrame digest, MessageRing window, Instant since, bool checksAll, Instant now, DigestRecipient recipient)
    {
        var first = window.FirstIndexSince(since);
        return FindMissing(
            digest,
            window,
            checksAll ? first : Math.Max(first, window.FirstIndexSince(now - MinAge) - SampleSize),
            maxCount: 1,
            now,
            recipient).Count > 0;
    }

    /// <summary>Returns the ascending indexes of the messages that arrived here some seconds ago and that a digest lacks.</summary>
    /// <param name="digest">The digest.</param>
    /// <param name="window">The messages that this peer has.</param>
    /// <param name="since">The start of the time that the digest covers.</param>
    /// <param name="maxCount">The maximum number of messages to return.</param>
    /// <param name="now">The current time.</param>
    /// <param name="recipient">Only messages that may be listed for it count as missing.</param>
    public IReadOnlyList<int> FindMissing(
        DigestFrame digest, MessageRing window, Instant since, int maxCount, Instant now, DigestRecipient recipient) =>
        FindMissing(digest, window, window.FirstIndexSince(since), maxCount, now, recipient);

    /// <summary>
    /// Estimates how much later messages arrive here than at the sender of a digest, from the latest messages that both have. Other
    /// messages in the digest may arrive as late.
    /// </summary>
    /// <param name="digest">The digest.</param>
    /// <param name="window">The messages that this peer has.</param>
    /// <param name="receivedAt">The time at which the digest arrived.</param>
    public TimeSpan LocalLag(DigestFrame digest, MessageRing window, Instant receivedAt)
    {
        Index(digest.Streams);
        var lag = Lag(digest.Streams, window, receivedAt, measuresSenderLag: false);
        _entriesByStream.Clear();
        return lag;
    }

    private IReadOnlyList<int> FindMissing(
        DigestFrame digest, MessageRing window, int first, int maxCount, Instant now, DigestRecipient recipient)
    {
        var before = now - MinAge;
        var end = window.FirstIndexSince(before);
        if (first >= end)
            return [];

        Index(digest.Streams);
        List<int>? lacking = null;
        for (var index = first; index < end; index++)
        {
            ref readonly var message = ref window.EntryAt(index);
            if (!message.MayListFor(recipient) || Holds(digest.Streams, message))
                continue;

            // Messages may arrive late at the sender, for example on a busy machine. They are not missing, so allow for its delay.
            // This is computed only once something seems to be missing.
            if (lacking is null)
                before += -Lag(digest.Streams, window, now, measuresSenderLag: true);
            if (message.ReceivedAt >= before || lacking?.Count >= maxCount)
                break;

            (lacking ??= []).Add(index);
        }

        _entriesByStream.Clear();
        return lacking ?? [];
    }

    /// <summary>
    /// Returns how much later messages arrive at one peer than at the other: the 75th percentile over the latest shared messages. A
    /// busy machine delays many messages. A hostile peer delays only a few, which must not hold up the repair of the rest. A digest entry
    /// carries the age of its oldest message, which is most likely its first, so only the first message of each entry is compared.
    /// </summary>
    private TimeSpan Lag(IReadOnlyList<StreamRanges> streams, MessageRing window, Instant at, bool measuresSenderLag)
    {
        Span<TimeSpan> lags = stackalloc TimeSpan[SampleSize];
        var count = 0;
        for (var index = Math.Max(0, window.Count - SampleSize); index < window.Count; index++)
        {
            ref readonly var message = ref window.EntryAt(index);
            if (!_entriesByStream.TryGetValue(message.Stream, out var entries))
                continue;

            for (var i = entries.First; i < entries.End; i++)
            {
                if (streams[i].Ranges.Count == 0 || streams[i].Ranges[0].First != message.Range.First)
                    continue;

                var later = TimeSpan.FromMilliseconds(streams[i].AgeMillis) - message.AgeAt(at);
                lags[count++] = measuresSenderLag ? -later : later;
                break;
            }
        }

        if (count == 0)
            return TimeSpan.Zero;

        lags = lags[..count];
        lags.Sort();
        var lag = lags[count * 3 / 4];
        return lag > TimeSpan.Zero ? lag : TimeSpan.Zero;
    }

    /// <summary>
    /// Indexes the digest's entries by stream. The entries of a stream should be adjacent. Otherwise some are missed, and the sender gets
    /// an unnecessary digest.
    /// </summary>
    private void Index(IReadOnlyList<StreamRanges> streams)
    {
        for (var i = 0; i < streams.Count; i++)
        {
            ref var entries = ref CollectionsMarshal.GetValueRefOrAddDefault(_entriesByStream, streams[i].Stream, out var isKnown);
            entries = isKnown && entries.End == i ? (entries.First, i + 1) : (i, i + 1);
        }
    }

    private bool Holds(IReadOnlyList<StreamRanges> streams, in RingEntry message)
    {
        if (!_entriesByStream.TryGetValue(message.Stream, out var entries))
            return false;

        for (var i = entries.First; i < entries.End; i++)
        {
            if (AscendingRanges.Cover(streams[i].Ranges, message.Range))
                return true;
        }

        return false;
    }
}

/// <summary>
/// Rate-limits the responses to digests that lack messages. Servers (peers that are not leaves) get digests from many peers, so only one
/// server is answered per interval. Leaves get digests only from their supernodes, and after a crash all leaves of a supernode miss
/// messages at once. So each leaf is answered once per interval.
/// </summary>
internal sealed class DigestResponseLimiter(TimeSpan interval)
{
    /// <summary>The maximum number of leaves to answer per interval, which is more than a supernode has.</summary>
    private const int MaxLeaves = 1024;

    private readonly TimeSpan _interval = interval;
    private readonly HashSet<PeerId> _leaves = [];
    private TokenBucket _servers = new(burst: 1, interval);
    private Instant _nextLeaves;

    /// <summary>Whether this contact may be answered now.</summary>
    public bool MayRespond(Contact contact, Instant now)
    {
        if (contact.Mode != ContactMode.Leaf)
            return now >= _servers.NextTokenAt;

        return now >= _nextLeaves || (_leaves.Count < MaxLeaves && !_leaves.Contains(contact.Id));
    }

    public void RecordResponse(Contact contact, Instant now)
    {
        if (contact.Mode != ContactMode.Leaf)
        {
            _servers.Take(1, now);
            return;
        }

        if (now >= _nextLeaves)
        {
            _leaves.Clear();
            _nextLeaves = now + _interval;
        }

        _leaves.Add(contact.Id);
    }
}

/// <summary>Searches ascending sequence ranges.</summary>
internal static class AscendingRanges
{
    /// <summary>Whether one of the ascending ranges contains any of these numbers.</summary>
    public static bool Overlap(IReadOnlyList<SequenceRange> ranges, SequenceRange numbers) =>
        FirstEndingAtOrAfter(ranges, numbers.First)?.First <= numbers.Last;

    /// <summary>Whether one of the ascending ranges contains all of these numbers.</summary>
    public static bool Cover(IReadOnlyList<SequenceRange> ranges, SequenceRange numbers) =>
        FirstEndingAtOrAfter(ranges, numbers.Last)?.First <= numbers.First;

    private static SequenceRange? FirstEndingAtOrAfter(IReadOnlyList<SequenceRange> ranges, ulong sequence)
    {
        var low = 0;
        var high = ranges.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (ranges[middle].Last < sequence)
                low = middle + 1;
            else
                high = middle;
        }

        return low < ranges.Count ? ranges[low] : null;
    }
}
