using HyperToken.Overlay.Broadcast.Counting;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>
/// The tree plan at one peer (docs/explanation/broadcast.md). A peer that receives a payload with height h "serves" the buckets of its
/// routing table below index h: it divides them into subtrees and sends the message to one delegate in each. This class acknowledges
/// payloads and answers the requests of their senders. <see cref="SubtreeTracker"/> handles the responses of the delegates.
/// </summary>
internal sealed class TreeBroadcasts
{
    public const byte MaxHops = 64;

    private readonly MessageMemory _memory;
    private readonly Congestion _congestion;
    private readonly PeerCounters _counters;
    private readonly Delegator _delegator;
    private readonly ForwardLoad _load;
    private readonly RepairOfferLimiter _repairOffers;
    private readonly bool _delaysAcks;

    public TreeBroadcasts(
        TreeSettings settings,
        int meshFanOut,
        MessageMemory memory,
        Congestion congestion,
        BroadcastSignatures signatures,
        NeighbourScores scores,
        RandomSource random,
        PeerCounters counters,
        SubtreeSplit split,
        OwnBroadcasts own,
        bool delaysAcks)
    {
        _congestion = congestion;
        Own = own;
        _repairOffers = new RepairOfferLimiter(window: memory.Keeps);
        _memory = memory;
        _counters = counters;
        _delaysAcks = delaysAcks;
        Timeouts = new ResponseTimeouts(settings) { Congestion = congestion };

        var timers = new SubtreeTimers();
        var sender = new SubtreeSender(settings, Timeouts, congestion, signatures, timers, random, counters);
        var checks = new SubtreeChecks(settings, Timeouts, memory, congestion, scores, random, counters);
        _load = sender.Load;
        _delegator = new Delegator(settings, meshFanOut, congestion, signatures, scores, split, Timeouts, sender, random, counters);
        Counts = new ReachCounts(
            memory, new RollCall(Timeouts, isInCluster: delaysAcks), new CountRequester(congestion, signatures, Timeouts, counters));
        Subtrees = new SubtreeTracker(memory, congestion, Timeouts, timers, sender, _delegator, checks, own, Counts, counters, delaysAcks);
    }

    /// <summary>The round-trip estimates for this peer's contacts.</summary>
    public ResponseTimeouts Timeouts { get; }

    /// <summary>The subtrees that this peer has delegated.</summary>
    public SubtreeTracker Subtrees { get; }

    /// <summary>The counts of reached peers that this peer takes part in.</summary>
    public ReachCounts Counts { get; }

    /// <summary>The messages of this peer that others have yet to acknowledge.</summary>
    public OwnBroadcasts Own { get; }

    /// <summary>Publishes a message of this peer, and returns the number of contacts that it was sent to.</summary>
    public int Publish(HeldMessage held, BroadcastPlan plan, Turn turn)
    {
        var header = new HopHeader(held.Id, plan, MaxHops - 1, Hops: 1, WantsReach: held.Reach is not null);
        var subtrees = _delegator.ServeNew(held, header, PeerId.Bits, origin: null, turn);
        if (held.ForwardingState is TreeMessage { OpenSubtreeCount: > 0 } message)
        {
            Own.OnPublished(message);
            Own.OnProgress(message, hasAnswered: false, turn.Now);
        }

        Counts.Continue(held, turn);
        return subtrees;
    }

    /// <summary>Publishes a message of this peer with one copy: another peer spreads it to everybody.</summary>
    public void PublishThrough(Contact firstHop, HeldMessage held, BroadcastPlan plan, Turn turn)
    {
        _delegator.DelegateWholeNetwork(firstHop, held, new HopHeader(held.Id, plan, MaxHops - 1, Hops: 1), turn);
        Own.OnPublished((TreeMessage)held.ForwardingState!);
    }

    /// <summary>Acknowledges a chunk of a leaf, and lets another peer spread it to everybody.</summary>
    public void OnChunkOfLeaf(HeldMessage chunk, Contact leaf, in HopHeader header, Contact firstHop, Turn turn)
    {
        Acknowledge(leaf, header.Id, header.Height, reached: 1, turn);
        _delegator.DelegateWholeNetwork(firstHop, chunk, header.Next(), turn);
    }

    /// <summary>Acknowledges and forwards a message that was received for the first time.</summary>
    public void OnNewPayload(HeldMessage held, in PeerId origin, Contact from, in HopHeader header, Turn turn)
    {
        // The sender measures the round trip, so the acknowledgement goes first, unless it has to carry a count.
        if (header.WantsReach)
            Counts.OnAsked(held, from, header.Height, turn);
        else
            Acknowledge(from, header.Id, header.Height, reached: 1, turn, _delaysAcks && !held.IsChunk && from.Mode != ContactMode.Leaf);

        if (header.TimeToLive == 0)
            _counters.Expired += held.Count;
        else
            _delegator.ServeNew(held, header.Next(), header.Height, origin, turn);

        if (header.WantsReach)
            AcknowledgeWithCount(held, from, header.Height, turn);
    }

    /// <summary>
    /// Handles a duplicate payload. If its height is larger than the part already served, this peer serves the remaining buckets;
    /// see <see cref="Delegator.ServeRemainder"/>.
    /// </summary>
    public void OnDuplicatePayload(HeldMessage held, Contact from, in HopHeader header, Turn turn)
    {
        if (header.WantsReach)
            Counts.OnAsked(held, from, header.Height, turn);
        else
            AcknowledgeOnly(from, header, turn);

        if (header.TimeToLive > 0)
            _delegator.ServeRemainder(held, header.Next(), header.Height, turn);

        if (header.WantsReach)
            AcknowledgeWithCount(held, from, header.Height, turn);
    }

    /// <summary>Acknowledges a message without counting this peer, so that the sender does not send it again.</summary>
    public void AcknowledgeOnly(Contact from, in HopHeader header, Turn turn) =>
        Acknowledge(from, header.Id, header.Height, reached: 0, turn);

    /// <summary>Offers a repaired message to the nearest neighbours, because they were probably skipped like this peer.</summary>
    public void OnRepairedPayload(HeldMessage held, Turn turn)
    {
        if (!_repairOffers.TryBegin(held.AgeAt(turn.Now), turn.Now))
            return;

        var header = new HopHeader(held.Id, BroadcastPlan.Tree, MaxHops / 2, Hops: 1);
        _delegator.OfferToNearest(held, header, turn);
    }

    /// <summary>Responds to an offer: requests the message, or reports that this peer has it.</summary>
    public void OnOffer(Contact from, OfferFrame offer, Turn turn)
    {
        // Without the second condition, a delegate that forwards only the last message of each pack would pass SubtreeChecks,
        // because that message has the same id as its pack.
        if (_memory.Find(offer.Id) is not { } held || _memory.LacksRestOfPack(held))
        {
            turn.Send(from, new WantFrame(offer.Id));
            return;
        }

        // An offer without a subtree is a roll call.
        if (offer.Height == 0)
            Counts.OnAsked(held, from, offer.Height, turn);

        if (held.Reach is not { } tally || !tally.IsOwedTo(from, offer.Height))
            turn.Send(from, new HaveFrame(offer.Id, held.ServedHeight));
        else if (tally.IsReported)
            ReachCounts.SendDone(held, turn);
        else
            AcknowledgeWithCount(held, from, offer.Height, turn);
    }

    /// <summary>
    /// Serves a subtree for another peer that found nobody there. The subtree may have the message already, so this sends offers,
    /// with the exceptions of <see cref="Delegator.ServeRemainder"/>.
    /// </summary>
    public void OnServe(Contact from, ServeFrame serve, Turn turn)
    {
        if (_memory.Find(serve.Id) is not { } held)
        {
            _counters.LateAnswers++;
            return;
        }

        var subtree = new Subtree(serve.Point, serve.Length);
        var header = (held.ForwardingState as TreeMessage)?.Header
            ?? new HopHeader(serve.Id, BroadcastPlan.Tree, MaxHops / 2, held.Hops).Next();
        header = header with { Scope = held.Scope };
        Acknowledge(from, serve.Id, subtree.Height, reached: 0, turn);
        if (subtree.Contains(turn.Neighbours.Table.Self))
            _delegator.ServeRemainder(held, header, subtree.Height, turn);
        else if (_delegator.ServeForeignSubtree(held, header, subtree, turn) is { } task)
            Subtrees.ReportIfClosed(task, turn);
    }

    private void AcknowledgeWithCount(HeldMessage held, Contact to, ushort height, Turn turn) =>
        Acknowledge(to, held.Id, height, Counts.AnswerFor(held, to, height, turn), turn);

    private void Acknowledge(Contact to, MessageId id, ushort height, uint? reached, Turn turn, bool mayWait = false) =>
        turn.Send(to, new AckFrame(id, height, _congestion.Weigh(_load.Read(turn.Now)), reached) { MayWait = mayWait });
}
