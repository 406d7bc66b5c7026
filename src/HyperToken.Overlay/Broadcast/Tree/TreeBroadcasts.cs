using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>
/// The tree plan at one peer (docs/broadcast.md). A peer that receives a payload with height h serves its own buckets below h:
/// it divides them into subtrees and sends the message to one delegate in each. Every payload is acknowledged, and silent
/// delegates are replaced.
/// </summary>
internal sealed partial class TreeBroadcasts
{
    private const byte MaxHops = 64;

    private readonly MessageMemory _memory;
    private readonly PeerCounters _counters;
    private readonly Delegator _delegator;
    private readonly AnswerTimeouts _timeouts;
    private readonly SubtreeTimers _timers = new();
    private readonly SubtreeFailover _failover;
    private readonly ReachReports _reach = new();
    private readonly Aftercare _aftercare;
    private readonly SubtreeChecks _checks;

    public TreeBroadcasts(
        TreeSettings settings,
        int meshFanOut,
        MessageMemory memory,
        RandomSource random,
        PeerCounters counters,
        SubtreeSplit split,
        PublishWindow window,
        OwnChunks chunks)
    {
        Own = new OwnBroadcasts(window, chunks);
        _aftercare = new Aftercare(memory.Keeps);
        _memory = memory;
        _counters = counters;
        _timeouts = new AnswerTimeouts(settings);
        _failover = new SubtreeFailover(settings, _timeouts, _timers, random, counters);
        _delegator = new Delegator(settings, meshFanOut, memory, split, _timeouts, _failover, random, counters);
        _checks = new SubtreeChecks(settings, _timeouts, Scores, random, counters);
    }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => Instant.EarliestOf(_timers.NextDeadline, _reach.NextDeadline, _checks.NextDeadline);

    /// <summary>The estimates for this peer's contacts.</summary>
    public AnswerTimeouts Timeouts => _timeouts;

    /// <inheritdoc cref="MessageMemory.Scores"/>
    public NeighbourScores Scores => _memory.Scores;

    /// <summary>The number of unserved subtrees over all messages.</summary>
    public int OpenSubtrees => _failover.Open;

    /// <summary>The messages of this peer that others have yet to acknowledge.</summary>
    public OwnBroadcasts Own { get; }

    /// <summary>Whether acknowledgements may wait, here and at the neighbours.</summary>
    public bool DelaysAcks { get; set; }

    /// <summary>Publishes a message of this peer.</summary>
    /// <param name="held">The message.</param>
    /// <param name="plan">The tree plan or the supernode plan.</param>
    /// <param name="reachLimit">
    /// The time after which <see cref="ReachKnown"/> reports how many peers were reached, even if the count is incomplete. Null
    /// if the count is not wanted.
    /// </param>
    /// <param name="turn">The current turn.</param>
    /// <returns>The number of contacts that the message was sent to.</returns>
    public int Publish(HeldMessage held, BroadcastPlan plan, TimeSpan? reachLimit, Turn turn)
    {
        var header = new HopHeader(held.Id, plan, MaxHops - 1, 1, WantsReach: reachLimit is not null);
        var subtrees = _delegator.ServeNew(held, header, PeerId.Bits, origin: null, turn);
        if (held.Work is TreeMessage { Open: > 0 } message)
        {
            Own.Published(message);
            Own.Progressed(message, hasAnswered: false, turn.Now);
        }

        if (reachLimit is { } limit)
            _reach.Begin(TreeMessage.Of(held, header), turn.Now + limit, turn.Output);

        return subtrees;
    }

    /// <summary>Publishes a chunk of this peer: another peer spreads it to everybody.</summary>
    public void PublishThrough(Contact first, HeldMessage chunk, BroadcastPlan plan, Turn turn)
    {
        _delegator.HandOn(first, chunk, new HopHeader(chunk.Id, plan, MaxHops - 1, 1), turn);
        Own.Published((TreeMessage)chunk.Work!);
    }

    /// <summary>Acknowledges a chunk of a leaf, and lets another peer spread it to everybody.</summary>
    public void OnChunkOfLeaf(HeldMessage chunk, Contact leaf, in HopHeader header, Contact first, Turn turn)
    {
        Acknowledge(leaf, header.Id, header.Height, reached: 1, turn);
        _delegator.HandOn(first, chunk, header.Next(), turn);
    }

    /// <summary>Acknowledges and forwards a message that was received for the first time.</summary>
    public void OnNewPayload(HeldMessage held, in PeerId origin, Contact from, in HopHeader header, Turn turn)
    {
        // Acknowledge before forwarding, because the sender measures the round trip.
        if (!header.WantsReach)
            Acknowledge(from, header.Id, header.Height, reached: 1, turn, DelaysAcks && !held.IsChunk && from.Mode != ContactMode.Leaf);

        if (header.TimeToLive == 0)
            _counters.Expired += held.Count;
        else
            _delegator.ServeNew(held, header.Next(), header.Height, origin, turn);

        if (!header.WantsReach)
            return;

        // Keep the message even if nothing is left to serve, because the acknowledgement may get lost.
        var message = TreeMessage.Of(held, header.Next());
        message.Reach = new ReachTally(from, header.Height) { IsReported = message.Open == 0 };
        Acknowledge(from, header.Id, header.Height, message.Open == 0 ? 1u + held.Leaves : null, turn);
    }

    /// <summary>
    /// Handles a duplicate payload. If its height is larger than the part already served, the difference is served by offers.
    /// </summary>
    public void OnDuplicatePayload(HeldMessage held, Contact from, in HopHeader header, Turn turn)
    {
        Acknowledge(from, header.Id, header.Height, ReachTally.Find(held, from, header.Height) is { } message ? ReachTally.ReportedCount(message) : 0, turn);
        if (header.TimeToLive > 0)
            _delegator.ServeDifference(held, header.Next(), header.Height, turn);
    }

    /// <summary>Acknowledges a message that this peer does not keep, so that the sender does not send it again.</summary>
    public void AcknowledgeOnly(Contact from, in HopHeader header, Turn turn) =>
        Acknowledge(from, header.Id, header.Height, reached: 0, turn);

    /// <summary>Offers a repaired message to the nearest neighbours, because they were probably skipped like this peer.</summary>
    public void OnRepairedPayload(HeldMessage held, Turn turn)
    {
        if (!_aftercare.TryBegin(held.AgeAt(turn.Now), turn.Now))
            return;

        var header = new HopHeader(held.Id, BroadcastPlan.Tree, MaxHops / 2, 1);
        _delegator.OfferToNearest(held, header, turn);
    }

    /// <summary>Records that a contact is alive, because it has sent something.</summary>
    public void MarkAlive(Contact contact) => _timeouts.MarkAlive(contact);

    /// <summary>Does everything that is due.</summary>
    public void Advance(Turn turn)
    {
        while (_timers.TryTake(turn.Now, out var task))
        {
            _failover.TimedOut(task, turn);
            if (task.IsSilent)
                Own.Progressed(task.Message, hasAnswered: false, turn.Now);
            ReportIfClosed(task, turn);
        }

        _reach.Advance(turn);
        _checks.Advance(turn);
    }

    private TreeMessage? MessageOf(MessageId id) => _memory.Find(id)?.Work as TreeMessage;

    private void ReportIfClosed(SubtreeTask task, Turn turn)
    {
        if (!task.IsOpen)
            ReportProgress(task.Message, hasAnswered: false, turn);
    }

    private void CloseSubtree(SubtreeTask task, Turn turn)
    {
        _failover.Close(task);
        ReportProgress(task.Message, hasAnswered: true, turn);
    }

    /// <summary>
    /// Once all subtrees of a message are served, reports the number of reached peers if that is wanted, and frees the state.
    /// </summary>
    private void ReportProgress(TreeMessage message, bool hasAnswered, Turn turn)
    {
        Own.Progressed(message, hasAnswered, turn.Now);
        if (message.Open > 0)
            return;

        Own.OnAllServed(message, turn.Now);
        if (message.Reach is null)
            message.Held.Work = null;
        else
            _reach.OnAllServed(message, turn.Output);
    }

    private void Acknowledge(Contact to, MessageId id, ushort height, uint? reached, Turn turn, bool mayWait = false) =>
        turn.Send(to, new AckFrame(id, height, _failover.Load.Read(turn.Now), reached) { MayWait = mayWait });
}
