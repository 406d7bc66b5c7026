using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// A peer's memory of broadcasts. It keeps the messages themselves for a limited time, so that they can be sent again. For at
/// least twice as long it remembers exactly which sequence numbers of each stream were received, and afterwards the last
/// one, so that no message is delivered twice. All parts are bounded under any load, and an empty memory takes only a few fields.
/// </summary>
internal sealed class MessageMemory
{
    /// <summary>
    /// The number of envelopes to keep in a flood of more than 20,000 a second. Older envelopes would be evicted within seconds anyway, and
    /// keeping them until then slows the peer down.
    /// </summary>
    private const int MaxInFlood = 10_000;

    /// <summary>It is a flood if <see cref="MaxInFlood"/> envelopes arrive within this time.</summary>
    private static readonly TimeSpan FloodSpan = TimeSpan.FromMilliseconds(500);

    private readonly RepairSettings _settings;
    private readonly MessageRing _window = new();
    private readonly StreamTable _streams;
    private PeerCounters? _counters;
    private MessageArchive? _archive;
    private SeenCache? _contentIds;
    private Instant _evictedUntil;

    /// <summary>Creates an empty memory.</summary>
    /// <exception cref="ArgumentOutOfRangeException">A setting is out of range.</exception>
    public MessageMemory(RepairSettings settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(settings.Window, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(settings.Retention, 2 * settings.Window);
        ArgumentOutOfRangeException.ThrowIfLessThan(settings.MaxMessages, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(settings.MaxBytes, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(settings.MaxStreams, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(settings.MaxStreamGaps, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(settings.MaxGaps, 1);
        _settings = settings;
        _streams = new StreamTable(settings);
    }

    /// <summary>The time for which a message is kept.</summary>
    public TimeSpan Keeps => _settings.Window;

    /// <summary>The number of messages kept.</summary>
    public int Count { get; private set; }

    /// <summary>The total length of the kept envelopes in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>The number of streams remembered.</summary>
    public int Streams => _streams.Count;

    /// <summary>The number of gaps (ranges of missing sequence numbers) remembered, over all streams.</summary>
    public int Gaps => _streams.Gaps;

    /// <summary>The counters for losses. They belong to the peer that currently uses the memory.</summary>
    internal PeerCounters Counters
    {
        get => _counters ??= new PeerCounters();
        set => _counters = value;
    }

    /// <summary>The cluster in which the kept messages may lack signatures, or null. A restarted peer takes it over with them.</summary>
    internal ClosedCluster? Cluster { get; set; }

    /// <summary>
    /// The peer's own unsent messages, or null before it first publishes. They are stored here to outlive a crash of the peer.
    /// </summary>
    internal SendBuffer? SendBuffer { get; set; }

    /// <summary>Collects each newly kept message for the peer's log, or null while the log is not running.</summary>
    internal List<HeldMessage>? NewForLog { get; set; }

    /// <summary>The remembered streams.</summary>
    internal StreamTable StreamTable => _streams;

    /// <summary>The time at which the peer was started, or null. Earlier messages are not meant for it.</summary>
    internal Instant? StartedAt { get; set; }

    /// <summary>No message that arrived after this time was evicted before it expired.</summary>
    internal Instant CompleteSince => StartedAt is { } startedAt && startedAt > _evictedUntil ? startedAt : _evictedUntil;

    /// <summary>Less than <see cref="Keeps"/> while messages are evicted early.</summary>
    internal TimeSpan ActualKeepTime =>
        _evictedUntil == Instant.Zero || _window.Count == 0 ? Keeps : Durations.Shorter(LastArrivalAt - _evictedUntil, Keeps);

    /// <summary>The messages that were requested from neighbours.</summary>
    internal PendingFetches PendingFetches =>
        field ??= new PendingFetches(_settings.FetchTimeout, new NeighbourScores(_settings.KeepsScores));

    /// <summary>The messages that have arrived and wait for the validator, or null if the peer has no filter.</summary>
    internal ValidationQueue? HeldBack { get; set; }

    /// <summary>Null while no message is missing, as at most peers.</summary>
    internal LossDetector? Losses { get; set; }

    /// <summary>Null until a message expires or has its sleep discounted.</summary>
    internal MessageExpiry? Expiry { get; private set; }

    /// <summary>The time at which the latest kept message arrived, or zero if none is kept.</summary>
    internal Instant LastArrivalAt => _window.Count == 0 ? Instant.Zero : _window.EntryAt(_window.Count - 1).ReceivedAt;

    /// <summary>The kept messages in order of arrival.</summary>
    internal MessageRing Window => _window;

    /// <summary>
    /// Records when the peer was started. After joining, the peer requests the messages published since then. Without this call, the start
    /// is the time of the first join. Only the first call counts.
    /// </summary>
    public void Begin(Instant now) => StartedAt ??= now;

    /// <summary>
    /// Returns copies of the kept messages in order of arrival, followed by this peer's unsent ones. Large messages are reassembled.
    /// Another thread may read the copies.
    /// </summary>
    public IReadOnlyList<Envelope> Recent() => [.. RecentEnvelopes().SelectMany(RecentMessages.Unpack)];

    /// <summary>
    /// Like <see cref="Recent"/>, but does not decode packs. Packs can hold millions of short messages, so only the newest are returned.
    /// </summary>
    internal List<Envelope> RecentEnvelopes() => RecentMessages.Copy(this, _settings.MaxMessages);

    /// <summary>Returns the kept message with this id, or null.</summary>
    public HeldMessage? Find(MessageId id) => _window.Find(id);

    /// <summary>Checks whether a message is new, and keeps it if it is.</summary>
    /// <param name="envelope">The message.</param>
    /// <param name="body">The message's content, which must match its header.</param>
    /// <param name="now">The current time.</param>
    /// <param name="held">The kept message, or null if it is not kept.</param>
    /// <param name="toldAge">The message's age according to its sender, rounded up to whole seconds, or zero for a new message.</param>
    /// <exception cref="ArgumentException">The message has a target, so it is not a broadcast.</exception>
    public MemoryVerdict TryHold(Envelope envelope, EnvelopeBody body, Instant now, out HeldMessage? held, TimeSpan toldAge = default)
    {
        ArgumentNullException.ThrowIfNull(envelope);
        ArgumentNullException.ThrowIfNull(body);
        if (body.Sequence >= EnvelopeBody.FirstDirectSequence)
            throw new ArgumentException("The message has a target, so it is not a broadcast.", nameof(body));

        return TryHold(envelope, [body], now, out held, toldAge);
    }

    /// <summary>
    /// Keeps a pack if it is new. The verdict on its first message applies to all, so call <see cref="HasPartOf"/> first.
    /// </summary>
    internal MemoryVerdict TryHold(Envelope envelope, ReadOnlySpan<EnvelopeBody> messages, Instant now, out HeldMessage? held,
        TimeSpan toldAge = default, MessageForm? form = null)
    {
        Expire(now);
        held = _window.Find(envelope.Id);
        if (held is not null)
            return MemoryVerdict.Known;

        var stream = envelope.Stream;
        var age = CompleteRequests(stream, messages, now);
        var verdict = Admit(stream, messages[0], now);
        if (verdict != MemoryVerdict.New)
            return verdict;

        foreach (var message in messages[1..])
            Admit(stream, message, now);

        // Use the greater of the two known ages: from a digest, or from the frame. Frames round the age up, so that is undone. Otherwise a
        // message would seem older with every hop, and a peer that has just started would conclude that the message predates its start.
        held = Keep(new(envelope, now, Durations.Longer(age, toldAge - HopHeader.AgeResolution), form ?? FormOf(messages[0])));
        return verdict;
    }

    /// <summary>Whether only some messages of a pack have arrived, for example singly from a peer without pack support.</summary>
    internal bool HasPartOf(Envelope pack) =>
        TryNextMissing(pack.Stream, pack.Range.First, pack.Range.Last, onlyLater: false, out var missing) && missing != pack.Range;

    /// <summary>Whether a message is the last of a pack, whose id it shares, and other messages of that pack are missing.</summary>
    internal bool LacksRestOfPack(HeldMessage held) =>
        EarlierInPackOf(held) is > 0 and var earlier
        && TryNextMissing(held.Stream, held.Sequence - (ulong)earlier, held.Sequence, onlyLater: false, out _);

    /// <summary>Returns false if a message is the last of a pack, and this peer cannot pass on all others of that pack.</summary>
    internal bool KeepsRestOfPack(HeldMessage held) =>
        EarlierInPackOf(held) is not (> 0 and var earlier)
        || (Envelope.FromChecked(held.Envelope.Bytes).TryOpen(out var last)
            && Enumerable.Range(1, earlier)
                .All(i => Find(MessageId.Of(last.Origin, last.Incarnation, last.Sequence - (ulong)i)) is not null));

    /// <summary>Keeps new messages of this peer. Their stream is added even if the stream table is full.</summary>
    internal HeldMessage HoldOwn(Envelope envelope, ReadOnlySpan<EnvelopeBody> messages, Instant now)
    {
        if (TryHold(envelope, messages, now, out var held) == MemoryVerdict.NoRoom)
        {
            _streams.AddBeyondLimit(envelope.Stream);
            TryHold(envelope, messages, now, out held);
        }

        var first = messages[0];
        _streams.OwnPosition = _streams.Find(
            first.Chunk is null ? envelope.Stream : StreamId.Of(first.Origin, Chunk.PairedIncarnation(first.Incarnation)));
        return held!;
    }

    /// <summary>Records a message as received without keeping it, so that repair does not ask for it again.</summary>
    internal MemoryVerdict MarkReceived(in StreamId stream, EnvelopeBody message, Instant now)
    {
        CompleteRequests(stream, [message], now);
        return Admit(stream, message, now);
    }

    /// <summary>Marks a large message as received, after this peer has reassembled or published it.</summary>
    internal MemoryVerdict TryRecordReassembled(EnvelopeBody whole, Instant now) =>
        Admit(StreamId.Of(whole.Origin, whole.Incarnation), whole, now);

    /// <summary>Remembers the content id of a broadcast that this peer delivers or publishes. Returns false if it is known.</summary>
    internal bool TryAddContentId(MessageId contentId, Instant now)
    {
        _contentIds ??= new SeenCache(Keeps, _settings.MaxMessages);
        var forgottenBefore = _contentIds.ForgottenEarly;
        var isNew = _contentIds.Add(contentId, now);
        Counters.ContentIdsForgotten += _contentIds.ForgottenEarly - forgottenBefore;
        return isNew;
    }

    internal LossDetector WatchLosses() => Losses ??= new LossDetector(this);

    /// <summary>Returns the lowest number that was received of a stream, or null if there is none.</summary>
    internal ulong? FirstReceivedOf(in StreamId stream) =>
        _streams.Find(stream) is >= 0 and var index ? _streams[index].Received.RangeAt(0).First : null;

    /// <summary>Whether a message was received. Very old messages may have been forgotten.</summary>
    internal bool HasReceived(in StreamId stream, ulong sequence) =>
        _streams.Find(stream) is var index && index >= 0 ? _streams[index].Received.Contains(sequence) : sequence <= EvictedLastOf(stream);

    /// <summary>Whether a message was certainly not received.</summary>
    internal bool HasMissed(in StreamId stream, ulong sequence) => TryNextMissing(stream, sequence, sequence, onlyLater: false, out _);

    /// <summary>Whether a message was certainly not received, although an earlier one of its stream was.</summary>
    internal bool HasSkipped(in StreamId stream, ulong sequence) => TryNextMissing(stream, sequence, sequence, onlyLater: true, out _);

    /// <summary>Finds the next missing messages of a stream that would still be accepted.</summary>
    /// <param name="stream">The stream.</param>
    /// <param name="from">The first number to check.</param>
    /// <param name="to">The last number to check.</param>
    /// <param name="onlyLater">Whether to ignore messages before the first one received from this stream.</param>
    /// <param name="missing">The first range of missing numbers.</param>
    internal bool TryNextMissing(in StreamId stream, ulong from, ulong to, bool onlyLater, out SequenceRange missing)
    {
        to = Math.Min(to, EnvelopeBody.FirstDirectSequence - 1);
        var index = _streams.Find(stream);
        if (index < 0)
        {
            var last = EvictedLastOf(stream);
            missing = new SequenceRange(Math.Max(from, last + 1), to);
            return (!onlyLater || last > 0) && !_streams.IsFull && missing.First <= to;
        }

        ref readonly var received = ref _streams[index].Received;
        if (onlyLater)
            from = Math.Max(from, received.RangeAt(0).First + 1);

        return received.TryNextMissing(from, to, out missing);
    }

    /// <summary>
    /// Starts a <see cref="MessageArchive"/> if no message was kept yet: it must see every message. Peers that share their envelopes within
    /// a process are better off without one.
    /// </summary>
    internal void UseArchive() => _archive ??= _window.RemovedCount + _window.Count == 0 ? new MessageArchive(_window) : null;

    /// <inheritdoc cref="MessageArchive.Advance" path="/summary"/>
    internal void Archive() => _archive?.Advance(areShared: NewForLog is not null);

    /// <inheritdoc cref="MessageExpiry.DiscountSleep"/>
    internal void DiscountSleep(HeldMessage message, TimeSpan slept)
    {
        if (_window.Find(message.Id) == message)
            (Expiry ??= new MessageExpiry()).DiscountSleep(message, slept);
    }

    /// <summary>
    /// Does not count a time without neighbours towards the age of this peer's own message, and keeps it anew if it has expired meanwhile.
    /// </summary>
    /// <returns>The message as it is kept now.</returns>
    internal HeldMessage DiscountOutage(HeldMessage message, TimeSpan outage, Instant now)
    {
        Expire(now);
        if (_window.Find(message.Id) is { } kept)
        {
            DiscountSleep(kept, outage);
            return kept;
        }

        var again = new HeldMessage(message.Envelope, now, message.AgeAt(now) - outage, message.Form);
        AddToWindow(again);
        return again;
    }

    /// <summary>Keeps a message of this peer as if it had just been published. The log has it already.</summary>
    internal HeldMessage KeepAnew(HeldMessage message, Instant now)
    {
        Expire(now);
        if (_window.Find(message.Id) is { } kept)
            return kept;

        var again = new HeldMessage(message.Envelope, now, TimeSpan.Zero, message.Form);
        AddToWindow(again);
        EvictBeyondLimits(now);
        return again;
    }

    /// <summary>Removes the messages of the <see cref="Offline.OfflineBacklog"/>. The window can only be shortened at its start.</summary>
    internal void RemoveOfflineMessages()
    {
        for (var left = _window.Count; left > 0; left--)
        {
            var message = _window[0];
            message.RestoreFromArchive();
            RemoveOldest();
            if (message.Custody == Custody.Offline)
                Expiry?.TakeSleep(message);
            else
                AddToWindow(message);
        }
    }

    /// <summary>Removes messages that have reached their maximum age.</summary>
    internal void Expire(Instant now)
    {
        while (_window.Count > 0 && _window.EntryAt(0).AgeAt(now) >= _settings.Window)
        {
            var oldest = _window[0];
            var age = oldest.AgeAt(now) - (Expiry ??= new MessageExpiry()).TakeSleep(oldest);
            if (age < _settings.Window)
            {
                // The window is in order of arrival, so the message arrives anew. The log has it already.
                var again = new HeldMessage(oldest.Envelope, now, age, oldest.Form)
                {
                    Custody = oldest.Custody == Custody.Offline ? Custody.Offline : Custody.None,
                };
                RemoveOldest();
                AddToWindow(again);
            }
            else
            {
                Expiry.OnExpired(oldest, now);
                RemoveOldest();
            }
        }
    }

    /// <summary>Evicts an eighth of the messages, because other memories need the room. The newest is kept, as under every limit.</summary>
    /// <returns>Whether there was any to evict.</returns>
    internal bool TryEvictOldest()
    {
        var count = (_window.Count + 6) / 8;
        for (var i = 0; i < count; i++)
            EvictOldest();

        return count > 0;
    }

    internal static MessageForm FormOf(EnvelopeBody body) => body.Chunk switch
    {
        null => MessageForm.Whole,
        { IsParity: true } => MessageForm.Parity,
        _ => MessageForm.Chunk,
    };

    /// <summary>
    /// Completes the requests for messages that have arrived, and returns their age according to the digest that listed them. With this
    /// age, a repaired message expires at the same time everywhere, and cannot circulate forever between peers that repair each other.
    /// </summary>
    internal TimeSpan CompleteRequests(in StreamId stream, ReadOnlySpan<EnvelopeBody> messages, Instant now)
    {
        var age = TimeSpan.Zero;
        foreach (var message in messages)
        {
            if (PendingFetches.TryTake(stream, message.Sequence, now, out var publishedAt))
                age = now - publishedAt;
        }

        return age;
    }

    /// <summary>Records a message's sequence number as received, and returns whether it was new.</summary>
    private MemoryVerdict Admit(in StreamId stream, EnvelopeBody body, Instant now)
    {
        var index = _streams.Find(stream);
        var time = CoarseTime.Of(now);
        if (index < 0 && body.Sequence <= EvictedLastOf(stream))
            return MemoryVerdict.Known;
        if (index < 0)
            index = _streams.Add(stream, time);
        if (index < 0)
            return MemoryVerdict.NoRoom;

        ref var record = ref _streams[index];
        var gapsBefore = record.Received.GapCount;
        var previous = record.Received.Last;
        var wasSilent = time - record.LastReceivedAt >= _settings.Window;
        var verdict = record.Admit(body, time, MaxLateness(now));
        if (verdict != MemoryVerdict.New)
            return verdict;

        if (previous > 0 && body.Sequence > previous + 1 && body.Chunk is null)
            WatchLosses().OnGap(body, previous, now);

        // The publisher may have slept, and is about to send what it could not send before.
        if (wasSilent)
            record.Received.PostponeExpiry(time);

        Losses?.OnArrived(stream, body, now);
        if (Losses is not null && record.Received.ExpiredUpTo(time, _settings.Retention) is { } expired)
            Losses.GiveUp(stream, expired);

        record.Received.ExpireGaps(time, _settings.Retention);
        _streams.Gaps += record.Received.GapCount - gapsBefore;
        var gaps = record.Received.GapCount;
        if (gaps > _settings.MaxStreamGaps || (gaps > 0 && _streams.Gaps > _settings.MaxGaps))
        {
            Losses?.GiveUp(stream, record.Received.RangeAt(1).First - 1);
            record.Received.AbandonOldestGap();
            _streams.Gaps--;
            Counters.GapsGivenUp++;
        }

        return verdict;
    }

    /// <summary>Returns how many messages precede the last one of a pack if that travels alone, and 0 for any other envelope.</summary>
    private static int EarlierInPackOf(HeldMessage held) =>
        EnvelopeCodec.TrySplit(held.Envelope.Bytes, out _, out var proof)
        && proof is { Index: > 0 } && proof.Index == proof.Count - 1 && (ulong)proof.Index < held.Sequence
            ? proof.Index
            : 0;

    /// <summary>Returns the last number of a stream that has left the table, or 0.</summary>
    private ulong EvictedLastOf(in StreamId stream) => _streams.Positions?.LastOf(stream) ?? 0;

    /// <summary>
    /// Returns how much older than its publisher's newest a message may be: as far as this memory reaches back. A publisher that has
    /// slept may send a new message before it can send those from before its sleep.
    /// </summary>
    private TimeSpan MaxLateness(Instant now) =>
        _streams.Positions is not { Dropped: > 0 } && now - StartedAt is { } uptime && uptime > _settings.Retention
            ? uptime
            : _settings.Retention;

    private HeldMessage Keep(HeldMessage message)
    {
        AddToWindow(message);
        NewForLog?.Add(message);
        EvictBeyondLimits(message.ReceivedAt);
        return message;
    }

    private void EvictBeyondLimits(Instant now)
    {
        var max = _window.Count > MaxInFlood && now - _window[^MaxInFlood].ReceivedAt < FloodSpan ? MaxInFlood : _settings.MaxMessages;
        while (_window.Count > 1 && (_window.Count > Math.Min(max, _settings.MaxMessages) || Bytes > _settings.MaxBytes))
            EvictOldest();
    }

    private void EvictOldest()
    {
        _evictedUntil = _window[0].ReceivedAt;
        Counters.ForgottenEarly += _window[0].Count;
        Expiry?.TakeSleep(_window[0]);
        RemoveOldest();
    }

    private void AddToWindow(HeldMessage message)
    {
        _window.Add(message);
        Count += message.Count;
        Bytes += message.Length;
        _archive?.OnAdded(message);
        message.Envelope.DropDecodedContent();
    }

    private void RemoveOldest()
    {
        var oldest = _window.RemoveOldest();
        Count -= oldest.Count;
        Bytes -= oldest.Length;
        _archive?.OnRemoved(oldest);
    }
}
