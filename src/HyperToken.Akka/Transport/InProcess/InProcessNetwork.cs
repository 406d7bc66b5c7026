using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using HyperToken.Configuration;
using HyperToken.Overlay;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Runtime;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Transport;

/// <summary>The peers of one actor system that can be reached without a network: by id, through plain references.</summary>
internal sealed class InProcessNetwork
{
    private readonly ConcurrentDictionary<PeerId, InProcessEndpoint?> _endpoints = new();

    /// <summary>Creates both sides of a connection over byte pipes.</summary>
    public Func<string, string, int, (PipeByteStream AtNear, PipeByteStream AtFar)> CreateStreamPair { get; set; } =
        PipeByteStream.CreatePair;

    /// <summary>The number of ids in use.</summary>
    public int Count => _endpoints.Count;

    /// <summary>Reserves an id for a peer that is about to start. Returns false if the id is in use.</summary>
    public bool TryReserve(in PeerId id) => _endpoints.TryAdd(id, null);

    /// <summary>Releases the id of a stopped peer, and closes the peer's links.</summary>
    public void Release(in PeerId id)
    {
        if (_endpoints.TryRemove(id, out var endpoint))
            endpoint?.Close();
    }

    /// <summary>Makes a peer reachable. A restarting peer keeps its existing endpoint.</summary>
    public InProcessEndpoint Listen(Contact contact, IActorRef peer, IPeerObserver? observer = null, NetworkNames? names = null)
    {
        if (!TryFind(contact.Id, out var endpoint) || endpoint.IsClosed)
            _endpoints[contact.Id] = endpoint = new InProcessEndpoint(contact, peer, observer) { Names = names ?? NetworkNames.None };

        endpoint.EndRestart();
        return endpoint;
    }

    public bool TryFind(in PeerId id, [NotNullWhen(true)] out InProcessEndpoint? endpoint) =>
        _endpoints.TryGetValue(id, out endpoint) && endpoint is not null;

    /// <summary>Opens a direct link and notifies the other side. Returns false if no peer has that id.</summary>
    /// <param name="from">The dialling peer.</param>
    /// <param name="to">The id of the peer to dial.</param>
    /// <param name="limits">The link's limits.</param>
    /// <param name="first">The first frame, if there is one.</param>
    /// <param name="now">The time.</param>
    /// <param name="link">The dialler's side of the link.</param>
    public bool TryDial(
        InProcessEndpoint from, in PeerId to, LinkSettings limits, EncodedFrame? first, Instant now, [NotNullWhen(true)] out ILink? link)
    {
        link = null;
        if (!TryFind(to, out var remote) || !InProcessLink.TryOpen(from, remote, limits, out var near))
            return false;

        // If both peers have dialled, the other side may already have closed this link. It still reads the frame.
        near.MarkUsed(now);
        if (first is { } frame)
            near.Deliver(frame);

        link = near;
        return true;
    }

    /// <summary>
    /// Connects two peers over byte pipes and notifies the other side. As on a network, that side learns the dialler's id only from its
    /// first frame. Returns false if no peer has the given id.
    /// </summary>
    public bool TryConnect(InProcessEndpoint from, in PeerId to, LinkSettings limits, [NotNullWhen(true)] out PipeByteStream? stream)
    {
        stream = null;
        if (!TryFind(to, out var remote))
            return false;

        var (near, far) = CreateStreamPair(from.Contact.Id.ShortId, remote.Contact.Id.ShortId, limits.PipeBytes);
        if (!from.TryAttach(near))
            return false;

        if (!remote.TryAttach(far))
        {
            from.Detach(near);
            return false;
        }

        remote.Peer.Tell(new TransportActor.InboundStream(far), ActorRefs.NoSender);
        stream = near;
        return true;
    }
}
