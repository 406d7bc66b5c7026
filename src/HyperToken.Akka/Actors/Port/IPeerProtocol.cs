using Akka.Actor;
using Akka.Event;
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
/// A protocol on top of a peer, such as its topics or a relay. This is all that the peer knows of it. The peer's actor makes the calls,
/// unless a member says otherwise, so they must be quick. A protocol outlives the crashes of that actor, and implements only what it needs.
/// </summary>
internal interface IPeerProtocol
{
    /// <summary>Whether the peer's own broadcasts have to wait. The protocol sends the actor a message when that ends.</summary>
    bool HoldsPublishing => false;

    /// <summary>Whether the protocol keeps broadcasts that it has to <see cref="HandOver"/> before the peer leaves.</summary>
    bool HasHandOver => false;

    /// <summary>Its steps in the peer's stop, or null. Any thread may read it.</summary>
    IProtocolStop? Stop => null;

    /// <summary>Connects the protocol to a new incarnation of the actor. One attached later gets this only after a crash.</summary>
    void OnPeerStarted(PeerPort peer)
    {
    }

    /// <summary>Decodes a frame that the overlay does not know. Returns <see cref="FrameError.UnknownKind"/> for those of others.</summary>
    FrameError TryDecode(in EncodedFrame bytes, out Frame? frame)
    {
        frame = null;
        return FrameError.UnknownKind;
    }

    /// <summary>Offers a frame that this protocol or another one has decoded.</summary>
    void OnFrame(ILink link, ProtocolFrame frame, int bytes)
    {
    }

    /// <summary>Reports at once that the link to a peer has opened, closed or been replaced.</summary>
    void OnLinkChanged(PeerId neighbour)
    {
    }

    /// <summary>Offers a message of any type. Returns true to keep it from later protocols and from the application.</summary>
    bool OnDelivered(in DeliveredMessage delivery) => false;

    /// <summary>Passes on every event, also the internal ones. Messages come through <see cref="OnDelivered"/>.</summary>
    void OnEvent(IPeerEvent peerEvent)
    {
    }

    /// <summary>Passes on the core's signals about requests and channels.</summary>
    void OnSignal(PeerSignal signal)
    {
    }

    /// <summary>Passes on a request for the status that has come through a channel, before the peer forwards it.</summary>
    /// <param name="delivery">The request. Its sequence number is the channel's, so <see cref="OnDelivered"/> must not get it.</param>
    /// <param name="isMember">False if this peer only carries the channel.</param>
    void OnChannelStatusAsked(in DeliveredMessage delivery, bool isMember)
    {
    }

    /// <summary>Reports a copy of any peer's broadcast on its way to a link, also in a channel.</summary>
    void OnSent(Contact to, BroadcastFrame frame)
    {
    }

    /// <summary>Whether a call may complete before the actor has seen it. Runs on the caller's thread, in the queue's lock.</summary>
    bool MayAdmit(Publication publication) => true;

    /// <summary>Reports such a call just before it completes, on the same thread and in the same lock.</summary>
    void OnAdmitted(Publication publication)
    {
    }

    /// <summary>Returns true if the protocol completes a publish call itself, later. The message has just got its number.</summary>
    bool TryDeferReply(Publication publication, EnvelopeBody message) => false;

    /// <summary>Reports each broadcast of this peer, in order with its deliveries.</summary>
    void OnOwnBroadcast(Publication publication)
    {
    }

    /// <summary>Offers an <see cref="IProtocolMessage"/>. Returns true if it was for this protocol.</summary>
    bool TryHandle(object message, IActorRef sender, Instant now) => false;

    /// <summary>Passes on what the protocol has collected, before publish calls complete and their callers make further requests.</summary>
    void Flush()
    {
    }

    /// <summary>Runs after each message of the actor.</summary>
    void EndTurn()
    {
    }

    /// <summary>Returns the protocol's section of the <see cref="PeerReport"/>, or null.</summary>
    object? Report() => null;

    /// <summary>Begins to copy what the protocol keeps to other peers. It calls back in the peer's actor.</summary>
    void HandOver(Action onHandedOver)
    {
    }

    /// <summary>The peer is about to say goodbye.</summary>
    void OnPeerLeft()
    {
    }

    /// <summary>The actor is about to restart.</summary>
    void OnPeerCrashed(Exception cause)
    {
    }

    /// <summary>The actor has stopped permanently, so deferred replies have to fail.</summary>
    void OnPeerStopped(string reason)
    {
    }
}

/// <summary>A message to the peer's actor that is for one of its protocols. It may come after the actor has stopped.</summary>
internal interface IProtocolMessage : IDeadLetterSuppression, INoSerializationVerificationNeeded;

/// <summary>A message that a peer delivers.</summary>
/// <param name="Message">The message, or a placeholder without content for a broadcast that the peer has declined.</param>
/// <param name="Hops">The number of hops that it has made.</param>
/// <param name="Source">The frame that the peer is handling, and its sender. Null if the message has waited, as for a validator.</param>
internal readonly record struct DeliveredMessage(EnvelopeBody Message, int Hops, (Contact From, Frame Frame)? Source = null);
