using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>Sends this peer's digests, as lists or as summaries. <see cref="RepairExchange"/> decides when, and to whom.</summary>
internal sealed class DigestSender(
    RepairSettings settings,
    MessageMemory memory,
    Congestion congestion,
    BroadcastSignatures signatures,
    AbsenceDetector absence,
    RandomSource random,
    PeerCounters counters,
    PeerScratch scratch)
{
    /// <summary>A list of fewer streams is so short that a summary is not worth the round trip that it adds to a repair.</summary>
    private const int MinStreamsToSummarize = 12;

    /// <summary>With more messages for each stream, a list of ranges is the shorter form.</summary>
    private const int MaxSummarizedPerStream = 64;

    /// <summary>The number of summaries whose lists can still be requested: enough for a round trip on full lines.</summary>
    private const int MaxOpenSummaries = 64;

    /// <summary>Carries only the <see cref="QueueReport"/>.</summary>
    private static readonly DigestFrame Empty = new([], WantsReply: false);

    // Allocated on first use: most peers send few full digests, and see few publishers.
    private FullDigestCursors? _cursors;
    private List<(uint Salt, bool IsFull)>? _openSummaries;

    private MessageRing Window => memory.Window;

    /// <summary>Younger messages are still spreading. The age counts, because a message that came late has little time left.</summary>
    private TimeSpan MinAge => settings.DigestAge + congestion.RepairPatience;

    /// <summary>Whether either half of the period of a digest of the latest messages has more than such a digest can list.</summary>
    public bool IsBurst(Instant now)
    {
        var first = EndOfSettled(now - settings.ActiveFor);
        var middle = EndOfSettled(now - (settings.ActiveFor / 2));
        return MinAge < settings.ActiveFor && Math.Max(middle - first, EndOfSettled(now) - middle) > settings.MaxLatestMessages;
    }

    public void SendQueueReport(Contact to, Turn turn)
    {
        if (congestion.IsCongested)
            Send(to, Empty, turn);
    }

    /// <summary>Sends a digest of the latest messages. The very latest are left out, because they are still spreading.</summary>
    public void SendLatest(Contact to, bool maySummarize, Turn turn)
    {
        var since = turn.Now - settings.ActiveFor;
        var first = Window.FirstIndexSince(since - congestion.RepairPatience);
        var settled = EndOfSettled(turn.Now);
        if (settled - first > settings.MaxLatestMessages)
        {
            first = settled - settings.MaxLatestMessages;
            since = Instant.Max(since, Window[first].ReceivedAt);
        }

        // On full lines, the digest omits the whole period, and so cannot show what this peer lacks.
        since = MinAge < settings.ActiveFor ? since : turn.Now;
        var end = Math.Min(EndOfAll(turn.Now), first + RepairFrameCodec.MaxStreams);
        if (maySummarize && TrySendSummary(to, first, end, since, isFull: false, turn))
            return;

        if (List(first, end, to, turn.Now) is { Length: > 0 } streams)
            Send(to, new DigestFrame(streams, WantsReply: false, SpanMillis: SpanSince(since, turn.Now)), turn);
        else
            SendQueueReport(to, turn);
    }

    /// <summary>Sends a digest of the whole window, unless the contact is still receiving one.</summary>
    public void SendFull(Contact to, bool maySummarize, Turn turn)
    {
        if (maySummarize && TrySendSummary(to, first: 0, EndOfAll(turn.Now), StartOfFullSpan(turn.Now), isFull: true, turn))
            return;

        // The contact may never ask for the next part.
        if (_cursors?.Find(to.Id) is not { IsDone: false } cursor || turn.Now - cursor.LastPartAt >= settings.WindowInterval)
            BeginFull(to, wantsReply: false, expired: null, turn);
    }

    /// <summary>Lists the whole window out of turn. Returns false if the contact has had such a list too recently.</summary>
    public bool TrySendExtraFull(Contact to, bool wantsReply, Turn turn)
    {
        if (_cursors?.Find(to.Id) is { } cursor && turn.Now - cursor.StartedAt < settings.ReturnInterval)
            return false;

        BeginFull(to, wantsReply, absence.NewestExpired(turn.Now), turn);
        return true;
    }

    /// <summary>Reports that this peer has no message of the whole window, so that the contact offers those that it has.</summary>
    public void SendEmptyWindow(Contact to, Turn turn) =>
        Send(to, Empty with { SpanMillis = SpanSince(StartOfFullSpan(turn.Now), turn.Now) }, turn);

    /// <summary>Lists the messages at these indexes of the window.</summary>
    public void SendSelected(Contact to, IReadOnlyList<int> indexes, Turn turn) =>
        Send(to, new DigestFrame(scratch.DigestBuilder.Build(Window, indexes, turn.Now), WantsReply: false), turn);

    public void RequestList(Contact from, DigestSummary summary, Turn turn) => Send(from, Empty with { DiffersFrom = summary.Salt }, turn);

    /// <summary>Sends the list for a summary. Each is sent once, so that short requests cannot fill this peer's line.</summary>
    public void OnListRequested(Contact from, uint salt, Turn turn)
    {
        if (_openSummaries?.Remove((salt, IsFull: true)) == true)
            SendFull(from, maySummarize: false, turn);
        else if (_openSummaries?.Remove((salt, IsFull: false)) == true)
            SendLatest(from, maySummarize: false, turn);
        else
            counters.DigestsRefused++;
    }

    /// <summary>Responds to a request for a full digest, or for its next part.</summary>
    public void OnReplyWanted(Contact from, DigestFrame request, Turn turn)
    {
        if (_cursors?.Find(from.Id) is { IsDone: false } cursor)
            SendNextPart(cursor, wantsReply: false, request.IsNext ? null : absence.NewestExpired(turn.Now), turn);
        else if (request.IsNext || !TrySendExtraFull(from, wantsReply: false, turn))
            counters.DigestsRefused++;
    }

    private bool TrySendSummary(Contact to, int first, int end, Instant since, bool isFull, Turn turn)
    {
        var count = end - first;
        var isShorter = Math.Min(count, memory.Streams) >= MinStreamsToSummarize && count / MaxSummarizedPerStream < memory.Streams;

        // On full lines, only a summary makes its receiver offer what this peer lacks.
        if (!(isShorter || (isFull && congestion.IsCongested)) || count > DigestSummary.MaxFingerprints)
            return false;

        var salt = 1 + (uint)random.Next(int.MaxValue);
        (_openSummaries ??= []).Add((salt, isFull));
        if (_openSummaries.Count > MaxOpenSummaries)
            _openSummaries.RemoveAt(0);

        // The oldest messages may have just expired at the receiver, which would take that for a difference.
        var maxAge = settings.Window * 31 / 32;
        var recipient = DigestRecipient.Of(to, signatures);
        var summary = scratch.DigestSummarizer.Build(Window, first, end, maxAge, turn.Now, recipient, MinAge, salt);
        Send(to, Empty with { Summary = summary, SpanMillis = SpanSince(since, turn.Now) }, turn);
        return true;
    }

    private void BeginFull(Contact to, bool wantsReply, ExpiredMessage? expired, Turn turn) =>
        SendNextPart((_cursors ??= new FullDigestCursors()).Begin(to, turn.Now), wantsReply, expired, turn);

    private void SendNextPart(FullDigestCursor cursor, bool wantsReply, ExpiredMessage? expired, Turn turn)
    {
        var first = (int)Math.Max(0, cursor.Listed - Window.RemovedCount);
        var settled = EndOfAll(turn.Now);
        var end = Math.Min(settled, first + settings.MaxDigestMessages);
        cursor.Listed = Window.RemovedCount + Math.Max(first, end);
        cursor.LastPartAt = turn.Now;
        var streams = List(first, end, cursor.Contact, turn.Now);

        // Nobody asks for the part after an empty one.
        cursor.IsDone = end >= settled || (streams.Length == 0 && end >= EndOfSettled(turn.Now));
        var since = first > 0 && first < end ? Window[first].ReceivedAt : StartOfFullSpan(turn.Now);
        var span = cursor.IsDone ? SpanSince(since, turn.Now) : 0;
        if (streams.Length > 0 || wantsReply || !cursor.IsDone || expired?.Sequence > 0)
            Send(cursor.Contact, new DigestFrame(streams, wantsReply, !cursor.IsDone, span) { Expired = expired }, turn);
    }

    private StreamRanges[] List(int first, int end, Contact to, Instant now) =>
        scratch.DigestBuilder.Build(Window, first, end, settings.Window, now, DigestRecipient.Of(to, signatures), MinAge);

    private void Send(Contact to, DigestFrame digest, Turn turn)
    {
        counters.DigestsSent++;
        turn.Output.Send(to, congestion.WithReportFor(to, digest));
    }

    /// <summary>
    /// A full digest claims to be complete only for the last 7/8 of the window. Other peers may still keep messages that have just expired
    /// here, and would think that this peer lacks them.
    /// </summary>
    private Instant StartOfFullSpan(Instant now) => now - (settings.Window * 7 / 8);

    /// <summary>
    /// Returns the time in milliseconds for which a digest that begins at <paramref name="since"/> is complete. Messages from
    /// before this peer joined do not count.
    /// </summary>
    private uint SpanSince(Instant since, Instant now) =>
        (uint)Math.Clamp((now - Instant.Max(since, memory.CompleteSince)).TotalMilliseconds, 0, uint.MaxValue);

    /// <summary>Returns the window index after the last settled message: one that should have reached all peers by now.</summary>
    private int EndOfSettled(Instant now) => EndOfAll(now - congestion.RepairPatience);

    /// <summary>Returns the window index after the last message that a digest considers.</summary>
    private int EndOfAll(Instant now) => Window.FirstIndexSince(now - settings.DigestAge + TimeSpan.FromMicroseconds(1));
}
