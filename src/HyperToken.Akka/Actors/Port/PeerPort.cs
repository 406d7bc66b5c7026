using Akka.Actor;
using HyperToken.Common;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Peer.Channels;
using HyperToken.Overlay.Wire;
using HyperToken.Runtime;
using HyperToken.Transport;

namespace HyperToken.Actors;

/// <summary>What an <see cref="IPeerProtocol"/> may do with one incarnation of its peer's actor, inside that actor.</summary>
internal sealed class PeerPort(PeerComponent peer, Publisher publisher, PublisherSetup setup, IPeerObserver? observer)
{
    private readonly LinkBook _links = setup.Links;
    private readonly IPeerOutput _output = setup.Output;
    private readonly PeerClock _clock = setup.Clock;

    /// <summary>Any thread may send it messages for <see cref="IPeerProtocol.TryHandle"/>.</summary>
    public IActorRef Actor => setup.Actor;

    /// <summary>The peers with an open link.</summary>
    public IEnumerable<PeerId> Linked => _links.Select(contact => contact.Id);

    /// <inheritdoc cref="BroadcastOutbox.LastRecipientCount"/>
    public int LastRecipientCount => peer.Outbox.LastRecipientCount;

    /// <inheritdoc cref="BroadcastOutbox.IsOfflineBacklogFull"/>
    public bool IsOfflineBacklogFull => peer.Outbox.IsOfflineBacklogFull;

    /// <inheritdoc cref="RequestExchange.IncomingCount"/>
    public int IncomingRequests => peer.Features.Requests.IncomingCount;

    public PublisherSetup Publishing => setup;

    public IPeerObserver? Observer => observer;

    public ChannelExchange Channels => peer.Features.Channels;

    /// <inheritdoc cref="PeerFeatures.ChannelsIfStarted"/>
    public ChannelExchange? ChannelsIfStarted => peer.Features.ChannelsIfStarted;

    public Turn BeginTurn() => peer.BeginTurn(_clock.Now, _output);

    /// <inheritdoc cref="IPeerOutput.Signal"/>
    public void Signal(PeerSignal signal) => _output.Signal(signal);

    /// <summary>Returns the link to a peer, or null. Any thread may send over it.</summary>
    public ILink? FindLink(in PeerId id) => _links.Find(id);

    /// <summary>Sends a frame if the link is open.</summary>
    public void Send(in PeerId to, ProtocolFrame frame) => _links.TrySend(to, frame, _clock.Now);

    /// <summary>Opens a link, unless there is one.</summary>
    public void Connect(Contact to) => _output.Signal(new LinkWanted(to));

    /// <inheritdoc cref="RequestExchange.Ask"/>
    public MessageId Ask(
        in PeerId target, string type, ReadOnlyMemory<byte> payload, TimeSpan timeout, ChannelId? channel, string? clientId)
    {
        // The other peer should get the caller's earlier broadcasts first.
        var now = _clock.Now;
        publisher.SendAtOnce(now);
        return peer.Features.Requests.Ask(target, type, payload, timeout, peer.BeginTurn(now, _output), channel, clientId);
    }

    /// <inheritdoc cref="RequestExchange.Cancel"/>
    public void CancelRequest(in MessageId id) => peer.Features.Requests.Cancel(id);

    /// <inheritdoc cref="RequestExchange.Respond"/>
    public void Respond(in MessageId request, RequestPart part, ReadOnlyMemory<byte> payload) =>
        peer.Features.Requests.Respond(request, part, payload, BeginTurn());

    /// <inheritdoc cref="HostCommand.RequireSignatures"/>
    public void RequireSignatures() => peer.Handle(new HostCommand.RequireSignatures(), _clock.Now, _output);

    /// <inheritdoc cref="Publisher.StopAdmittingAndTakeAll"/>
    public void TakeAdmitted() => publisher.StopAdmittingAndTakeAll();
}
