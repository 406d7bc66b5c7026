using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Leaves;

/// <summary>
/// Sends a leaf's own messages to a supernode: first to its primary (main) supernode, and to the others in turn until one acknowledges.
/// Messages wait while the leaf has no supernode. The application's do not age meanwhile, because no other peer has them.
/// </summary>
internal sealed class LeafUplink
{
    /// <summary>
    /// The maximum number of waiting envelopes. Beyond it, the oldest is left to repair, and the overlay's own first. It exceeds the
    /// default of <see cref="PublishSettings.MaxUnacknowledged"/> plus a window of chunks, so publishers are refused before that.
    /// </summary>
    private const int MaxWaiting = 2048;

    /// <summary>The number of attempts after which a message of the overlay's own is left to repair.</summary>
    private const int MaxTries = 8;

    /// <summary>The number of contacts that take the place of supernodes for a peer that was cut off.</summary>
    private const int MaxStandIns = 3;

    /// <summary>A payload behind more than this may wait for seconds on a line that has seemed fast so far.</summary>
    private const int LongBacklogBytes = 64 << 10;

    /// <summary>A slow line that works may acknowledge nothing for this long, while TCP recovers from a loss.</summary>
    private static readonly TimeSpan MaxAckGap = TimeSpan.FromSeconds(3);

    /// <summary>The interval at which a leaf without a supernode checks whether it has found one.</summary>
    private static readonly TimeSpan SupernodePollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Stop retrying after this time: repair has delivered the message by then, and a late copy could no longer be recognised
    /// as a duplicate. A copy that still waits for the line is awaited beyond it.
    /// </summary>
    private static readonly TimeSpan GiveUpAfter = TimeSpan.FromSeconds(30);

    private readonly ResponseTimeouts _timeouts;
    private readonly Congestion _congestion;
    private readonly PeerCounters _counters;
    private readonly List<PendingMessage> _waiting = [];

    private readonly PublishWindow _window;
    private readonly OwnChunks _chunks;

    /// <summary>Whether the peer has been a leaf with a supernode, and has not had a neighbour as a server since.</summary>
    private bool _hadSupernode;

    private bool _isCutOff;

    public LeafUplink(ResponseTimeouts timeouts, Congestion congestion, PeerCounters counters, PublishWindow window, OwnChunks chunks)
    {
        _window = window;
        _chunks = chunks;
        _timeouts = timeouts;
        _congestion = congestion;
        _counters = counters;
    }

    /// <inheritdoc cref="Forwarder.ExtraCopies"/>
    public ExtraCopies? ExtraCopies { get; init; }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>The number of messages that await a supernode's acknowledgement.</summary>
    public int Count { get; private set; }

    /// <summary>
    /// The number of messages that a supernode is expected to acknowledge. A message stops counting after two time-outs: the leaf is then
    /// probably disconnected, so its next message need not wait. Chunks of large messages do not count either.
    /// </summary>
    public int InFlight => _waiting.Count(pending => pending is { To: not null, Tries: <= 2, Held.IsChunk: false });

    /// <summary>
    /// Returns whether the peer's messages take this way. A leaf with an address becomes a server when it loses its supernodes. If that
    /// is because it is offline, its messages still wait here, and go to the first contacts that it gets.
    /// </summary>
    public bool IsInUse(PeerNeighbours neighbours)
    {
        // A peer that comes online while it is becoming a server has a first contact by the time it is one.
        if (neighbours.IsLeaf)
            _isCutOff = neighbours.Role!.Supernodes.Count == 0;
        if (neighbours.IsLeaf || !_hadSupernode)
            return neighbours.IsLeaf;

        var isAlone = neighbours is { Table.Count: 0, Role.PrimaryLeaves.Count: 0 };
        _isCutOff |= isAlone;
        if (!isAlone && !(_isCutOff && neighbours.Table.Count > 0 && _waiting.Count > 0))
            _hadSupernode = _isCutOff = false;

        return _hadSupernode;
    }

    public void OnSupernodeFound() => _hadSupernode = true;

    /// <summary>Restarts the waiting messages' ages, because the machine has slept.</summary>
    public void OnWoke(Instant now) => _waiting.ForEach(pending => pending.Restart(now));

    /// <summary>Sends a message to a supernode.</summary>
    /// <returns>The number of supernodes that the message was sent to: 1, or 0 if the leaf has none.</returns>
    public int Publish(HeldMessage held, Turn turn)
    {
        if (_waiting.Count == MaxWaiting)
            GiveUp(_waiting.Find(waiting => !waiting.IsUnconfirmed) ?? _waiting[0], turn);

        var pending = new PendingMessage(held);
        _waiting.Add(pending);
        held.Custody = Custody.Uplink;
        Count += held.Count;
        if (pending.IsUnconfirmed && !held.IsChunk)
            _congestion.Unconfirmed.Add(held.Count, held.Length);

        Send(pending, turn);
        if (held.Reach is null && turn.Neighbours.Role is { } role && ExtraCopies?.IncludeLeaves(turn.Neighbours) == true)
            ExtraCopies.SendTo(role.Supernodes.Skip(1), held, turn);

        NextDeadline = Instant.Min(NextDeadline, pending.DueAt);
        return pending.To is null ? 0 : 1;
    }

    /// <summary>
    /// Answers a server's request for a message that has waited here through an outage, so that the server forwards it. A repaired copy
    /// would count the outage towards its age. It could expire before it has spread, and the server would then take the hand-in for a
    /// duplicate, and acknowledge it without forwarding it.
    /// </summary>
    /// <returns>Whether the message was sent.</returns>
    public bool TryHandInTo(Contact server, HeldMessage held, Turn turn)
    {
        if (server.Mode == ContactMode.Leaf || Find(held.Id) is not { } pending || pending.Uncounted == TimeSpan.Zero)
            return false;

        SendTo(server, pending, turn);
        NextDeadline = Instant.Min(NextDeadline, pending.DueAt);
        return true;
    }

    /// <summary>Processes an acknowledgement from a supernode.</summary>
    /// <returns>Whether it belongs to a waiting message.</returns>
    public bool TryMatchAck(Contact from, AckFrame ack, Turn turn)
    {
        if (Find(ack.Id) is not { } pending)
            return false;

        if (!pending.Held.IsChunk)
            _window.OnAcknowledged(pending.Held.ReceivedAt, turn.Now, InFlight);

        // Measure the round trip only if this supernode got one copy. Otherwise it is unclear which copy it acknowledges.
        if (!pending.AwaitsVerdict && pending.SentAt(from) is { } sentAt)
        {
            _congestion.OnAcknowledged(pending.Payload, turn.Now - sentAt - _timeouts.ShortestOf(from, hadLink: true), turn.Now);
            _timeouts.RecordRoundTrip(from, turn.Now - sentAt, turn.Neighbours.Table, turn.Now);
        }

        RecordProgress(from, pending.Payload, turn.Now);
        Settle(pending, isConfirmed: true);
        Remove(pending, turn.Now);
        return true;
    }

    /// <summary>Takes a supernode's count of reached peers in place of an acknowledgement that was lost.</summary>
    /// <returns>Whether it belongs to a waiting message.</returns>
    public bool TryMatchDone(DoneFrame done, Turn turn)
    {
        if (Find(done.Id) is not { } pending)
            return false;

        Settle(pending, isConfirmed: true);
        Remove(pending, turn.Now);
        return true;
    }

    /// <summary>Gives a supernode time for its validator.</summary>
    /// <returns>Whether the supernode has yet to acknowledge this message.</returns>
    public bool TryAwaitVerdict(Contact from, MessageId id, TimeSpan patience)
    {
        if (Find(id) is not { } pending || pending.To?.Id != from.Id)
            return false;

        pending.DueAt = Instant.Max(pending.DueAt, pending.LastSentAt + patience);
        pending.AwaitsVerdict = true;
        return true;
    }

    /// <summary>Turns to the next supernode, because one does not forward a message. If none is left, only repair can spread it.</summary>
    /// <returns>Whether the frame belongs to a waiting message.</returns>
    public bool TryMatchDecline(Contact from, DeclineFrame decline, Turn turn)
    {
        if (Find(decline.Id) is not { } pending || !pending.WasSentTo(from))
            return false;

        _counters.Declined++;
        pending.RecordDecline(from);
        var isDeclinedByAll = SupernodesOf(turn.Neighbours) is { Count: > 0 } supernodes && supernodes.All(pending.IsDeclinedBy);
        if ((decline.IsJunk && pending.Rejections.IsConfirmedBy(from)) || isDeclinedByAll)
        {
            GiveUp(pending, turn);
        }
        else if (pending.To?.Id == from.Id)
        {
            Send(pending, turn);
            NextDeadline = Instant.Min(NextDeadline, pending.DueAt);
        }

        return true;
    }

    /// <summary>Retries immediately, because a supernode cannot be reached.</summary>
    public void OnSendFailed(Contact contact, MessageId id, Instant now)
    {
        foreach (var pending in _waiting)
        {
            if (pending.Held.Id == id && pending.To?.Id == contact.Id)
            {
                LeaveBacklog(pending);
                NextDeadline = pending.DueAt = now;
            }
        }
    }

    /// <summary>Resends the unacknowledged messages of a departed supernode to another supernode.</summary>
    public void OnSupernodeLeft(Contact supernode, Turn turn)
    {
        foreach (var pending in _waiting)
        {
            if (pending.To?.Id != supernode.Id || pending.Tries >= MaxTries)
                continue;

            Send(pending, turn);
            NextDeadline = Instant.Min(NextDeadline, pending.DueAt);
        }
    }

    /// <summary>Removes and returns all waiting messages. The peer is no longer a leaf and publishes them itself.</summary>
    /// <returns>Each message, with the time for which it had no supernode to go to.</returns>
    public IReadOnlyList<(HeldMessage Held, TimeSpan Outage)> TakeAll()
    {
        // Reset the deadline even if no message is pending. The deadline of an acknowledged message would otherwise stay due forever.
        NextDeadline = Instant.Never;
        if (_waiting.Count == 0)
            return [];

        (HeldMessage, TimeSpan)[] taken = [.. _waiting.Select(pending => (pending.Held, pending.Uncounted))];
        _waiting.ForEach(LeaveBacklog);
        _waiting.ForEach(pending => pending.Held.Custody = Custody.None);
        foreach (var pending in _waiting.Where(pending => pending is { IsUnconfirmed: true, Held.IsChunk: false }))
            _congestion.Unconfirmed.Remove(pending.Held.Count, pending.Held.Length);

        _waiting.Clear();
        Count = 0;
        return taken;
    }

    /// <summary>Resends the messages that have timed out.</summary>
    public void Advance(Turn turn)
    {
        if (NextDeadline > turn.Now)
            return;

        foreach (var pending in _waiting.Where(pending => ShouldGiveUp(pending, turn)).ToList())
            GiveUp(pending, turn);

        NextDeadline = Instant.Never;
        foreach (var pending in _waiting)
        {
            if (pending.DueAt <= turn.Now && Postpone(pending, turn) is { } later)
            {
                pending.DueAt = later;
            }
            else if (pending.DueAt <= turn.Now)
            {
                if (pending.To is { } silent)
                {
                    _timeouts.RecordTimeout(silent, turn.Now);
                    turn.Signal(new ContactSuspected(silent));
                }

                Send(pending, turn);
            }

            NextDeadline = Instant.Min(NextDeadline, pending.DueAt);
        }
    }

    private static IReadOnlyList<Contact> SupernodesOf(PeerNeighbours neighbours) =>
        neighbours.IsLeaf ? neighbours.Role!.Supernodes : neighbours.Table.Closest(neighbours.Table.Self, MaxStandIns);

    private PendingMessage? Find(MessageId id) => _waiting.Find(pending => pending.Held.Id == id);

    private void Remove(PendingMessage pending, Instant now)
    {
        LeaveBacklog(pending);
        pending.Held.Custody = Custody.None;
        if (_waiting.Remove(pending))
            Count -= pending.Held.Count;

        _chunks.OnHandedOver(pending.Held, isGivenUp: pending.IsUnconfirmed, now);
        Settle(pending, isConfirmed: false);
    }

    private void Settle(PendingMessage pending, bool isConfirmed)
    {
        if (pending is { IsUnconfirmed: true, Held.IsChunk: false })
            _congestion.Unconfirmed.Settle(pending.Held.Count, pending.Held.Length, isConfirmed);

        pending.IsUnconfirmed = false;
    }

    private void LeaveBacklog(PendingMessage pending)
    {
        _congestion.Uplink.Remove(pending.Payload);
        pending.Payload = default;
    }

    /// <summary>A link keeps its order, so the payloads behind an acknowledged one are late, and not lost (RFC 6298, 5.3).</summary>
    private void RecordProgress(Contact supernode, QueuedPayload acknowledged, Instant now)
    {
        foreach (var pending in _waiting)
        {
            if (pending.To?.Id == supernode.Id && pending.Payload.Position > acknowledged.Position)
                pending.AdvancedAt = now;
        }
    }

    /// <summary>Returns when to look again for an overdue acknowledgement. A second copy of a long backlog would only double it.</summary>
    private Instant? Postpone(PendingMessage pending, Turn turn) => pending is { To: { } to, Payload.Length: > 0 }
        ? _congestion.Postpone(pending.Payload, pending.LastSentAt + _timeouts.Of(to, turn.Neighbours), turn.Now)
            ?? (pending.Payload.Ahead > LongBacklogBytes ? Congestion.NextLook(pending.AdvancedAt + MaxAckGap, turn.Now) : null)
        : null;

    private bool ShouldGiveUp(PendingMessage pending, Turn turn) => pending.IsExhausted(turn.Now) && Postpone(pending, turn) is null;

    private void GiveUp(PendingMessage pending, Turn turn)
    {
        _counters.HandInsGivenUp += pending.Held.Count;
        Remove(pending, turn.Now);
    }

    private void Send(PendingMessage pending, Turn turn)
    {
        if (pending.NextAmong(SupernodesOf(turn.Neighbours)) is { } supernode)
        {
            SendTo(supernode, pending, turn);
            return;
        }

        LeaveBacklog(pending);
        pending.To = null;
        pending.Restart(turn.Now);
        pending.DueAt = turn.Now + SupernodePollInterval;
    }

    private void SendTo(Contact to, PendingMessage pending, Turn turn)
    {
        LeaveBacklog(pending);
        pending.To = to;
        pending.RecordAttempt(to, turn.Now);
        pending.Payload = _congestion.OnSent(pending.Held, turn.Now);
        pending.DueAt = turn.Now + _timeouts.Of(to, turn.Neighbours);
        _counters.PayloadsSent += pending.Held.Count;
        var header = new HopHeader(
            pending.Held.Id,
            BroadcastPlan.Supernode,
            TimeToLive: TreeBroadcasts.MaxHops - 1,
            Hops: 1,
            Height: PeerId.Bits,
            WantsReach: pending.Held.Reach?.TryExpect(to, PeerId.Bits, turn.Now) == true,
            pending.Held.AgeForHeader(turn.Now - pending.Uncounted));
        turn.Send(to, new BroadcastFrame(header, pending.Held.Envelope));
    }

    private sealed class PendingMessage(HeldMessage held)
    {
        private readonly List<(PeerId Supernode, Instant At)> _attempts = new(1);
        private HashSet<PeerId>? _declinedBy;

        public HeldMessage Held { get; } = held;

        public Contact? To { get; set; }

        public QueuedPayload Payload { get; set; }

        public int Tries => _attempts.Count;

        public Instant DueAt { get; set; }

        /// <summary>Whether the message is the application's, and has been neither acknowledged nor given up.</summary>
        public bool IsUnconfirmed { get; set; } = !held.IsOwnHousekeeping;

        /// <summary>Whether a slow validator delays the acknowledgement, which then says nothing about the line.</summary>
        public bool AwaitsVerdict { get; set; }

        public Rejections Rejections => field ??= new Rejections();

        public Instant LastSentAt => _attempts[^1].At;

        /// <summary>When the latest copy was sent, or its supernode last acknowledged a payload that was ahead of it.</summary>
        public Instant AdvancedAt { get; set; }

        /// <summary>The time that does not count towards the message's age.</summary>
        public TimeSpan Uncounted { get; private set; }

        /// <summary>Whether the message outlasts an outage. Housekeeping is soon outdated.</summary>
        private bool IsKept => IsUnconfirmed;

        public void Restart(Instant now) => Uncounted = IsKept ? now - Held.ReceivedAt : TimeSpan.Zero;

        public bool IsDeclinedBy(Contact supernode) => _declinedBy?.Contains(supernode.Id) == true;

        public bool WasSentTo(Contact supernode) => _attempts.Exists(attempt => attempt.Supernode == supernode.Id);

        public void RecordDecline(Contact supernode) => (_declinedBy ??= []).Add(supernode.Id);

        /// <summary>Takes the supernodes in turn, and skips those that have declined while there are others.</summary>
        public Contact? NextAmong(IReadOnlyList<Contact> supernodes)
        {
            if (_declinedBy is not null && !supernodes.All(IsDeclinedBy))
                supernodes = [.. supernodes.Where(supernode => !IsDeclinedBy(supernode))];

            return supernodes.Count == 0 ? null : supernodes[Tries % supernodes.Count];
        }

        public void RecordAttempt(Contact supernode, Instant now)
        {
            _attempts.Add((supernode.Id, now));
            AdvancedAt = now;
        }

        /// <summary>The time at which the message was sent to a supernode, or null unless it was sent there exactly once.</summary>
        public Instant? SentAt(Contact supernode)
        {
            var first = _attempts.FindIndex(attempt => attempt.Supernode == supernode.Id);
            return first >= 0 && _attempts.FindLastIndex(attempt => attempt.Supernode == supernode.Id) == first
                ? _attempts[first].At
                : null;
        }

        public bool IsExhausted(Instant now) =>
            DueAt <= now && ((Tries == MaxTries && !IsKept) || now - Held.ReceivedAt - Uncounted >= GiveUpAfter);
    }
}
