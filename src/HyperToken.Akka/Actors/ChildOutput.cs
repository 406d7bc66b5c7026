using Akka.Actor;
using HyperToken.Common;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Runtime;
using HyperToken.Transport;

namespace HyperToken.Actors;

/// <summary>
/// The output of a component that runs in a child of the peer's actor. Frames and signals go through the peer's actor, unless
/// <see cref="Links"/> or <see cref="TableActor"/> offers a direct route.
/// </summary>
/// <param name="parent">The peer's actor.</param>
/// <param name="self">The child.</param>
/// <param name="memory">The state that outlives the peer's actors.</param>
internal sealed class ChildOutput(IActorRef parent, IActorRef self, PeerMemory memory) : IPeerOutput
{
    /// <summary>
    /// The peer's open links, to bypass the peer's mailbox. Set it only if the child's frames may overtake the peer's other frames, as
    /// Kademlia's requests and responses may.
    /// </summary>
    public LinkBook? Links { get; init; }

    /// <summary>If set, signals that are only for the routing table bypass the peer's mailbox.</summary>
    public IActorRef? TableActor { get; init; }

    public required PeerClock Clock { get; init; }

    public void Send(Contact to, Frame frame)
    {
        if (Links?.TrySend(to.Id, frame, Clock.Now) != true)
            parent.Tell(new PeerActor.SendFrame(to, frame), self);
    }

    public void Signal(PeerSignal signal)
    {
        // Save the state here: the child may restart from it before the peer's actor has handled the signal.
        switch (signal)
        {
            case SnapshotPublished published:
                memory.Table = published.Neighbours;
                break;
            case RolePublished published:
                memory.Role = published.Snapshot;
                break;
            case SelfChanged changed:
                memory.Self = changed.Self;
                break;
        }

        var isForTable = TableActor is not null && PeerWiring.AddresseesOf(signal) == PeerPart.Table;
        (isForTable ? TableActor! : parent).Tell(new SignalMessage(signal), self);
    }

    public void Deliver(EnvelopeBody body, int hops) =>
        throw new InvalidOperationException("Only the peer itself delivers messages.");
}
