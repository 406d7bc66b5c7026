using Akka.Actor;
using HyperToken.Common;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Transport;

namespace HyperToken.Actors;

/// <summary>What an <see cref="IPeerProtocol"/> may do with one incarnation of its peer's actor, inside that actor.</summary>
internal sealed class PeerPort(
    IActorRef actor, PeerComponent peer, LinkBook links, Publisher publisher, IPeerOutput output, PeerClock clock)
{
    /// <summary>Any thread may send it messages for <see cref="IPeerProtocol.TryHandle"/>.</summary>
    public IActorRef Actor => actor;

    /// <summary>The peers with an open link.</summary>
    public IEnumerable<PeerId> Linked => links.Select(contact => contact.Id);

    /// <inheritdoc cref="BroadcastOutbox.LastRecipientCount"/>
    public int LastRecipientCount => peer.Outbox.LastRecipientCount;

    /// <inheritdoc cref="BroadcastOutbox.IsOfflineBacklogFull"/>
    public bool IsOfflineBacklogFull => peer.Outbox.IsOfflineBacklogFull;

    /// <summary>Returns the link to a peer, or null. Any thread may send over it.</summary>
    public ILink? FindLink(in PeerId id) => links.Find(id);

    /// <summary>Sends a frame if the link is open.</summary>
    public void Send(in PeerId to, ProtocolFrame frame) => links.TrySend(to, frame, clock.Now);

    /// <summary>Opens a link, unless there is one.</summary>
    public void Connect(Contact to) => output.Signal(new LinkWanted(to));

    /// <inheritdoc cref="HostCommand.RequireSignatures"/>
    public void RequireSignatures() => peer.Handle(new HostCommand.RequireSignatures(), clock.Now, output);

    /// <inheritdoc cref="Publisher.StopAdmittingAndTakeAll"/>
    public void TakeAdmitted() => publisher.StopAdmittingAndTakeAll();
}
