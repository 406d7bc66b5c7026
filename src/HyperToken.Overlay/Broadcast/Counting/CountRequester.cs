using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Counting;

/// <summary>Asks a contact for its count until it answers or seems dead. On the wire, such a request is an offer of the message.</summary>
internal sealed class CountRequester(
    Congestion congestion, BroadcastSignatures signatures, ResponseTimeouts timeouts, PeerCounters counters)
{
    /// <summary>A contact seems dead once it has ignored this many offers, and sent nothing for <see cref="SilenceLimit"/>.</summary>
    private const int MinOffers = 4;

    private const int MaxPayloads = 2;

    private static readonly TimeSpan SilenceLimit = TimeSpan.FromSeconds(3);

    /// <summary>A contact that lacks the message usually gets it by its own branch of the tree within this time.</summary>
    public static readonly TimeSpan TreeWait = TimeSpan.FromSeconds(1);

    public void Ask(HeldMessage held, CountRequest request, Turn turn)
    {
        var pause = timeouts.WithoutBackOff(request.Contact, turn.Neighbours) + ((turn.Now - request.AskedAt) / 4);
        request.RepeatsAt = turn.Now + (pause < CountRequest.MaxPause ? pause : CountRequest.MaxPause);
        request.UnansweredOffers++;
        request.FrameCountAtOffer = timeouts.FrameCountFrom(request.Contact);
        counters.OffersSent++;
        turn.Send(request.Contact, new OfferFrame(held.Id, request.Height));
    }

    public void RepeatOrGiveUp(HeldMessage held, CountRequest request, Turn turn)
    {
        // On a full line, the answer waits behind other frames.
        if (request.UnansweredOffers > 0 && timeouts.FrameCountFrom(request.Contact) != request.FrameCountAtOffer)
            request.OnHeard(turn.Now);

        if (request.UnansweredOffers >= MinOffers && turn.Now - request.HeardAt >= SilenceLimit)
            held.Reach!.GiveUp(request);
        else
            Ask(held, request, turn);
    }

    /// <summary>Handles a contact that owes this peer no count: it has answered with Have, or with Want if it lacks the message.</summary>
    public void OnNothingOwed(HeldMessage held, CountRequest request, bool hasMessage, Turn turn)
    {
        request.HasChildren = false;
        if (request.State == CountState.Counting || turn.Neighbours.IsLeaf || (hasMessage && request.Height == 0))
        {
            held.Reach!.GiveUp(request);
        }
        else if (request.Height > 0)
        {
            // The payload has not reached this delegate, which may still be uncounted.
            request.Height = 0;
            Ask(held, request, turn);
        }
        else
        {
            OnWant(held, request, turn);
        }
    }

    private void OnWant(HeldMessage held, CountRequest request, Turn turn)
    {
        // A leaf gets a large message after this peer's verdict, and is asked until then.
        if (request.Contact.Mode == ContactMode.Leaf && held.Withholding != Withholding.None)
        {
            if (held.Withholding == Withholding.AsJunk)
                held.Reach!.Record(request, CountState.Answered, reached: 0);

            return;
        }

        if (turn.Now - request.LastPayloadAt < ((1 << request.Payloads) * TreeWait) + congestion.RepairPatience)
            return;

        if (request.Payloads < MaxPayloads && signatures.TryPrepareForward(held))
            SendPayload(held, request, turn);
        else
            held.Reach!.Record(request, CountState.Partial, reached: 0);
    }

    private void SendPayload(HeldMessage held, CountRequest request, Turn turn)
    {
        request.Payloads++;
        request.LastPayloadAt = turn.Now;
        counters.PayloadsSent += held.Count;
        var header = new HopHeader(
            held.Id, BroadcastPlan.Tree, TreeBroadcasts.MaxHops / 2, held.Hops, Height: 0, WantsReach: true, held.AgeForHeader(turn.Now));
        turn.Send(request.Contact, new BroadcastFrame(header.Next(), held.Envelope));
    }
}
