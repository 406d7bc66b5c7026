using System.Buffers;
using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Carries new messages from their publisher to the replicas, and to other nodes that read the topic. Each receiver has one page in flight,
/// so pages grow with the load. A receiver that falls behind or misses a page fetches the messages later.
/// </summary>
internal sealed class AppendExchange(
    LogContext context, StreamCatalog catalog, LocalLog local, DurableMembers members, DurableStorage storage, LogRequests requests)
{
    /// <summary>
    /// A frame and a commit cost about as much for one short message as for dozens, so a spare replica gets its next page only after this
    /// time. If a faster replica fails meanwhile, callers wait that long once.
    /// </summary>
    public static readonly TimeSpan SpareLinger = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    /// <summary>Sends the next pages of this node's stream. Returns false if no receiver waits for anything.</summary>
    /// <param name="stream">This node's stream.</param>
    /// <param name="numbered">Its last message. Readers get only accepted messages, because the others may be lost.</param>
    /// <param name="lastUrgent">The last message that spare replicas must get at once too.</param>
    public bool Send(DurableStream stream, ulong numbered, ulong lastUrgent)
    {
        var isBusy = false;
        foreach (var member in members.Listed)
        {
            var copy = member.CopyOf(stream.Topic);
            var progress = copy.Appends;
            var isReplica = stream.Topic.OtherReplicas.Contains(member);
            var last = isReplica ? numbered : stream.Last;
            if (progress.Next == 0 || !member.IsResponsive || !(isReplica || copy.Role.IsReading))
                progress.SkipTo(stream.Last + 1);
            if (progress.Next > last || !member.IsResponsive)
                continue;
            isBusy = true;
            var sendAt = progress.Next <= lastUrgent ? progress.RetryAt : Instant.Max(progress.RetryAt, progress.LingersUntil);
            if (!progress.IsInFlight && members.MaySendTo(member) && context.IsDueElseSchedule(sendAt))
                SendPage(member, stream, last, isReplica);
        }

        return isBusy;
    }

    public void OnAppend(DurableMember from, DurableTopic topic, LogMessage request)
    {
        var append = request.Append;

        // An expelled node must not find anybody who makes its messages count as accepted.
        if (!from.IsListed || (append.IsToKeep && !topic.TakesCopies) || Read(append, from.CopyOf(topic)) is not { } entries)
        {
            Answer(isTaken: false);
            return;
        }

        Store(from, topic, append, entries, Answer);

        void Answer(bool isTaken) => requests.Answer(from.Peer, request, new LogMessage { Appended = isTaken });
    }

    private void Store(DurableMember from, DurableTopic topic, Append append, List<LogEntry> entries, Action<bool> answer)
    {
        var stream = catalog.GetDurable(append.Stream.ToStreamId(), topic.Name);
        stream.Publisher = from.Peer.Contact.Id;
        foreach (var entry in entries)
        {
            stream.Arrivals.Add(entry.Last - entry.First + 1, context.Now);
            stream.FirstAt = Instant.Min(stream.FirstAt, entry.At);
            local.AddDurable(stream, entry, isToKeep: append.IsToKeep);
        }

        storage.AfterCommit(failure =>
        {
            if (failure is null && entries is [.., var last])
                catalog.Extend(stream, new TimestampedSequence(last.Last, last.At), context.Now + context.Settings.RememberStreamsFor);
            answer(failure is null);
        });
    }

    private void SendPage(DurableMember to, DurableStream stream, ulong last, bool isToKeep)
    {
        var progress = to.CopyOf(stream.Topic).Appends;
        var pageBytes = context.MaxPageBytes / 2 >> to.Peer.PageHalvings;
        var entries = progress.Partial is var (partial, _)
            ? [partial]
            : local.Read(stream, progress.Next, pageBytes).FindAll(entry => entry.Last <= last);
        if (entries.Count == 0)
        {
            OnFailed(progress, stream);
            return;
        }

        var offset = progress.Partial?.Offset ?? 0;
        var sentAt = context.Now;
        var page = PageSender.Fill(entries, offset, pageBytes, context);
        var append =
            new Append { Topic = stream.Topic.Name, Stream = stream.Id.ToBytes(), IsToKeep = isToKeep, Page = page, Offset = offset };
        progress.IsInFlight = true;
        members.Ask(to, new LogMessage { Append = append }, answer =>
        {
            progress.IsInFlight = false;
            to.Peer.AdaptPageSize(context.Now - sentAt);
            if (answer?.Appended != true)
                OnFailed(progress, stream);
            else if (page.Rest > 0)
                progress.Partial = (entries[0], offset + (uint)page.Entries[0].Content.Length);
            else
                progress.OnTaken(entries[0].First, entries[page.Entries.Count - 1].Last, isToKeep);

            var hasCaughtUp = progress.HasKept(last);
            if (hasCaughtUp && IsSpare(to, stream, last))
                progress.LingersUntil = context.Now + SpareLinger;
        });
    }

    /// <summary>
    /// Whether nobody has waited for a replica's copy of a message. Without files no replica is spare, because two crashes would be enough
    /// to lose the messages that linger.
    /// </summary>
    private bool IsSpare(DurableMember replica, DurableStream stream, ulong message)
    {
        var wasAcceptedWithoutIt = message <= stream.Last;
        return wasAcceptedWithoutIt && storage.IsFile && !replica.CopyOf(stream.Topic).Role.IsReading;
    }

    private void OnFailed(AppendProgress progress, DurableStream stream)
    {
        progress.SkipTo(stream.Last + 1);
        progress.RetryAt = context.Now + RetryAfter;
        context.WakeAt(progress.RetryAt);
    }

    /// <summary>Returns the entries that a page completes, or null if it does not follow the last one or is malformed.</summary>
    private List<LogEntry>? Read(Append append, RemoteCopy copy)
    {
        var page = append.Page;
        var partial = append.Offset > 0 ? copy.PartialEntry : null;
        copy.PartialEntry = null;
        if (append.Offset != (partial?.WrittenCount ?? 0) || (long)append.Offset + page.Rest > context.MaxEntryBytes)
            return null;
        if (page.Rest > 0 || partial is not null)
            (partial ??= new ArrayBufferWriter<byte>()).Write(page.Entries[0].Content.Span);
        if (page.Rest > 0)
        {
            copy.PartialEntry = partial;
            return [];
        }

        var entries = new List<LogEntry>();
        foreach (var received in page.Entries)
        {
            var bytes = partial?.WrittenSpan.ToArray() ?? received.Content.Memory;
            var entry = new LogEntry(append.Stream.ToStreamId(), First: 0, Last: 0, context.TimeOf(received.Age), bytes, IsChunked: false);
            if (entry.DecodeMessages() is not { } messages
                || messages.Any(message => message.Payload.Length > context.PeerSettings.Broadcast.MaxPayloadBytes))
            {
                context.Counters.Refused++;
                context.Warn(
                    nameof(AppendExchange), $"A message of '{append.Topic}' is damaged, or exceeds hypertoken.broadcast.max-payload.");
                return null;
            }

            entries.Add(entry with { First = messages[0].Sequence, Last = messages[^1].Sequence });
        }

        return entries;
    }
}

/// <summary>How far one member has this node's stream.</summary>
internal sealed class AppendProgress
{
    /// <summary>The next message to send, or 0 before the first.</summary>
    public ulong Next { get; private set; }

    /// <summary>The latest run of messages that the member has committed.</summary>
    public (ulong First, ulong Last) Kept { get; private set; }

    /// <summary>An entry that is longer than a page, and how much of it the member has.</summary>
    public (LogEntry Entry, uint Offset)? Partial { get; set; }

    public bool IsInFlight { get; set; }

    public Instant RetryAt { get; set; }

    /// <summary>Until when messages gather for the next page; see <see cref="AppendExchange.SpareLinger"/>.</summary>
    public Instant LingersUntil { get; set; }

    public bool HasKept(ulong number) => Kept.First <= number && number <= Kept.Last;

    public void SkipTo(ulong number)
    {
        Next = Math.Max(Next, number);
        Partial = null;
    }

    public void OnTaken(ulong first, ulong last, bool isKept)
    {
        SkipTo(last + 1);
        if (isKept)
            Kept = (first == Kept.Last + 1 ? Kept.First : first, last);
    }
}
