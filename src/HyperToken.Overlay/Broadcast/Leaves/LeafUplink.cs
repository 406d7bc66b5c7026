using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Leaves;

/// <summary>
/// Sends a leaf's own messages to a supernode: first to the primary, and to the others in turn until one acknowledges. Messages
/// wait while the leaf has no supernode.
/// </summary>
internal sealed class LeafUplink
{
    private const byte MaxHops = 64;

    /// <summary>The maximum number of waiting messages. Beyond it, the oldest is left to repair.</summary>
    private const int MaxWaiting = 1024;

    /// <summary>The number of attempts after which a message is left to repair.</summary>
    private const int MaxTries = 8;

    /// <summary>The interval at which a leaf without a supernode checks whether it has found one.</summary>
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Stop retrying after this time: repair has delivered the message by then, and a late copy could no longer be recognised
    /// as a duplicate.
    /// </summary>
    private static readonly TimeSpan GiveUpAfter = TimeSpan.FromSeconds(30);

    private readonly AnswerTimeouts _timeouts;
    private readonly PeerCounters _counters;
    private readonly List<Handed> _waiting = [];

    private readonly PublishWindow _window;
    private readonly OwnChunks _chunks;

    public LeafUplink(AnswerTimeouts timeouts, PeerCounters counters, PublishWindow window, OwnChunks chunks)
    {
        _window = window;
        _chunks = chunks;
        _timeouts = timeouts;
        _counters = counters;
    }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>The number of messages that no supernode has acknowledged.</summary>
    public int Count { get; private set; }

    /// <summary>
    /// The number of messages that a supernode is expected to acknowledge. A message stops counting after two time-outs: the leaf is then
    /// probably disconnected, so its next message need not wait. Chunks of large messages do not count either.
    /// </summary>
    public int UnderWay => _waiting.Count(handed => handed is { To: not null, IsHandedIn: false, Tries: <= 2, Held.IsChunk: false });

    /// <summary>Sends a message to a supernode.</summary>
    /// <param name="held">The message.</param>
    /// <param name="reachLimit">
    /// The time after which <see cref="ReachKnown"/> reports how many peers were reached, even if the count is incomplete. Null
    /// if the count is not wanted.
    /// </param>
    /// <param name="turn">The current turn.</param>
    /// <returns>The number of supernodes that the message was sent to: 1, or 0 if the leaf has none.</returns>
    public int Publish(HeldMessage held, TimeSpan? reachLimit, Turn turn)
    {
        if (_waiting.Count == MaxWaiting)
        {
            GiveUp(_waiting[0], turn);
        }

        var handed = new Handed(held, turn.Now + reachLimit);
        _waiting.Add(handed);
        Count += held.Count;
        Send(handed, turn);
        NextDeadline = Instant.Min(NextDeadline, handed.DueAt);
        return handed.To is null ? 0 : 1;
    }

    /// <summary>Processes an acknowledgement from a supernode. If the count of reached peers is wanted, it may follow later.</summary>
    /// <returns>Whether it belongs to a waiting message.</returns>
    public bool TryMatchAck(Contact from, AckFrame ack, Turn turn)
    {
        if (Find(ack.Id) is not { } handed)
            return false;

        if (!handed.IsHandedIn && !handed.Held.IsChunk)
            _window.Acknowledged(handed.Held.ReceivedAt, turn.Now, UnderWay);

        // Measure the round trip only if this supernode got one copy. Otherwise it is unclear which copy it acknowledges.
        if (handed.AskedAt(from) is { } askedAt)
            _timeouts.Measured(from, turn.Now - askedAt, turn.Neighbours.Table, turn.Now);

        if (handed.ReachDue is not { } due)
            Remove(handed, turn.Now);
        else if (ack.Reached is > 0 and var reached)
            Report(handed, reached, isComplete: true, turn);
        else
            handed.AwaitSum(due);

        return true;
    }

    /// <summary>Processes a supernode's report of how many peers were reached.</summary>
    /// <returns>Whether it belongs to a waiting message.</returns>
    public bool TryMatchDone(DoneFrame done, Turn turn)
    {
        if (Find(done.Id) is not { ReachDue: not null } handed)
            return false;

        Report(handed, done.Reached, isComplete: true, turn);
        return true;
    }

    /// <summary>Retries immediately, because a supernode cannot be reached.</summary>
    public void Failed(Contact contact, MessageId id, Instant now)
    {
        foreach (var handed in _waiting)
        {
            if (handed.Held.Id == id && handed.To?.Id == contact.Id && !handed.IsHandedIn)
                NextDeadline = handed.DueAt = now;
        }
    }

    /// <summary>Resends the unacknowledged messages of a departed supernode to another supernode.</summary>
    public void OnSupernodeLeft(Contact supernode, Turn turn)
    {
        foreach (var handed in _waiting)
        {
            if (handed.To?.Id != supernode.Id || handed.IsHandedIn || handed.Tries == MaxTries)
                continue;

            Send(handed, turn);
            NextDeadline = Instant.Min(NextDeadline, handed.DueAt);
        }
    }

    /// <summary>
    /// Removes and returns the messages that no supernode has acknowledged. The peer is no longer a leaf and publishes them
    /// itself.
    /// </summary>
    /// <returns>The messages, each with the time left for reporting how many peers it reached.</returns>
    public IReadOnlyList<(HeldMessage Held, TimeSpan? ReachLimit)> TakeAll(Instant now)
    {
        // Reset the deadline even if no message is pending. The deadline of an acknowledged message would otherwise stay due forever.
        NextDeadline = Instant.Never;
        if (_waiting.Count == 0)
            return [];

        (HeldMessage, TimeSpan?)[] taken = [.. _waiting.Select(handed => (handed.Held, handed.ReachDue - now))];
        _waiting.Clear();
        Count = 0;
        return taken;
    }

    /// <summary>Resends the messages that have timed out.</summary>
    public void Advance(Turn turn)
    {
        if (NextDeadline > turn.Now)
            return;

        foreach (var handed in _waiting.Where(handed => handed.ReachDue <= turn.Now || handed.IsOver(turn.Now)).ToList())
            EndWait(handed, turn);

        NextDeadline = Instant.Never;
        foreach (var handed in _waiting)
        {
            if (handed.DueAt <= turn.Now && WaitsForConnection(handed, turn.Neighbours) is var due && due > turn.Now)
            {
                handed.DueAt = due;
            }
            else if (handed.DueAt <= turn.Now)
            {
                if (handed.To is { } silent)
                {
                    _timeouts.TimedOut(silent, turn.Now);
                    turn.Signal(new ContactSuspected(silent));
                }

                Send(handed, turn);
            }

            NextDeadline = Instant.Min(NextDeadline, handed.DueAt);
        }
    }

    private Handed? Find(MessageId id) => _waiting.Find(handed => handed.Held.Id == id);

    private void Report(Handed handed, long reached, bool isComplete, Turn turn)
    {
        Remove(handed, turn.Now);
        turn.Signal(new ReachKnown(handed.Held.WholeId, reached, isComplete));
    }

    private void Remove(Handed handed, Instant now)
    {
        Count -= _waiting.Remove(handed) ? handed.Held.Count : 0;
        _chunks.OnHandedOver(handed.Held, now);
    }

    /// <summary>Returns the extended deadline of a chunk that may be queued behind other chunks on this peer's connection.</summary>
    private Instant WaitsForConnection(Handed handed, PeerNeighbours neighbours) =>
        handed is { To: { } to, Held.IsChunk: true } ? _timeouts.DueAtOfChunk(handed.LastAskedAt, to, neighbours) : Instant.Zero;

    private static Instant Earlier(Instant time, Instant? limit) => limit is { } known ? Instant.Min(time, known) : time;

    /// <summary>
    /// Ends the wait for the number of reached peers. If no supernode has acknowledged the message yet, delivery continues
    /// without counting.
    /// </summary>
    private void EndWait(Handed handed, Turn turn)
    {
        if (handed.IsHandedIn || handed.IsOver(turn.Now))
        {
            GiveUp(handed, turn);
            return;
        }

        turn.Signal(new ReachKnown(handed.Held.WholeId, Reached: 0, IsComplete: false));
        handed.ReachDue = null;
    }

    private void GiveUp(Handed handed, Turn turn)
    {
        _counters.HandInsGivenUp += handed.IsHandedIn ? 0 : handed.Held.Count;
        if (handed.ReachDue is not null)
            turn.Signal(new ReachKnown(handed.Held.WholeId, handed.IsHandedIn ? 1 : 0, IsComplete: false));

        Remove(handed, turn.Now);
    }

    private void Send(Handed handed, Turn turn)
    {
        var supernodes = turn.Neighbours.Role?.Supernodes ?? [];
        handed.To = supernodes.Count == 0 ? null : supernodes[handed.Tries % supernodes.Count];
        if (handed.To is not { } to)
        {
            handed.DueAt = Earlier(turn.Now + LookAgain, handed.ReachDue);
            return;
        }

        handed.Asks(to, turn.Now);
        handed.DueAt = Earlier(turn.Now + _timeouts.Of(to, turn.Neighbours), handed.ReachDue);
        _counters.PayloadsSent += handed.Held.Count;
        var header = new HopHeader(handed.Held.Id, BroadcastPlan.Supernode, MaxHops - 1, 1, PeerId.Bits, handed.ReachDue is not null, handed.Held.AgeForHeader(turn.Now));
        turn.Send(to, new BroadcastFrame(header, handed.Held.Envelope));
    }

    private sealed class Handed(HeldMessage held, Instant? reachDue)
    {
        private readonly List<(PeerId Supernode, Instant At)> _asked = new(1);

        public HeldMessage Held { get; } = held;

        public Instant? ReachDue { get; set; } = reachDue;

        public Contact? To { get; set; }

        public int Tries => _asked.Count;

        public Instant DueAt { get; set; }

        /// <summary>Whether a supernode has the message, and only the number of reached peers is missing.</summary>
        public bool IsHandedIn { get; private set; }

        public Instant LastAskedAt => _asked[^1].At;

        public void Asks(Contact supernode, Instant now) => _asked.Add((supernode.Id, now));

        /// <summary>The time at which the message was sent to a supernode, or null unless it was sent there exactly once.</summary>
        public Instant? AskedAt(Contact supernode)
        {
            var first = _asked.FindIndex(asked => asked.Supernode == supernode.Id);
            return first >= 0 && _asked.FindLastIndex(asked => asked.Supernode == supernode.Id) == first ? _asked[first].At : null;
        }

        public void AwaitSum(Instant due) => (IsHandedIn, DueAt) = (true, due);

        public bool IsOver(Instant now) =>
            !IsHandedIn && DueAt <= now && (Tries == MaxTries || now - Held.ReceivedAt >= GiveUpAfter);
    }
}
