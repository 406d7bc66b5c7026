using HyperToken.Overlay.Broadcast;
using HyperToken.Peers;

namespace HyperToken.Runtime;

/// <summary>The way from a peer to one of its subscribers. Only the peer's actor calls it.</summary>
internal interface IRecipient
{
    /// <summary>About how much memory the events take that wait for the subscriber; 0 if that is not known.</summary>
    long BacklogBytes { get; }

    /// <summary>Whether it drops messages, until a <see cref="Flush"/> finds that the subscriber has caught up.</summary>
    bool IsFull => false;

    void Deliver(EnvelopeBody body, int hops);

    void Tell(IPeerEvent peerEvent);

    /// <summary>Called at the end of each turn in which it may have got something, and of all turns while it is full.</summary>
    void Flush();

    /// <summary>Called when nothing more will be delivered.</summary>
    void End();
}
