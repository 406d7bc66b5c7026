using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>
/// Divides the peers that a message has to reach into subtrees, and chooses a delegate for each. <see cref="SubtreeSender"/> then handles
/// retries. Every header here is that of the next hop. To "serve" a subtree is to get the message to all its peers. A "height" h stands for
/// the routing table's buckets below h. An "offer" sends only the message's id, so that the receiver can request the payload.
/// </summary>
internal sealed class Delegator(
    TreeSettings settings,
    int meshFanOut,
    Congestion congestion,
    BroadcastSignatures signatures,
    NeighbourScores scores,
    SubtreeSplit split,
    ResponseTimeouts timeouts,
    SubtreeSender sender,
    RandomSource random,
    PeerCounters counters)
{
    /// <summary>Serves the buckets below a height. A peer that serves the whole network first starts a tree in each other region.</summary>
    /// <returns>The number of subtrees.</returns>
    public int ServeNew(HeldMessage held, HopHeader header, int height, PeerId? origin, Turn turn)
    {
        // A payload sent to a dead peer wastes its bytes, while an offer costs a round trip. Only large payloads are worth that.
        var mode = held.Length >= settings.OfferFirstBytes ? ServeMode.Offer : ServeMode.Send;
        var entered = 0;

        // Counting the reached peers needs a single tree for all regions: an out-of-scope delegate (one from another region) is in two
        // trees and would distort the count.
        if (height == PeerId.Bits && header is { Scope: null, WantsReach: false } && turn.Neighbours.Region.IsSet)
            (entered, header) = EnterOtherRegions(held, header, mode, turn);

        return entered + Serve(held, header, 0, height, mode, turn, origin);
    }

    /// <summary>
    /// Serves the peers that were not served before. They get offers, because a payload might be a duplicate. The payload is sent only if
    /// this peer has served nothing of this region's tree yet, or if a delegate may have to serve other regions.
    /// </summary>
    public void ServeRemainder(HeldMessage held, in HopHeader header, int height, Turn turn)
    {
        var served = held.Scope is null || held.Scope == header.Scope ? held.ServedHeight : 0;

        // If this peer got the message from another region's tree, the peers of this tree still lack it, so they get the payload.
        // They also get it if an extra copy may have come first, because offers would slow the tree down.
        var isNewTree = served == 0 && (header.Scope is not null || ExtraCopies.MayRace(settings, header.Plan, held, turn));
        if (height > served)
            Serve(held, header, served, height, isNewTree ? ServeMode.Send : ServeMode.Offer, turn);
    }

    /// <summary>Offers a repaired message to the nearest neighbours; see <see cref="RepairOfferLimiter"/>.</summary>
    public void OfferToNearest(HeldMessage held, in HopHeader header, Turn turn) =>
        Serve(held, header, 0, turn.Neighbours.Table.NearHeight, ServeMode.RepairOffer, turn);

    /// <summary>Delegates the whole network to another peer for one message.</summary>
    public void DelegateWholeNetwork(Contact firstHop, HeldMessage held, in HopHeader header, Turn turn) =>
        sender.Begin(
            new SubtreeTask(TreeMessage.GetOrCreate(held, header), firstHop, prefixLength: 0, areAllPeersKnown: false), firstHop, turn);

    /// <summary>Gives a subtree that was acknowledged and not served to a contact in it that lacks the message.</summary>
    public void ServeAgain(SubtreeTask lost, Contact successor, Turn turn)
    {
        var message = TreeMessage.GetOrCreate(lost.Message.Held, lost.Message.Header);
        sender.Begin(
            new SubtreeTask(message, successor, lost.Subtree.PrefixLength, lost.AreAllPeersKnown) { Scope = lost.Scope }, successor, turn);
    }

    /// <summary>Serves a subtree that does not contain this peer, by offering the message to the contacts it knows there.</summary>
    /// <returns>The task, or null if this peer has no contact in the subtree.</returns>
    public SubtreeTask? ServeForeignSubtree(HeldMessage held, in HopHeader header, in Subtree subtree, Turn turn)
    {
        foreach (ref readonly var entry in turn.Neighbours.Table.BucketOf(subtree.Point))
        {
            if (!subtree.Contains(entry.Contact.Id) || !signatures.TryPrepareForward(held))
                continue;

            var message = TreeMessage.GetOrCreate(held, header);
            var task = new SubtreeTask(message, entry.Contact, subtree.PrefixLength, areAllPeersKnown: false) { Scope = header.Scope };
            sender.Begin(task, turn);
            return task;
        }

        return null;
    }

    /// <summary>Starts a tree in each other region that <see cref="RegionSplit"/> selects.</summary>
    /// <returns>The number of regions entered, and the header for all peers outside them.</returns>
    private (int Entered, HopHeader Header) EnterOtherRegions(HeldMessage held, in HopHeader header, ServeMode mode, Turn turn)
    {
        var regions = RegionSplit.Of(turn.Neighbours, timeouts);
        if (regions.Length == 0 || !signatures.TryPrepareForward(held))
            return (0, header);

        var message = TreeMessage.GetOrCreate(held, header);
        foreach (var (region, candidates) in regions)
        {
            var task = new SubtreeTask(message, candidates[0].Contact, prefixLength: 0, areAllPeersKnown: false)
            {
                Scope = RegionScope.Only(region),
            };
            Begin(task, candidates, mode, turn);
        }

        return (regions.Length, header with { Scope = RegionScope.AllBut(Array.ConvertAll(regions, entered => entered.Region)) });
    }

    /// <summary>Divides the buckets between two heights into subtrees and starts to serve each of them.</summary>
    /// <returns>The number of subtrees.</returns>
    private int Serve(HeldMessage held, in HopHeader header, int from, int below, ServeMode mode, Turn turn, PeerId? origin = null)
    {
        // An out-of-scope delegate serves another region's tree. That must not count as served in the tree of its own region.
        if (header.Scope.Includes(turn.Neighbours.Region))
        {
            held.ServedHeight = (ushort)Math.Max(held.ServedHeight, below);
            held.Scope = held.Scope ?? header.Scope;
        }

        var filter = new ReceiverFilter(header.Scope, held.IsChunk || header.Scope is null ? origin : null);
        split.Divide(turn.Neighbours.Table, timeouts, from, below, settings, FanOutOf(held, header, below, turn), filter);
        if (held.IsChunk || congestion.IsCongested)
            split.PutLargestFirst();
        if (!split.Parts.IsEmpty && !signatures.TryPrepareForward(held))
            split.Clear();

        // A delegate without a region passes a message on without its scope (the regions to reach). A subtree may then hold peers of other
        // regions than that of its delegate.
        var hasLostScope = header.Scope is null && mode == ServeMode.Offer && turn.Neighbours.Region.IsSet;
        var subtrees = 0;
        foreach (ref readonly var part in split.Parts)
        {
            var candidates = split.CandidatesOf(part);
            if (SubtreeSplit.IsDead(candidates))
            {
                // This counter counts subtrees: its "regions" are parts of the id space.
                counters.RegionsSkipped++;
                continue;
            }

            subtrees++;
            var task = new SubtreeTask(
                TreeMessage.GetOrCreate(held, header), candidates[0].Contact, part.PrefixLength, part.AreAllPeersKnown)
            {
                IsRepairOffer = mode == ServeMode.RepairOffer,
                Scope = header.Scope,
                NeedsOutOfScopeDelegate = part.NeedsOutOfScopeDelegate,
            };

            // An offer has no scope, so a peer answers it only for its own region. A delegate for other regions needs the payload.
            var servesOthers = part.NeedsOutOfScopeDelegate || (hasLostScope && part is not { AreAllPeersKnown: true, Count: 1 });
            Begin(task, candidates, servesOthers ? ServeMode.Send : mode, turn);
        }

        split.Clear();
        return subtrees;
    }

    private void Begin(SubtreeTask task, ReadOnlySpan<Candidate> candidates, ServeMode mode, Turn turn)
    {
        var waitsInQueues = congestion.IsCongested && !congestion.IsLight(task.Message.Held, turn.Now);
        if (DelegateSelector.Choose(candidates, settings, turn, random, scores, waitsInQueues) is not { } chosen)
            sender.Begin(task, turn);
        else if (mode == ServeMode.Send)
            sender.Begin(task, chosen, turn);
        else
            sender.BeginWithOffer(task, chosen, turn);
    }

    private int FanOutOf(HeldMessage held, in HopHeader header, int below, Turn turn)
    {
        var table = turn.Neighbours.Table;
        var fanOut = header.Plan == BroadcastPlan.Supernode ? meshFanOut : settings.FanOut;

        // An origin that knows all peers sends to each directly. A lower fan-out would cost them a second hop and a signature check.
        // The copies of a light message cost the line next to nothing, so it need not take further hops to spare it.
        if ((held.Hops > 0 || table.Count > table.K) && !congestion.IsLight(held, turn.Now))
        {
            fanOut = congestion.LimitFanOut(fanOut, held.Length);
            fanOut = FanOutBudget.Of(fanOut, sender.Load.Read(turn.Now), timeouts.MeanLoad, header.Hops, below);
        }

        return held.IsChunk ? FanOutBudget.OfChunk(fanOut, timeouts.Lateness) : fanOut;
    }
}
