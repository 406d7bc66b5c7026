using Google.Protobuf;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Serves other peers' read requests in turn, with a rate limit that leaves bandwidth for broadcasts. Each peer has at most one pending
/// request.
/// </summary>
internal sealed class PageSender(
    LogContext context, StreamCatalog catalog, LocalLog local, LogPartners partners, LogRequests requests, Func<LogEntry, bool> mayPassOn)
{
    /// <summary>
    /// The minimum size of a page, the batch of entries in one response. An empty response costs a search, so the rate limit charges this
    /// much for it.
    /// </summary>
    public const int MinBytes = 4 << 10;

    /// <summary>An upper estimate of the overhead of an entry in a page.</summary>
    private const int EntryOverhead = 32;

    /// <summary>The rate limit for bytes that are read but not sent. An entry is read whole, however little of it was requested.</summary>
    private const double ReadBytesPerSecond = 256 << 20;

    private readonly OrderedDictionary<LogPeer, LogMessage> _reads = [];

    /// <summary>A token is a millisecond of work. Unused ones carry over, because a page takes less time than a timer tick.</summary>
    private TokenBucket _workTime = new(burst: 31, TimeSpan.FromMilliseconds(1));

    /// <summary>An entry that is longer than a page, kept for the reads of its other parts.</summary>
    private LogEntry? _partialEntry;

    public Instant NextDeadline => _reads.Count == 0 ? Instant.Never : _workTime.NextTokenAt;

    /// <summary>Returns a page with as many entries as fit. If the first one does not, the page has a part of it.</summary>
    public static Page Fill(IEnumerable<LogEntry> entries, uint offset, int remainingBytes, LogContext context)
    {
        var page = new Page();
        foreach (var entry in entries)
        {
            var bytes = entry.LateSignedBytes ?? entry.Bytes;
            if (page.Entries.Count > 0 && (offset > 0 || bytes.Length > remainingBytes))
                break;

            var rest = bytes[(int)Math.Min(offset, bytes.Length)..];
            var part = UnsafeByteOperations.UnsafeWrap(rest[..Math.Min(rest.Length, remainingBytes)]);
            page.Entries.Add(new PageEntry { Content = part, IsChunked = entry.IsChunked, Age = context.AgeOf(entry.At) });
            page.Rest = (uint)(rest.Length - part.Length);
            remainingBytes -= part.Length + EntryOverhead;
        }

        return page;
    }

    public void OnReadRequest(LogPeer from, LogMessage request) => _reads[from] = request;

    public void Advance()
    {
        while (NextDeadline <= context.Now)
        {
            var (peer, request) = _reads.GetAt(0);
            _reads.RemoveAt(0);
            if (!peer.IsLinked)
                continue;

            var stream = catalog.Find(request.Read.Stream.ToStreamId());
            var page = stream is null || (stream is DurableStream && peer.ClusterAddress is null)
                ? new Page()
                : PageOf(stream, request.Read, peer);
            page.AwaitsFile = partners.KnownPeers.Any(static each => each is { HasFile: true, IsSilent: true });
            var bytes = page.CalculateSize();
            context.Counters.BytesSent += bytes;
            Charge(Math.Max(bytes, MinBytes), context.Settings.ReplayBytesPerSecond);
            requests.Answer(peer, request, new LogMessage { Page = page });
        }
    }

    private void Charge(int bytes, double perSecond) => _workTime.Take(1000.0 * bytes / perSecond, context.Now);

    private Page PageOf(LogStream stream, ReadPage read, LogPeer reader)
    {
        var lastTooOld = read.HasMaxAge ? local.LastBefore(stream, context.TimeOf(read.MaxAge)) : default;
        if (lastTooOld.Number >= read.First)
            return new Page { LeftOut = lastTooOld.Number, LeftOutAge = context.AgeOf(lastTooOld.At) };

        var bytes = (int)Math.Clamp(read.MaxBytes, MinBytes, context.MaxPageBytes);
        var entries = ReadAndCharge(stream, read.First, bytes);

        var lastNoted = Math.Min(read.Last, entries.Count > 0 ? entries[^1].Last : ulong.MaxValue);
        var notes = stream.EvictionNotes.Between(read.First, lastNoted, maxBytes: context.MaxPageBytes / 2);

        // A peer outside this node's members-only cluster would reject an unsigned entry as forged. That peer asks the publisher next,
        // which signs the entry.
        var needsSignatures =
            context.PeerSettings.IsInClosedCluster && stream.NeedsSignatures && !reader.Abilities.HasFlag(LinkAbilities.ClosedCluster);
        var sendable = entries.TakeWhile(each => each.First <= read.Last && mayPassOn(each) && (!needsSignatures || each.HasSignature));
        var page = Fill(sendable, read.Offset, Math.Min(bytes, context.MaxPageBytes - (notes?.CalculateSize() ?? 0)), context);
        page.Expired = stream.LastEvicted.Number;
        page.Evicted = notes;
        if (page.Rest > 0)
            _partialEntry = entries[0];
        else if (ReferenceEquals(entries.FirstOrDefault(), _partialEntry))
            _partialEntry = null;
        return page;
    }

    /// <summary>Reads entries, and charges the rate limit for the bytes that exceed the requested size.</summary>
    private List<LogEntry> ReadAndCharge(LogStream stream, ulong first, int bytes)
    {
        if (_partialEntry?.Stream == stream.Id && _partialEntry.First == first)
            return [_partialEntry];

        // A backlog may have a hole after each entry, where another topic was evicted.
        var entries = local.Read(stream, first, bytes, stopsAtHole: false);
        Charge(Math.Max(0, entries.Sum(entry => entry.Bytes.Length) - bytes), ReadBytesPerSecond);
        return entries;
    }
}
