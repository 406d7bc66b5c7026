using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast;

/// <content>The inputs for hosts outside this assembly, which pass the parts of a turn one by one.</content>
public sealed partial class BroadcastRouter
{
    private IPeerFeature Feature => this;

    /// <summary>Publishes a message of this peer, and returns the number of contacts that it was sent to.</summary>
    public int Publish(EnvelopeBody body, BroadcastPlan plan, TimeSpan? reachLimit, PeerNeighbours neighbours, Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(body);
        return Publish(body, plan, reachLimit, new Turn(neighbours, now, output));
    }

    /// <summary>Processes a broadcast frame: detects duplicates, delivers new messages and forwards them.</summary>
    public ReceiveOutcome Receive(Contact from, BroadcastFrame frame, PeerNeighbours neighbours, Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(frame);
        return OnPayload(from, frame, LinkTrust.None, new Turn(neighbours, now, output));
    }

    /// <summary>Processes a control frame of the tree plan.</summary>
    public void Receive(Contact from, Frame frame, PeerNeighbours neighbours, Instant now, IPeerOutput output) =>
        Feature.OnFrame(from, frame, new Turn(neighbours, now, output));

    /// <summary>Handles a broadcast frame that could not be sent because the contact is unreachable.</summary>
    public void Failed(Contact contact, Frame frame, PeerNeighbours neighbours, Instant now, IPeerOutput output) =>
        Feature.OnSendFailed(contact, frame, new Turn(neighbours, now, output));

    /// <summary>Does everything that is due.</summary>
    public void Advance(PeerNeighbours neighbours, Instant now, IPeerOutput output) =>
        Feature.Advance(new Turn(neighbours, now, output));

    /// <summary>Records how long a supernode of this leaf took to answer.</summary>
    public void Measured(Contact supernode, TimeSpan roundTrip, PeerNeighbours neighbours)
    {
        ArgumentNullException.ThrowIfNull(neighbours);
        _tree.Timeouts.Measured(supernode, roundTrip, neighbours.Table, Instant.Zero);
    }

    /// <summary>Has no effect any more.</summary>
    public void Probed()
    {
    }
}
