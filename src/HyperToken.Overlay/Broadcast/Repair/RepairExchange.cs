using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Leaves;
using HyperToken.Overlay.Broadcast.Offline;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Supernode;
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

    private readonly RepairSettings _settings;
    private readonly bool _catchesUp;
    private readonly MessageMemory _memory;
    private readonly Congestion _congestion;
    private readonly BroadcastSignatures _signatures;
    private readonly NeighbourScores _scores;
    private readonly RandomSource _random;
    private readonly PeerCounters _counters;
    private readonly DigestSender _sender;
    private readonly DigestPace _pace;
    private readonly LeafChecks _leafChecks;
    private readonly PeerScratch _scratch;
    private readonly MessageFetcher _fetcher;
    private ResendBudget? _budget;
    private PeerRateLimiter? _fetches;
    private PeerRateLimiter? _summaries;
    private Queue<Contact>? _reconnected;
    private Instant _nextLatestDigestAt = Instant.Never;
    private Instant _nextFullDigestAt = Instant.Never;
    private Instant _nextReconnectDigestAt = Instant.Never;
    private int _round;
    private bool _wasStartedBefore;

    public RepairExchange(
        BroadcastSettings settings,
        MessageMemory memory,
        Congestion congestion,
        BroadcastSignatures signatures,
        NeighbourScores scores,
        PartialMessages partialMessages,
        RandomSource random,
        PeerCounters counters,
        PeerScratch scratch,
        SupernodeSettings? supernode = null)
    {
        _congestion = congestion;
        _signatures = signatures;
        _scores = scores;
        _settings = settings.Repair;
        _catchesUp = settings.CatchUp;
        _memory = memory;
        _random = random;
        _counters = counters;
        Absence = new AbsenceDetector(memory, supernode?.HeartbeatInterval ?? TimeSpan.Zero);
        _sender = new DigestSender(_settings, memory, congestion, signatures, Absence, random, counters, scratch);
        _pace = new DigestPace(_settings);
        _leafChecks = new LeafChecks(_settings, memory, _sender);
        _scratch = scratch;
        _fetcher = new MessageFetcher(settings, memory, congestion, scores, partialMessages, scratch.DigestComparer, counters);
    }

    /// <summary>The number of requested messages that have not arrived.</summary>
    public int PendingCount => _memory.PendingFetches.Count;

    public int KeptMessageCount => _memory.Count;

    public AbsenceDetector Absence { get; }

    /// <summary>Answers the fetches of messages that this peer has published during an outage.</summary>
    public LeafUplink? Uplink { get; init; }

    /// <summary>The messages that this peer has published during an outage as a server.</summary>
    public OfflineBacklog? Offline { get; init; }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline =>
        Instant.Min(
            Instant.EarliestOf(_nextLatestDigestAt, _nextFullDigestAt, _nextReconnectDigestAt),
            Instant.Min(_leafChecks.NextDeadline, _memory.PendingFetches.NextDeadline));

    private DigestResponseLimiter ResponseLimiter => field ??= new DigestResponseLimiter(_settings.DigestInterval);

    /// <summary>Records that the peer joins a network. It may have missed messages if it was started before.</summary>
    public void OnStarted(Instant now)
    {
        _wasStartedBefore = _memory.StartedAt is not null;
        _memory.Begin(now);
    }

    public void OnSignal(PeerSignal signal, Turn turn)
    {
        if (signal is ContactEvicted or ContactReturned or LinkClosed { Lost: true } or SendFailed)
            _pace.Reset(turn.Now);

        _leafChecks.OnSignal(signal, turn);
        if (signal is JoinCompleted)
            OnJoined(turn);
        else if (signal is ContactReturned returned)
            OnContactReconnected(returned.Contact, turn.Now);
        else if (signal is ContactEvicted evicted)
            Absence.OnEvicted(evicted.Contact, turn.Neighbours);
        else if (signal is PeerWoke woke)
            OnWoke(woke.Slept, turn);
    }

    /// <summary>
    /// Lets the kept messages expire that have become too old during a sleep, except for this peer's own that others may lack: those that
    /// are unacknowledged, and those that it has published since it last heard anybody.
    /// </summary>
    public void OnWoke(TimeSpan slept, Turn turn)
    {
        Absence.OnWoke(slept, turn);
        for (var index = 0; index < _memory.Window.Count; index++)
        {
            var message = _memory.Window[index];
            if (message.ForwardingState is TreeMessage { IsOwnUnacknowledged: true }
                || message.Custody == Custody.Uplink
                || (message.Hops == 0 && message.ReceivedAt >= Absence.LastHeardAt))
                _memory.DiscountSleep(message, slept);
        }

        _memory.Expire(turn.Now);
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
            _pace.Reset(turn.Now);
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
        if (from.Mode != ContactMode.Leaf)
            Offline?.HideFromRepair();
        if (!digest.IsNext)
            _congestion.OnReport(from, digest.Queue, turn);

        // Leaves get no regular digests, so they would not learn of congestion.
        if (from.Mode == ContactMode.Leaf && !turn.Neighbours.IsLeaf)
            _sender.SendQueueReport(from, turn);

        Absence.OnDigest(from, digest, turn);
        if (digest.Streams.Count > 0)
            _fetcher.OnDigest(from, digest, turn);
        if (PendingCount > 0)
            _pace.Reset(turn.Now);

        if (digest.WantsReply)
            _sender.OnReplyWanted(from, digest, turn);
        else if (digest.DiffersFrom != 0)
            _sender.OnListRequested(from, digest.DiffersFrom, turn);
        else if (digest.Summary is { } summary)
            Compare(from, summary, ComparableSpan(from, digest, turn.Now), turn);
        else if (ComparableSpan(from, digest, turn.Now) is var span && span > TimeSpan.Zero)
            OfferMissing(from, digest, span, turn);
    }

    /// <summary>Sends requested messages again, within the neighbour's rate limit.</summary>
    public void OnFetch(Contact from, FetchFrame fetch, Turn turn)
    {
        _counters.FetchesReceived++;
        _pace.Reset(turn.Now);
        if (!TryAcceptRequest(ref _fetches, from, turn))
        {
            _counters.FetchesRefused++;
            return;
        }

        var wanted = WantedMessages.Of(fetch);
        _budget ??= new ResendBudget(_settings);
        _memory.Expire(turn.Now);
        for (var index = 0; index < _memory.Window.Count; index++)
        {
            var message = _memory.Window[index];
            if (!wanted.AnyIn(message) || (from.Mode == ContactMode.Leaf && message.Withholding != Withholding.None))
                continue;

            var lineRate = _congestion.RepairRateFor(message.AgeAt(turn.Now));
            if (!_budget.TryConsume(from.Id, message.Length, lineRate, turn.Now) || !_signatures.TryPrepareForward(message))
            {
                _counters.ServesRefused += message.Count;
                continue;
            }

            _counters.Served += message.Count;
            if (Uplink?.TryHandInTo(from, message, turn) == true)
                continue;

            _counters.PayloadsSent += message.Count;
            turn.Send(from, new BroadcastFrame(message.RepairHeader(turn.Now), message.Envelope));
        }
    }

    public void Advance(Turn turn)
    {
        if (turn.Now < NextDeadline)
            return;

        _memory.Expire(turn.Now);
        if (_memory.PendingFetches.Expire(blames: !_congestion.IsCongested, turn.Now))
            _fetcher.FetchMore(turn);
        if (_nextReconnectDigestAt <= turn.Now)
            SendToReconnected(turn);

        _leafChecks.Advance(turn);
        if (_nextLatestDigestAt <= turn.Now)
            SendLatest(turn);
        if (_nextFullDigestAt <= turn.Now)
            SendFullDigest(turn);
    }

    /// <summary>
    /// Sends a digest of the latest messages to one of the closest contacts in rotation, and every other time to a random contact too.
    /// </summary>
    private void SendLatest(Turn turn)
    {
        if (_congestion.IsCongested || _congestion.IsOwnLineBusy)
            _pace.Reset(turn.Now);

        var activeUntil = _memory.LastArrivalAt + _settings.ActiveFor + _congestion.RepairPatience;
        _nextLatestDigestAt = turn.Now < activeUntil || _congestion.IsOwnLineBusy
            ? turn.Now + Jittered(_pace.NextInterval(_memory.Window, turn.Now))
            : Instant.Never;
        var round = _round++;
        var closeContact = DigestPartnerSelector.PickNthClosest(turn.Neighbours, round, _random);
        var randomContact = round % 2 == 0 ? null : DigestPartnerSelector.PickRandom(turn.Neighbours, _random);
        if (closeContact is not null)
            _sender.SendLatest(closeContact, maySummarize: true, turn);
        if (randomContact is not null && randomContact.Id != closeContact?.Id)
            _sender.SendLatest(randomContact, maySummarize: true, turn);

        // The messages that were left out should not have to wait for a quiet time.
        if (_sender.IsBurst(turn.Now))
            _nextFullDigestAt = Instant.Min(_nextFullDigestAt, turn.Now + Jittered(ScaleToWindow(_settings.WindowInterval / BurstFactor)));
    }

    /// <summary>On full lines, only full digests show others what this peer lacks.</summary>
    private TimeSpan FullDigestInterval =>
        ScaleToWindow(_congestion.RepairPatience > _settings.ActiveFor / 2 ? _settings.WindowInterval / 3 : _settings.WindowInterval);

    /// <summary>Extends the interval for a large window, which takes many digests to list.</summary>
    private TimeSpan ScaleToWindow(TimeSpan interval) => (1 + (_memory.Window.Count / (2 * _settings.MaxDigestMessages))) * interval;

    private void SendFullDigest(Turn turn)
    {
        _fetcher.FetchMore(turn);
        var isEmpty = _memory.Window.Count == 0;
        _nextFullDigestAt = isEmpty ? Instant.Never : turn.Now + Jittered(FullDigestInterval);
        if (isEmpty || DigestPartnerSelector.PickRandom(turn.Neighbours, _random) is not { } partner)
            return;

        if (!NeedsFullDigest(turn.Now) || !_sender.TrySendExtraFull(partner, wantsReply: true, turn))
            _sender.SendFull(partner, maySummarize: true, turn);
    }

    /// <summary>
    /// Whether a message is overdue that a burst may have pushed out of the digests of the latest ones. Full digests go to random
    /// contacts, so one may not come for a long time unless this peer asks. On full lines, summaries do that job at less cost.
    /// </summary>
    private bool NeedsFullDigest(Instant now) =>
        !_congestion.IsCongested && _sender.IsBurst(now) && _memory.Losses?.IsStalledSince(now - DigestComparer.MinAge) == true;

    private void SendToReconnected(Turn turn)
    {
        var contact = _reconnected!.Dequeue();
        Offline?.HideFromRepair();
        _nextReconnectDigestAt = _reconnected.Count > 0 ? turn.Now + Jittered(ReconnectDigestInterval) : Instant.Never;
        _sender.TrySendExtraFull(contact, wantsReply: true, turn);
    }

    /// <summary>Returns how far back to look for messages that a digest's sender lacks: not at all unless it is positive.</summary>
    private TimeSpan ComparableSpan(Contact from, DigestFrame digest, Instant now)
    {
        if (!ResponseLimiter.MayRespond(from, now))
            return TimeSpan.Zero;

        // Ignore the start of the span, because messages may have arrived in a different order here.
        var span = TimeSpan.FromMilliseconds(digest.SpanMillis) - _settings.DigestInterval;
        if (from.Mode == ContactMode.Leaf)
            return span;

        // Repaired messages reach two peers at very different times, so compare only the newer half of a digest of the latest messages.
        return span > _settings.ActiveFor ? span : Durations.Shorter(span, _settings.ActiveFor / 2);
    }

    private bool TryAcceptRequest(ref PeerRateLimiter? limiter, Contact from, Turn turn) =>
        (limiter ??= new PeerRateLimiter(burst: _settings.MaxFetches, perSecond: _settings.MaxFetches)).TrySpend(from.Id, turn.Now);

    /// <summary>Offers the messages that a summary's sender lacks, and requests its list if this peer lacks some.</summary>
    private void Compare(Contact from, DigestSummary summary, TimeSpan span, Turn turn)
    {
        // Like a fetch, a short summary can make this peer search its whole window.
        if (_memory.Window.Count > _settings.MaxDigestMessages && !TryAcceptRequest(ref _summaries, from, turn))
        {
            _counters.DigestsDropped++;
            return;
        }

        var since = turn.Now - span;
        var until = turn.Now - (DigestComparer.MinAge + _congestion.RepairPatience);
        var (hasUnknown, omitted) = _scratch.DigestSummarizer.Compare(
            summary, _memory.Window, since, until, DigestRecipient.Of(from, _signatures));

        // Only a list shows whether the sender just lags behind. Messages that are much older leave no such doubt.
        var margin = Durations.Shorter(_settings.ActiveFor, _memory.ActualKeepTime / 12);
        var overdue = omitted.Take(_settings.MaxDigestMessages)
            .TakeWhile(index => until - _memory.Window[index].ReceivedAt > margin).ToArray();
        if (overdue.Length > 0)
        {
            ResponseLimiter.RecordResponse(from, turn.Now);
            _sender.SendSelected(from, overdue, turn);
        }

        if (hasUnknown || (overdue.Length == 0 && omitted.Count > 0 && !_congestion.IsCongested))
            _sender.RequestList(from, summary, turn);
    }

    /// <summary>Sends a digest at once to a neighbour whose own digest lacks messages.</summary>
    private void OfferMissing(Contact from, DigestFrame digest, TimeSpan span, Turn turn)
    {
        if (from.Mode == ContactMode.Leaf ? TryOfferToLeaf(from, digest, span, turn) : TryOfferToServer(from, digest, span, turn))
            ResponseLimiter.RecordResponse(from, turn.Now);
    }

    /// <summary>If the digest covers more than the latest messages, its sender may lack older ones too, and gets a full digest.</summary>
    private bool TryOfferToServer(Contact server, DigestFrame digest, TimeSpan span, Turn turn)
    {
        // On full lines, every digest lacks messages that are still on their way, and a whole list in return would cost too much.
        if (_congestion.IsCongested)
            return false;

        var isFull = span > _settings.ActiveFor;
        var recipient = DigestRecipient.Of(server, _signatures);
        if (!_scratch.DigestComparer.IsMissingAny(digest, _memory.Window, turn.Now - span, isFull, turn.Now, recipient))
            return false;

        if (!isFull || !_sender.TrySendExtraFull(server, wantsReply: false, turn))
            _sender.SendLatest(server, maySummarize: false, turn);

        return true;
    }

    /// <summary>
    /// Sends a leaf a list of exactly the messages that it lacks. Nobody else sends digests to leaves, so this is their only
    /// way to repair. After a crash many leaves may lack messages that are too old for a digest of the latest ones.
    /// </summary>
    private bool TryOfferToLeaf(Contact leaf, DigestFrame digest, TimeSpan span, Turn turn)
    {
        var lacking = _scratch.DigestComparer.FindMissing(
            digest, _memory.Window, turn.Now - span, _settings.MaxDigestMessages, turn.Now, DigestRecipient.Leaf);
        if (lacking.Count > 0)
            _sender.SendSelected(leaf, lacking, turn);

        return lacking.Count > 0;
    }

    /// <summary>
    /// Varies an interval by up to an eighth in either direction, so that peers that received the same message do not stay
    /// synchronised.
    /// </summary>
    private TimeSpan Jittered(TimeSpan interval) => (interval * 7 / 8) + (_random.Next(256) * (interval / 1024));
}
