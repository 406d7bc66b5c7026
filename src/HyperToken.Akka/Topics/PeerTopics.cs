using Akka.Actor;
using HyperToken.Configuration;
using HyperToken.Links;
using HyperToken.Links.Sockets;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Wire;
using HyperToken.Overlay.Wire.Messages;
using HyperToken.Peers;

namespace HyperToken.Topics;

/// <summary>
/// The topics as their peer sees them. They start when the application asks for them, or when another node greets this one: a peer
/// without topics still has to say whether it has a log file or older neighbours. Any thread may call it.
/// </summary>
internal sealed class PeerTopics
{
    private readonly Lock _lock = new();
    private Task<TopicHost>? _starting;

    /// <summary>Null for a moment at the peer's start. Nodes repeat their greetings.</summary>
    public HyperTokenPeer? Peer { get; set; }

    /// <summary>The links of the peer's present life.</summary>
    public LinkBook Links { get; set; } = new();

    /// <summary>Null until the topics have started.</summary>
    public TopicHost? Host => _starting is { IsCompletedSuccessfully: true } started ? started.Result : null;

    /// <summary>Whether strangers cannot be linked to a peer: it has no key for links over a network, or a secret or a cluster around it.</summary>
    public static bool IsPrivate(Contact self, HyperTokenSettings settings) =>
        !self.IsSigned || settings.NetworkSecret is not null || settings.AllowedPeers.Count > 0 || (self.IsDialable && !UrlDialler.Reaches(self.Address));

    /// <exception cref="InvalidOperationException">Strangers could join the peer's network, and have it create objects.</exception>
    public Task<TopicHost> StartAsync()
    {
        if (!IsPrivate(Peer!.Contact, Peer.Settings))
            throw new InvalidOperationException("Topics create objects from what other peers send. Set hypertoken.network-secret or hypertoken.allowed-peers, so that strangers cannot send any.");

        lock (_lock)
            return _starting = _starting is null or { IsFaulted: true } ? TopicHost.StartAsync(Peer) : _starting;
    }

    /// <summary>Packets are not signed. They use a link only if nobody can alter it, or if signatures are off.</summary>
    public bool MayCarryPackets(ILink link) =>
        link.Trust != LinkTrust.None || link is InProcessLink or StreamLink { IsWithinSystem: true } || Peer?.Settings.Peer.Signatures == SignaturePolicy.Off;

    public void OnFrame(ILink link, SessionFrame frame)
    {
        if (MayCarryPackets(link))
            OnPacket(link.Remote.Id, frame.Packet);
    }

    /// <summary>Handles a packet that has come through other peers.</summary>
    public void OnMessage(EnvelopeBody message)
    {
        if (ProtobufReader.TryParse(SessionPacket.Parser, message.Payload.Span) is { } packet)
            OnPacket(message.Origin, packet);
    }

    /// <summary>Lets the members of groups finish what they have, and hands the groups over to other nodes.</summary>
    public Task LeaveGroupsAsync() => AskUnlessStoppedAsync(new TopicActor.LeaveGroups(), NamedSubscription.StopLimit);

    /// <summary>Waits until other nodes have what was sent to them, and says goodbye. Returns what is left of the time.</summary>
    public async Task<TimeSpan> LeaveAsync(TimeSpan wait)
    {
        if (Host is not { } host)
            return wait;

        var until = host.Clock.Now + wait;
        host.Queue.IsLeaving = true;
        await AskUnlessStoppedAsync(new TopicActor.Leave(until), wait).ConfigureAwait(false);
        return until - Instant.Min(until, host.Clock.Now);
    }

    /// <summary>Sends a request and awaits its answer, unless the topics have stopped.</summary>
    public async Task AskUnlessStoppedAsync(object request, TimeSpan extraWait)
    {
        try
        {
            if (Host is { } host)
                await Peer!.AskAsync<PeerRequests.Done>(host.Actor, request, extraWait).ConfigureAwait(false);
        }
        catch (PeerUnavailableException)
        {
            // The topics have stopped with their peer.
        }
    }

    private void OnPacket(PeerId from, SessionPacket packet)
    {
        if (Host is { } host)
            host.Actor.Tell(new TopicActor.PacketArrived(from, packet), ActorRefs.NoSender);
        else if (_starting is null && Peer is { } peer && IsPrivate(peer.Contact, peer.Settings))
            _ = StartAsync().ContinueWith(_ => OnPacket(from, packet), CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
    }
}
