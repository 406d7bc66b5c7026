using Akka.Actor;
using HyperToken.FanOut;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;
using HyperToken.Transport;

namespace HyperToken.Actors;

/// <summary>
/// The protocols that are attached to a peer. It passes each call of <see cref="IPeerProtocol"/> to them in the order in which they were
/// attached. Any thread may attach, detach and find them.
/// </summary>
internal sealed class PeerProtocols
{
    private readonly Lock _lock = new();
    private volatile IPeerProtocol[] _all = [];

    public bool HoldsPublishing => Array.Exists(_all, static protocol => protocol.HoldsPublishing);

    public bool HasHandOver => Array.Exists(_all, static protocol => protocol.HasHandOver);

    public IEnumerable<IProtocolStop> Stops => _all.Select(protocol => protocol.Stop).OfType<IProtocolStop>();

    public void Attach(IPeerProtocol protocol)
    {
        lock (_lock)
            _all = [.. _all, protocol];
    }

    /// <summary>Returns the protocol of a type, and attaches a new one if the peer has none.</summary>
    public TProtocol FindOrAttach<TProtocol>(Func<TProtocol> create)
        where TProtocol : IPeerProtocol
    {
        lock (_lock)
        {
            if (!Find<TProtocol>().Any())
                Attach(create());

            return Find<TProtocol>().First();
        }
    }

    public void Detach(IPeerProtocol protocol)
    {
        lock (_lock)
            _all = [.. _all.Where(each => each != protocol)];
    }

    /// <summary>Lets a protocol find its own instances, so that it starts only once.</summary>
    public IEnumerable<TProtocol> Find<TProtocol>()
        where TProtocol : IPeerProtocol => _all.OfType<TProtocol>();

    public FrameError TryDecode(in EncodedFrame bytes, out Frame? frame)
    {
        frame = null;
        foreach (var protocol in _all)
        {
            if (protocol.TryDecode(bytes, out frame) is var error and not FrameError.UnknownKind)
                return error;
        }

        return FrameError.UnknownKind;
    }

    public void OnPeerStarted(PeerPort peer)
    {
        foreach (var protocol in _all)
            protocol.OnPeerStarted(peer);
    }

    public void OnFrame(ILink link, ProtocolFrame frame, int bytes)
    {
        foreach (var protocol in _all)
            protocol.OnFrame(link, frame, bytes);
    }

    public void OnLinkChanged(PeerId neighbour)
    {
        foreach (var protocol in _all)
            protocol.OnLinkChanged(neighbour);
    }

    public bool OnDelivered(in DeliveredMessage delivery)
    {
        foreach (var protocol in _all)
        {
            if (protocol.OnDelivered(delivery))
                return true;
        }

        return false;
    }

    public void OnEvent(IPeerEvent peerEvent)
    {
        foreach (var protocol in _all)
            protocol.OnEvent(peerEvent);
    }

    public void OnSignal(PeerSignal signal)
    {
        foreach (var protocol in _all)
            protocol.OnSignal(signal);
    }

    public void OnChannelStatusAsked(in DeliveredMessage delivery, bool isMember)
    {
        foreach (var protocol in _all)
            protocol.OnChannelStatusAsked(delivery, isMember);
    }

    public void OnSent(Contact to, BroadcastFrame frame)
    {
        foreach (var protocol in _all)
            protocol.OnSent(to, frame);
    }

    public bool MayAdmit(Publication publication)
    {
        foreach (var protocol in _all)
        {
            if (!protocol.MayAdmit(publication))
                return false;
        }

        return true;
    }

    public void OnAdmitted(Publication publication)
    {
        foreach (var protocol in _all)
            protocol.OnAdmitted(publication);
    }

    public bool TryDeferReply(Publication publication, EnvelopeBody message)
    {
        foreach (var protocol in _all)
        {
            if (protocol.TryDeferReply(publication, message))
                return true;
        }

        return false;
    }

    public void OnOwnBroadcast(Publication publication)
    {
        foreach (var protocol in _all)
            protocol.OnOwnBroadcast(publication);
    }

    public bool TryHandle(object message, IActorRef sender, Instant now)
    {
        foreach (var protocol in _all)
        {
            if (protocol.TryHandle(message, sender, now))
                return true;
        }

        return false;
    }

    public void Flush()
    {
        foreach (var protocol in _all)
            protocol.Flush();
    }

    public void EndTurn()
    {
        foreach (var protocol in _all)
            protocol.EndTurn();
    }

    public object[] Report() => [.. _all.Select(protocol => protocol.Report()).OfType<object>()];

    /// <summary>Calls back when the last protocol has handed over.</summary>
    public void HandOver(Action onHandedOver)
    {
        var keepers = Array.FindAll(_all, protocol => protocol.HasHandOver);
        var left = keepers.Length;
        foreach (var protocol in keepers)
        {
            protocol.HandOver(() =>
            {
                if (--left == 0)
                    onHandedOver();
            });
        }
    }

    public void OnPeerLeft() => Array.ForEach(_all, protocol => protocol.OnPeerLeft());

    public void OnPeerCrashed(Exception cause) => Array.ForEach(_all, protocol => protocol.OnPeerCrashed(cause));

    public void OnPeerStopped(string reason) => Array.ForEach(_all, protocol => protocol.OnPeerStopped(reason));
}
