using HyperToken.Overlay.Broadcast.Packs;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast;

/// <summary>A broadcast frame that has passed the checks of its format, its length and its signature.</summary>
/// <param name="From">The neighbour that has sent it.</param>
/// <param name="Frame">The frame.</param>
/// <param name="Messages">Its content.</param>
/// <param name="Form">The form in which to keep it, or null for the usual one.</param>
/// <param name="At">The time at which it arrived.</param>
internal readonly record struct Arrival(Contact From, BroadcastFrame Frame, EnvelopeBody[] Messages, MessageForm? Form, Instant At)
{
    /// <summary>Whether it is a part of a pack, and the sender gets its one answer for another part, or for the whole.</summary>
    public bool NeedsNoAnswer { get; init; }

    public HopHeader Header => Frame.Header;

    public Envelope Envelope => Frame.Envelope;

    /// <summary>Returns the message's age. A repair header carries it in the <c>TimeToLive</c> field.</summary>
    public TimeSpan AgeAt(Instant now) =>
        now - At + TimeSpan.FromSeconds((long)(Header.Plan == BroadcastPlan.Repair ? Header.TimeToLive : Header.Age));

    /// <summary>Returns the turn in which to handle the frame.</summary>
    public Turn Within(Turn turn) => NeedsNoAnswer ? WithoutAnswers.Of(turn) : turn;

    /// <summary>Returns the frame as if repair had brought it, so that this peer owes its sender nothing.</summary>
    public Arrival AsRepaired() => Header.Plan == BroadcastPlan.Repair
        ? this
        : this with { Frame = new BroadcastFrame(new HopHeader(Header.Id, BroadcastPlan.Repair, Header.Age, Header.Hops), Envelope) };

    /// <summary>Returns the envelope in the form in which others take it from this peer, without keeping it.</summary>
    public HeldMessage ToHeld(Instant now) =>
        new(Envelope, now, AgeAt(now), Form ?? MessageMemory.FormOf(Messages[0])) { Hops = Header.Hops };

    /// <summary>Splits a pack into its messages. The last one has the id of the pack, and so is answered in its place.</summary>
    public Arrival[] Unpack()
    {
        var pack = this;
        return Array.ConvertAll(PackSplitter.Unpack(Frame), single => pack with
        {
            Frame = single,
            Messages = single.Envelope.OpenAll(),
            NeedsNoAnswer = pack.NeedsNoAnswer || single.Header.Id != pack.Header.Id,
        });
    }
}
