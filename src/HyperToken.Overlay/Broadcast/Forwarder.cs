using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Leaves;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast;

/// <summary>Passes a new message on: to this supernode's leaves, and to other peers by the plan that the message names.</summary>
internal sealed class Forwarder(
    BroadcastSettings settings,
    TreeBroadcasts tree,
    Congestion congestion,
    BroadcastSignatures signatures,
    RandomSource random,
    PeerCounters counters,
    PeerScratch scratch)
{
    private static readonly NaivePlan Naive = new();
    private EpidemicPlan? _epidemic;

    /// <summary>Null if the settings rule out <see cref="TreeSettings.ExtraCopies"/>.</summary>
    public ExtraCopies? ExtraCopies { get; init; }

    public static bool UsesTree(BroadcastPlan plan) => plan is BroadcastPlan.Tree or BroadcastPlan.Supernode;

    /// <summary>
    /// Whether this peer is a leaf with an empty routing table, and so cannot serve (forward to) any subtree. Peers that remember it as a
    /// supernode may still ask it to.
    /// </summary>
    public static bool CannotServeSubtrees(PeerNeighbours neighbours) => neighbours.IsLeaf && neighbours.Table.Count == 0;

    /// <summary>
    /// Returns whether this peer has to acknowledge a broadcast and forward it to a subtree. A payload sent to a leaf goes no further, and
    /// is acknowledged only in a count. If <see cref="CannotServeSubtrees"/> holds, this method also sends a refusal, so that the
    /// sender can choose another peer at once.
    /// </summary>
    public static bool TryAcceptSubtree(Contact from, in HopHeader header, Turn turn)
    {
        if (!UsesTree(header.Plan))
            return false;
        if (turn.Neighbours.IsLeaf && header.Height == 0)
            return header.WantsReach;
        if (!CannotServeSubtrees(turn.Neighbours))
            return true;

        turn.Send(from, new HaveFrame(header.Id, Served: 0));
        return false;
    }

    /// <summary>Returns the number of primary leaves that got the payload.</summary>
    public int SendToLeaves(HeldMessage held, in PeerId origin, in PeerId from, Turn turn) =>
        turn.Neighbours.Role is { } role ? SendToLeaves(held, origin, from, role.PrimaryLeaves, role.StandbyLeaves, turn) : 0;

    /// <summary>Passes on a message that this peer does not keep. Standby leaves are not told of it: they could not fetch it.</summary>
    public void SendToPrimaryLeaves(in Arrival arrival, Turn turn)
    {
        if (turn.Neighbours.Role is not { } role)
            return;

        // A leaf that has changed its primary since the message was published may have been too late for the new one's copy.
        var publishedAt = turn.Now - arrival.AgeAt(turn.Now) - HopHeader.AgeResolution;
        Contact[] recipients =
            [.. role.PrimaryLeaves, .. role.FormerPrimaryLeaves.Where(former => former.Until >= publishedAt).Select(former => former.Leaf)];
        SendToLeaves(arrival.ToHeld(turn.Now), arrival.Messages[0].Origin, arrival.From.Id, recipients, standbys: [], turn);
    }

    public void Forward(HeldMessage held, in HopHeader header, EnvelopeBody body, Contact from, Turn turn)
    {
        if (TryAcceptSubtree(from, header, turn))
            Serve(held, body, from, header, turn);
        else if (UsesTree(header.Plan))
            return;
        else if (ExtraCopies.IsExtraCopy(header) && ExtraCopies?.AreSentFor(header.Plan, turn.Neighbours) == true)
            ExtraCopies.SendToRandomContacts(held, body.Origin, from, turn);
        else if (header.TimeToLive == 0)
            counters.Expired += held.Count;
        else if (signatures.TryPrepareForward(held))
            Gossip(held, header.Next(), body.Origin, from, turn);
    }

    /// <summary>
    /// Serves this peer's part of the network. A leaf sends all chunks of a large message to the same supernode, which hands each
    /// to another peer. Otherwise the supernode would have to send the whole message many times.
    /// </summary>
    private void Serve(HeldMessage held, EnvelopeBody body, Contact from, in HopHeader header, Turn turn)
    {
        if (body.Chunk is { } chunk && from.Mode == ContactMode.Leaf && !header.WantsReach
            && new FirstHopSelector(turn.Neighbours, tree.Timeouts, chunk.Count, random).Next() is { } first)
            tree.OnChunkOfLeaf(held, from, header, first, turn);
        else
            tree.OnNewPayload(held, body.Origin, from, header, turn);

        if (from.Mode == ContactMode.Leaf)
            tree.Own.TakeOverFromLeaf(held);

        // A counted message travels only along its tree, whose acknowledgements carry the count.
        if (!header.WantsReach && ExtraCopies?.AreSentFor(header.Plan, turn.Neighbours) == true)
            ExtraCopies.SendToRandomContacts(held, body.Origin, from, turn);
    }

    /// <summary>Sends a message by one of the plans without acknowledgements, and returns the number of receivers.</summary>
    public int Gossip(HeldMessage held, in HopHeader header, in PeerId origin, Contact? from, Turn turn)
    {
        if (PlanOf(header.Plan) is not { } plan)
        {
            counters.UnknownPlan++;
            return 0;
        }

        var chosen = scratch.Recipients;
        plan.ChooseNextHops(turn.Neighbours, origin, from, random, chosen);
        // The header is the same for all receivers, so they share one frame.
        var frame = new BroadcastFrame(header, held.Envelope);
        foreach (var contact in chosen)
            turn.Send(contact, frame);

        var sentTo = chosen.Count;
        chosen.Clear();
        counters.PayloadsSent += sentTo * held.Count;
        return sentTo;
    }

    private int SendToLeaves(
        HeldMessage held, in PeerId origin, in PeerId from, IReadOnlyList<Contact> primaries, IReadOnlyList<Contact> standbys, Turn turn)
    {
        if ((primaries.Count == 0 && standbys.Count == 0) || !signatures.TryPrepareForward(held))
            return 0;

        var sentTo = LeafService.SendToPrimaryLeaves(held, congestion.PacingForLeaves(held, turn.Now), primaries, origin, from, turn);
        var asCopies = ExtraCopies?.IncludeLeaves(turn.Neighbours) == true && ExtraCopies.AreWanted(held, turn.Now);
        var extra = LeafService.SendToStandbyLeaves(held, standbys, origin, from, asCopies, turn);
        congestion.OnSentToLeaves((long)(sentTo + extra) * held.Length, turn.Now);
        counters.PayloadsSent += (sentTo + extra) * held.Count;
        return sentTo;
    }

    private IBroadcastPlan? PlanOf(BroadcastPlan plan) => plan switch
    {
        BroadcastPlan.Naive => Naive,
        BroadcastPlan.Epidemic => _epidemic ??= new EpidemicPlan(settings.FanOut),
        _ => null,
    };
}
