using System.Buffers;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Fills each <see cref="Hole"/> in the local log from the logs of other peers. It requests one page (a batch of entries) when a reader
/// reaches a hole, so a slow subscriber slows its replay down.
/// </summary>
internal sealed class PageFetcher(
    LogContext context, LocalLog local, LogPartners partners, LogRequests requests, SignatureChecks? signatures)
{

    private readonly Dictionary<LogPeer, LogStream> _reading = [];

    /// <summary>Called when a peer has responded without the first message of a hole.</summary>
    public Action<LogPeer, Hole>? Lacking { get; set; }

    public bool IsFetching(LogStream stream) => _reading.ContainsValue(stream);

    public bool IsFetchingFrom(LogPeer peer) => _reading.ContainsKey(peer);

    /// <summary>Asks the next peer that may have the beginning of a hole. Returns false if no peer is left to ask or to wait for.</summary>
    public bool TryFill(Hole hole)
    {
        if (IsFetching(hole.Stream))
            return true;

        var remaining = SourcesOf(hole.Stream).Except(hole.LackingPeers).ToArray();
        if (remaining.Where(peer => !peer.IsSilent).MinBy(peer => !peer.HasFile) is not { } next)
            return !partners.HaveListedStreams || remaining.Any(peer => context.Now - peer.SilentSince < context.Settings.GapTimeout);

        if (!_reading.ContainsKey(next))
            Ask(next, hole, partialEntry: null);

        return true;
    }

    /// <summary>Requests a page from a given peer, unless a request to that peer or for that stream is in flight.</summary>
    public void FillFrom(LogPeer peer, Hole hole)
    {
        if (!_reading.ContainsKey(peer) && !IsFetching(hole.Stream))
            Ask(peer, hole, partialEntry: null);
    }

    private static bool HasRoomIn(DurableTopic topic, Hole hole) => hole.IsHandOver ? topic.TakesHandOver : topic.TakesCopies;

    private IEnumerable<LogPeer> SourcesOf(LogStream stream) =>
        stream.Publisher is { } id && partners.Find(id) is { IsLinked: true } publisher && partners.Trusts(publisher)
            ? partners.All.Append(publisher)
            : partners.All;

    /// <param name="peer">The peer to ask.</param>
    /// <param name="hole">The hole.</param>
    /// <param name="partialEntry">The beginning of an entry that is longer than a page, or null.</param>
    private void Ask(LogPeer peer, Hole hole, ArrayBufferWriter<byte>? partialEntry)
    {
        var read = new ReadPage
        {
            Stream = hole.Stream.Id.ToBytes(),
            First = hole.First,
            Last = hole.Last,
            MaxBytes = (uint)context.MaxPageBytes >> peer.PageHalvings,
            Offset = (uint)(partialEntry?.WrittenCount ?? 0),
        };

        // Allow for the round trip, so that transit time does not make a wanted message look too old.
        if (hole.Since > Instant.Zero && partialEntry is null)
            read.MaxAge = context.AgeOf(hole.Since - LogRequests.Timeout);

        var askedAt = context.Now;
        _reading.Add(peer, hole.Stream);
        requests.Ask(peer, new LogMessage { Read = read }, answer =>
        {
            _reading.Remove(peer);
            peer.AdaptPageSize(context.Now - askedAt);
            if (answer is not null)
                OnPage(peer, hole, answer.Page ?? new Page(), partialEntry);
            else if (++hole.Timeouts > 2 * LogPeer.MaxPageHalvings && context.Now - hole.KnownSince > context.Settings.GapTimeout)
                hole.LackingPeers.Add(peer);
        });
    }

    private void OnPage(LogPeer from, Hole hole, Page page, ArrayBufferWriter<byte>? partialEntry)
    {
        hole.LastEvicted = Math.Max(hole.LastEvicted, page.Expired);
        hole.AwaitsOfflinePeer = hole.AwaitsOfflinePeer || page.AwaitsFile;

        // Nothing proves such a note, so a stranger could hide a gap with it.
        if (page.Evicted is { } notes && (context.IsClusterMember || context.IsPrivateNetwork))
            local.AddEvictionNotes(hole.Stream, notes);

        // LeftOut is the last message that the sender omitted for being older than the requested MaxAge.
        if (page.LeftOut >= hole.First && context.TimeOf(page.LeftOutAge) < hole.Since)
        {
            hole.LastTooOld = page.LeftOut;
            return;
        }

        // An entry that is longer than a page arrives in parts. Rest is the number of its bytes still to come.
        if (page.Entries is [var part] && (page.Rest > 0 || partialEntry is not null))
        {
            (partialEntry ??= new ArrayBufferWriter<byte>()).Write(part.Content.Span);
            var fits = partialEntry.WrittenCount + page.Rest <= context.MaxEntryBytes;
            if (page.Rest > 0 && fits && part.Content.Length >= PageSender.MinBytes)
            {
                Ask(from, hole, partialEntry);
                return;
            }
        }

        var isFilled = false;
        foreach (var received in page.Entries)
        {
            if (Check(from, hole.Stream, received, partialEntry?.WrittenSpan.ToArray() ?? received.Content.Memory) is not { } entry)
            {
                context.Counters.Refused++;
                context.Warn(nameof(PageFetcher),
                    $"The log of {from.Contact} has sent a message that is damaged, too long or not signed by its publisher.");
                break;
            }

            if (hole.Stream is DurableStream durable)
                local.AddDurable(durable, entry, isToKeep: durable.Topic.IsReplica && HasRoomIn(durable.Topic, hole));
            else
                local.Add(entry);
            context.Counters.Replayed += (long)(entry.Last - entry.First + 1);
            hole.LastReceived = entry.Last;
            isFilled |= entry.First <= hole.First && entry.Last >= hole.First;
        }

        if (isFilled)
            return;
        hole.LackingPeers.Add(from);
        Lacking?.Invoke(from, hole);
    }

    /// <summary>Returns an entry with the sequence numbers that its publisher has signed, or null if it cannot be accepted.</summary>
    private LogEntry? Check(LogPeer from, LogStream stream, PageEntry received, ReadOnlyMemory<byte> bytes)
    {
        var entry = new LogEntry(stream.Id, First: 0, Last: 0, context.TimeOf(received.Age), bytes, received.IsChunked);
        if (entry.DecodeMessages() is not { } messages
            || messages.Any(message => message.Payload.Length > context.PeerSettings.Broadcast.MaxPayloadBytes))
            return null;

        entry.IsVouchedFor = context.PeerSettings.IsInClosedCluster && stream.NeedsSignatures
            && from.ClusterAddress is not null && from.Abilities.HasFlag(LinkAbilities.ClosedCluster);
        if (!entry.IsVouchedFor && !entry.AreChunksIntact())
            return null;

        var isGenuine = signatures is null || entry.IsVouchedFor || stream is DurableStream
            || entry.Envelopes().All(envelope => IsGenuine(envelope, entry.IsChunked ? envelope.OpenAll() : messages));
        return isGenuine ? entry with { First = messages[0].Sequence, Last = messages[^1].Sequence } : null;

        bool IsGenuine(Overlay.Broadcast.Envelope envelope, EnvelopeBody[] content) =>
            signatures.Check(from.Contact, envelope, content) == SignatureVerdict.Accepted;
    }
}

/// <summary>Messages that a reader needs next and the local log lacks. A hole becomes a gap when no peer has them.</summary>
/// <param name="Stream">Their stream.</param>
/// <param name="First">The first missing sequence number.</param>
/// <param name="Since">The reader does not want messages from before this time.</param>
/// <param name="KnownSince">The time since which the reader has known that the first message exists.</param>
internal sealed record Hole(LogStream Stream, ulong First, Instant Since, Instant KnownSince)
{
    public ulong Last { get; set; } = ulong.MaxValue;

    /// <summary>Whether a replica fetches the messages from a member that leaves.</summary>
    public bool IsHandOver { get; init; }

    /// <summary>The last message that another peer has evicted from memory.</summary>
    public ulong LastEvicted { get; set; }

    /// <summary>Whether another peer knows of an offline peer with a file, which may return.</summary>
    public bool AwaitsOfflinePeer { get; set; }

    /// <summary>The last message that another peer knows to be from before <see cref="Since"/>.</summary>
    public ulong LastTooOld { get; set; }

    /// <summary>The peers that did not have the first message.</summary>
    public HashSet<LogPeer> LackingPeers { get; } = [];

    /// <summary>The end of the last page. The peer has sent all that it has up to there.</summary>
    public ulong LastReceived { get; set; }

    public int Timeouts { get; set; }

    /// <summary>In a durable topic, how often in a row all members have responded without the first message.</summary>
    public int VainRounds { get; set; }

    public Instant AskAt { get; set; }
}
