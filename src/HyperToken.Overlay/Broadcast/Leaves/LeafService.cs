using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Leaves;

/// <summary>
/// Serves the leaves of a supernode. Leaves for which it is the primary supernode get every payload, whatever the plan. Leaves
/// for which it is a standby supernode get only the message's id, and request the payload if their primary does not deliver it.
/// </summary>
internal sealed class LeafService
{
    private static readonly TimeSpan RepairAgeThreshold = TimeSpan.FromSeconds(1);

    private readonly MessageMemory _memory;
    private readonly Congestion _congestion;
    private readonly BroadcastSignatures _signatures;
    private readonly PeerCounters _counters;
    private readonly ResendBudget _budget;

    public LeafService(
        RepairSettings settings, MessageMemory memory, Congestion congestion, BroadcastSignatures signatures, PeerCounters counters)
    {
        _congestion = congestion;
        _signatures = signatures;
        _memory = memory;
        _counters = counters;
        _budget = new ResendBudget(settings);
    }

    /// <summary>Sends a new message, and returns the number of leaves that got it.</summary>
    public static int SendToPrimaryLeaves(
        HeldMessage held, Pacing? pacing, IReadOnlyList<Contact> leaves, in PeerId origin, in PeerId from, Turn turn) =>
        Send(PayloadOf(held, turn.Now) with { Pacing = pacing }, leaves, held, origin, from, turn);

    /// <summary>Announces a new message or sends <see cref="ExtraCopies"/> of it, and returns the number of copies.</summary>
    public static int SendToStandbyLeaves(
        HeldMessage held, IReadOnlyList<Contact> leaves, in PeerId origin, in PeerId from, bool asCopies, Turn turn)
    {
        if (asCopies)
            return Send(PayloadOf(held, turn.Now), leaves, held, origin, from, turn);

        // Do not announce chunks. They may take seconds to reach a slow leaf, which would then request chunks that are still in flight. A
        // leaf detects missing chunks by itself.
        if (!held.IsChunk)
            Send(new HaveFrame(held.Id, Served: 0), leaves, held, origin, from, turn);

        return 0;
    }

    /// <summary>Returns the header of a payload for a leaf.</summary>
    public static HopHeader HeaderOf(HeldMessage held) =>
        new(held.Id, BroadcastPlan.Supernode, TimeToLive: 0, byte.CreateSaturating(held.Hops + 1));

    /// <summary>Sends an announced message to a leaf that requests it, within the leaf's rate limit.</summary>
    public void OnWant(Contact leaf, MessageId id, Turn turn)
    {
        // Requests are not limited: a leaf whose primary supernode has crashed sends one for every message that is published.
        if (_memory.Find(id) is not { } held
            || !_budget.TryConsume(leaf.Id, held.Length, _congestion.RepairRateFor(held.AgeAt(turn.Now)), turn.Now)
            || !_signatures.TryPrepareForward(held))
        {
            _counters.ServesRefused++;
            return;
        }

        _counters.Served += held.Count;
        _counters.PayloadsSent += held.Count;
        turn.Send(leaf, PayloadOf(held, turn.Now));
    }

    private static int Send(Frame frame, IReadOnlyList<Contact> leaves, HeldMessage held, in PeerId origin, in PeerId from, Turn turn)
    {
        var sent = 0;
        foreach (var leaf in leaves)
        {
            if (leaf.Id == origin || leaf.Id == from || !held.MaySend(acceptsUnsigned: false))
                continue;

            turn.Send(leaf, frame);
            sent++;
        }

        return sent;
    }

    /// <summary>Builds the frame for a leaf. An old message must have arrived here by repair, so it gets a repair header.</summary>
    private static BroadcastFrame PayloadOf(HeldMessage held, Instant now) =>
        new(held.AgeAt(now) >= RepairAgeThreshold ? held.RepairHeader(now) : HeaderOf(held), held.Envelope);
}
