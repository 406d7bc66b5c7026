using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// Anti-entropy repair for all broadcast plans. It brings missed messages to peers that were skipped, cut off or restarted. Each peer sends
/// digests of the messages it has: of the latest ones for some seconds after activity, and of all kept ones (the "window") from time to
/// time and to contacts that reconnect. A peer that lacks a listed message fetches it from one neighbour at a time, and then lists it in
/// its own digests.
/// </summary>
internal sealed class RepairExchange : IPeerFeature
{
    /// <summary>The maximum number of reconnected contacts that wait for a digest.</summary>
    private const int MaxReconnected = 4;

    /// <summary>
    /// The factor by which full digests become more frequent while there are too many new messages for a digest of the latest
    /// ones.
    /// </summary>
    private const int BurstFactor = 8;

    private static readonly TimeSpan ReconnectDigestInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Carries only the <see cref="QueueReport"/>.</summary>
    private static readonly DigestFrame EmptyDigest = new([], WantsReply: false);

    private readonly RepairSettings _settings;
    private readonly bool _catchesUp;
    private readonly MessageMemory _memory;
    private readonly RandomSource _random;
    private readonly PeerCounters _counters;
    private readonly DigestBuilder _digests;
    private readonly DigestComparer _comparer;
    private readonly MessageFetcher _fetcher;
    private ResendBudget? _budget;
    private FullDigestCursors? _cursors;
    private Queue<Contact>? _reconnected;
    private Instant _nextLatestDigestAt = Instant.Never;
    private Instant _nextFullDigestAt = Instant.Never;
    private Instant _nextReconnectDigestAt = Instant.Never;
    private DigestResponseLimiter? _responseLimiter;
    private int _round;
    private bool _wasStartedBefore;

    public RepairExchange(
        BroadcastSettings settings,
        MessageMemory memory,
        PartialMessages partialMessages,
        RandomSource random,
        PeerCounters counters,
        PeerScratch scratch)
    {
        _settings = settings.Repair;
        _catchesUp = settings.CatchUp;
        _memory = memory;
        _random = random;
        _counters = counters;
        _digests = scratch.DigestBuilder;
        _comparer = scratch.DigestComparer;
        _fetcher = new MessageFetcher(settings, memory, partialMessages, scratch.DigestComparer, counters);
    }

    /// <summary>The number of requested messages that have not arrived.</summary>
    public int PendingCount => _memory.PendingFetches.Count;

    public int KeptMessageCount => _memory.Count;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline =>
        Instant.Min(
            Instant.Min(_nextLatestDigestAt, _nextFullDigestAt), Instant.Min(_nextReconnectDigestAt, _memory.PendingFetches.NextDeadline));

    /// <summary>Records that the peer joins a network. It may have missed messages if it was started before.</summary>
    public void OnStarted(Instant now)
    {
        _wasStartedBefore = _memory.StartedAt is not null;
        _memory.Begin(now);
    }

    public void OnSignal(PeerSignal signal, Turn turn)
    {
        if (signal is JoinCompleted)
            OnJoined(turn);
        else if (signal is ContactReturned returned)
            OnContactReconnected(returned.Contact, turn.Now);
    }

    /// <summary>Asks two contacts for missed messages if the peer was started before, or is configured to catch up.</summary>
    public void OnJoined(Turn turn)
    {
        if (!_wasStartedBefore && !_catchesUp)
            return;

        // Messages loaded from the log file were added outside a turn, so no digests are scheduled for them yet.
        var hasLog = _memory.NewForLog is not null;
        if (hasLog && _memory.Count > 0)
            OnNewMessage(turn);

        if (DigestPartnerSelector.PickNthClosest(turn.Neighbours, round: 0, _random) is { } closeContact)
            OnContactReconnected(closeContact, turn.Now);
        if (DigestPartnerSelector.PickRandom(turn.Neighbours, _random) is { } randomContact)
            OnContactReconnected(randomContact, turn.Now);
    }

    /// <summary>Schedules an exchange of full digests with a reconnected contact, because either side may have missed messages.</summary>
    public void OnContactReconnected(Contact contact, Instant now)
    {
        _reconnected ??= [];
        if (_reconnected.Count == MaxReconnected || _reconnected.Any(waiting => waiting.Id == contact.Id))
            return;

        _reconnected.Enqueue(contact);
        if (_nextReconnectDigestAt == Instant.Never)
            _nextReconnectDigestAt = now + Jittered(ReconnectDigestInterval / 2);
    }

    /// <summary>Schedules digests after a new message was received or published.</summary>
    public void OnNewMessage(Turn turn)
    {
        if (_nextLatestDigestAt == Instant.Never)
        {
            _round = 0;
            _nextLatestDigestAt = turn.Now + _settings.DigestAge + (_random.Next(256) * (_settings.DigestInterval / 256));
        }

        if (_nextFullDigestAt == Instant.Never)
            _nextFullDigestAt = turn.Now + Jittered(_settings.WindowInterval);

        _fetcher.OnMessageArrived(turn);
    }

    public bool OnFrame(Contact from, Frame frame, Turn turn)
    {
        if (frame is DigestFrame digest)
            OnDigest(from, digest, turn);
        else
            OnFetch(from, (FetchFrame)frame, turn);

        return true;
    }

    public void OnDigest(Contact from, DigestFrame digest, Turn turn)
    {
        _counters.DigestsReceived++;
        if (!digest.IsNext)
            _memory.Congestion.OnReport(from, digest.Queue, turn);

        // Leaves get no regular digests, so they would not learn of congestion.
        if (from.Mode == ContactMode.Leaf && !turn.Neighbours.IsLeaf && _memory.Congestion.IsCongested)
            Send(from, EmptyDigest, turn.Output);

        if (digest.Streams.Count > 0)
            _fetcher.OnDigest(from, digest, turn);
        if (!digest.WantsReply)
        {
            OfferMissing(from, digest, turn);
            return;
        }

        var cursor = _cursors?.Find(from.Id);
        if (cursor is { IsDone: false })
            SendNextPart(cursor, wantsReply: false, turn);
        else if (!digest.IsNext && (cursor is null || turn.Now - cursor.StartedAt >= _settings.ReturnInterval))
            SendNextPart(BeginFullDigest(from, turn.Now), wantsReply: false, turn);
        else
            _counters.DigestsRefused++;
    }

    /// <summary>Sends requested messages again, within the neighbour's rate limit.</summary>
    public void OnFetch(Contact from, FetchFrame fetch, Turn turn)
    {
        _counters.FetchesReceived++;
        _budget ??= new ResendBudget(_settings);
        if (!_budget.TryAcceptRequest(from.Id, turn.Now))
        {
            _counters.FetchesRefused++;
            return;
        }

        var wanted = WantedMessages.Of(fetch);
        _memory.Expire(turn.Now);
        for (var index = 0; index < _memory.Window.Count; index++)
        {
            var message = _memory.Window[index];
            if (!wanted.AnyIn(message))
                continue;

            if (_budget.TryConsume(from.Id, message.Length, _memory.Congestion.RepairRate) && _memory.TryPrepareForward(message))
            {
                _counters.Served += message.Count;
                _counters.PayloadsSent += message.Count;
                turn.Send(from, new BroadcastFrame(message.RepairHeader(turn.Now), message.Envelope));
            }
            else
            {
                _counters.ServesRefused += message.Count;
            }
        }
    }

    public void Advance(Turn turn)
    {
        if (turn.Now < NextDeadline)
            return;

        _memory.Expire(turn.Now);
        if (_memory.PendingFetches.Expire(_memory.Congestion.IsCongested ? null : _memory.Scores, turn.Now))
            _fetcher.FetchMore(turn);
        if (_nextReconnectDigestAt <= turn.Now)
            SendToReconnected(turn);
        if (_nextLatestDigestAt <= turn.Now)
            SendLatest(turn);
        if (_nextFullDigestAt <= turn.Now)
            SendFullDigest(turn);
    }

    /// <summary>
    /// Returns a digest of the latest messages, or null if there are none. The very latest are left out, because they are still
    /// spreading.
    /// </summary>
    private DigestFrame? BuildLatestDigest(Contact to, Instant now)
    {
        var window = _memory.Window;
        var end = EndOfSettled(now);
        var since = now + -_settings.ActiveFor;
        var first = window.FirstIndexSince(since);
        if (end - first > _settings.MaxLatestMessages)
        {
            first = end - _settings.MaxLatestMessages;
            since = window[first].ReceivedAt;
        }

        var streams = first < end ? _digests.Build(window, first, end, _settings.Window, now, _memory.FormsAcceptedBy(to)) : [];
        if (streams.Length == 0)
            return _memory.Congestion.IsCongested ? EmptyDigest : null;

        return new DigestFrame(streams, WantsReply: false, SpanMillis: SpanSince(since, now));
    }

    /// <summary>
    /// Sends a digest of the latest messages to one of the closest contacts in rotation, and every other time to a random contact too.
    /// </summary>
    private void SendLatest(Turn turn)
    {
        _nextLatestDigestAt = turn.Now < _memory.LastArrivalAt + _settings.ActiveFor || _memory.Congestion.IsOwnLineBusy
            ? turn.Now + Jittered(_settings.DigestInterval)
            : Instant.Never;
        var round = _round++;
        var closeContact = DigestPartnerSelector.PickNthClosest(turn.Neighbours, round, _random);
        var randomContact = round % 2 == 0 ? null : DigestPartnerSelector.PickRandom(turn.Neighbours, _random);
        if ((closeContact ?? randomContact) is not { } first || BuildLatestDigest(first, turn.Now) is not { } digest)
            return;

        Send(first, digest, turn.Output);

        // A digest lists only envelopes in forms that its receiver accepts, so the second contact may need a different one.
        if (randomContact is not null && randomContact.Id != first.Id
            && (_memory.FormsAcceptedBy(randomContact) == _memory.FormsAcceptedBy(first)
                ? digest
                : BuildLatestDigest(randomContact, turn.Now)) is { } other)
            Send(randomContact, other, turn.Output);

        // During a burst, a digest of the latest messages cannot list all of them. Send a full digest soon instead of waiting for
        // a quiet time.
        if (_memory.Window.FirstIndexSince(turn.Now + -_settings.ActiveFor) < EndOfSettled(turn.Now) - _settings.MaxLatestMessages)
            _nextFullDigestAt = Instant.Min(_nextFullDigestAt, turn.Now + Jittered(ScaleToWindow(_settings.WindowInterval / BurstFactor)));
    }

    /// <summary>On full lines, the latest messages are all still on their way, so repair depends on full digests.</summary>
    private TimeSpan FullDigestInterval =>
        ScaleToWindow(_memory.Patience > _settings.ActiveFor / 2 ? _settings.WindowInterval / 3 : _settings.WindowInterval);

    /// <summary>Extends the interval for a large window, which takes many digests to list.</summary>
    private TimeSpan ScaleToWindow(TimeSpan interval) => (1 + (_memory.Window.Count / (2 * _settings.MaxDigestMessages))) * interval;

    private void SendFullDigest(Turn turn)
    {
        _fetcher.FetchMore(turn);
        var isEmpty = _memory.Window.Count == 0;
        _nextFullDigestAt = isEmpty ? Instant.Never : turn.Now + Jittered(FullDigestInterval);
        if (!isEmpty
            && DigestPartnerSelector.PickRandom(turn.Neighbours, _random) is { } partner
            && _cursors?.Find(partner.Id) is null or { IsDone: true })
            SendNextPart(BeginFullDigest(partner, turn.Now), wantsReply: false, turn);
    }

    private void SendToReconnected(Turn turn)
    {
        var contact = _reconnected!.Dequeue();
        _nextReconnectDigestAt = _reconnected.Count > 0 ? turn.Now + Jittered(ReconnectDigestInterval) : Instant.Never;
        if (_cursors?.Find(contact.Id) is not { } cursor || turn.Now - cursor.StartedAt >= _settings.ReturnInterval)
            SendNextPart(BeginFullDigest(contact, turn.Now), wantsReply: true, turn);
    }

    /// <summary>Sends the next part of the window to a neighbour.</summary>
    private void SendNextPart(FullDigestCursor cursor, bool wantsReply, Turn turn)
    {
        var window = _memory.Window;
        var first = (int)Math.Max(0, cursor.Listed - window.RemovedCount);
        var settled = EndOfSettled(turn.Now);
        var end = Math.Min(settled, first + _settings.MaxDigestMessages);
        cursor.Listed = window.RemovedCount + Math.Max(first, end);
        cursor.IsDone = end >= settled;
        var streams = _digests.Build(window, first, end, _settings.Window, turn.Now, _memory.FormsAcceptedBy(cursor.Contact));

        // Claim to be complete only for the last 7/8 of the window. Other peers may still keep messages that have just expired here,
        // and would think that this peer lacks them.
        var since = first > 0 && first < end ? window[first].ReceivedAt : turn.Now + (-_settings.Window * 7 / 8);
        var span = cursor.IsDone ? SpanSince(since, turn.Now) : 0;
        if (streams.Length > 0 || wantsReply || !cursor.IsDone)
            Send(cursor.Contact, new DigestFrame(streams, wantsReply, !cursor.IsDone, span), turn.Output);
    }

    /// <summary>
    /// Sends a digest at once to a neighbour whose own digest lacks messages. If its digest covers more than the latest messages, the
    /// neighbour may lack older ones too, so it gets a digest of the whole window.
    /// </summary>
    private void OfferMissing(Contact from, DigestFrame digest, Turn turn)
    {
        // Ignore the start of the span, because messages may have arrived in a different order here.
        var span = TimeSpan.FromMilliseconds(digest.SpanMillis) - _settings.DigestInterval;
        _responseLimiter ??= new DigestResponseLimiter(_settings.DigestInterval);
        if (span <= TimeSpan.Zero || !_responseLimiter.MayRespond(from, turn.Now))
            return;

        if (from.Mode == ContactMode.Leaf)
        {
            OfferMissingToLeaf(from, digest, turn.Now + -span, turn);
            return;
        }

        // On full lines, every digest lacks messages that are still on their way.
        if (_memory.Congestion.IsCongested)
            return;

        // Repaired messages reach two peers at very different times, so compare a digest of the latest messages only over the newer half of
        // ActiveFor.
        var isFullDigest = span > _settings.ActiveFor;
        if (!isFullDigest && span > _settings.ActiveFor / 2)
            span = _settings.ActiveFor / 2;
        if (!_comparer.IsMissingAny(digest, _memory.Window, turn.Now + -span, isFullDigest, turn.Now, _memory.FormsAcceptedBy(from)))
            return;

        _responseLimiter.RecordResponse(from, turn.Now);
        if (isFullDigest && (_cursors?.Find(from.Id) is not { } cursor || turn.Now - cursor.StartedAt >= _settings.ReturnInterval))
            SendNextPart(BeginFullDigest(from, turn.Now), wantsReply: false, turn);
        else if (BuildLatestDigest(from, turn.Now) is { } latest)
            Send(from, latest, turn.Output);
    }

    /// <summary>
    /// Sends a leaf a list of exactly the messages that it lacks. Nobody else sends digests to leaves, so this is their only
    /// way to repair. After a crash many leaves may lack messages that are too old for a digest of the latest ones.
    /// </summary>
    private void OfferMissingToLeaf(Contact leaf, DigestFrame digest, Instant since, Turn turn)
    {
        var lacking = _comparer.FindMissing(digest, _memory.Window, since, _settings.MaxDigestMessages, turn.Now, leaf.Plans);
        if (lacking.Count == 0)
            return;

        _responseLimiter!.RecordResponse(leaf, turn.Now);
        Send(leaf, new DigestFrame(_digests.Build(_memory.Window, lacking, turn.Now), WantsReply: false), turn.Output);
    }

    private void Send(Contact to, DigestFrame digest, IPeerOutput output)
    {
        _counters.DigestsSent++;
        output.Send(to, _memory.Congestion.IsCongested ? digest with { Queue = _memory.Congestion.ReportFor(to) } : digest);
    }

    // Allocated on first use: most peers send few full digests.
    private FullDigestCursor BeginFullDigest(Contact contact, Instant now) => (_cursors ??= new()).Begin(contact, now);

    /// <summary>
    /// Returns the time in milliseconds for which a digest that begins at <paramref name="since"/> is complete. Messages from
    /// before this peer joined do not count.
    /// </summary>
    private uint SpanSince(Instant since, Instant now)
    {
        var complete = _memory.CompleteSince;
        return (uint)Math.Clamp((now - (since > complete ? since : complete)).TotalMilliseconds, 0, uint.MaxValue);
    }

    /// <summary>Returns the window index after the last settled message: one that should have reached all peers by now.</summary>
    private int EndOfSettled(Instant now) =>
        _memory.Window.FirstIndexSince(now + -(_settings.DigestAge + _memory.Patience) + TimeSpan.FromMicroseconds(1));

    /// <summary>
    /// Varies an interval by up to an eighth in either direction, so that peers that received the same message do not stay
    /// synchronised.
    /// </summary>
    private TimeSpan Jittered(TimeSpan interval) => (interval * 7 / 8) + (_random.Next(256) * (interval / 1024));
}
