using HyperToken.Links;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Transport;

/// <summary>
/// An open connection to one contact. It is thread-safe, bounded, and never blocks. When its queue is full, it drops and counts payload
/// (broadcast) frames; an overflow of control frames (all others) fails the link.
/// </summary>
internal interface ILink : IPeerConnection, ITableLink
{
    /// <summary>Whether nothing will be sent or received any more.</summary>
    bool IsEnded { get; }

    /// <summary>Whether this side closed the link because of an invalid frame. Pending frames from such a link are dropped.</summary>
    bool IsFaulty { get; }

    LinkTrust Trust => LinkTrust.None;

    /// <summary>The frames that the other side accepts beyond those of protocol version 1. Peers of this process accept all.</summary>
    LinkAbilities Abilities => LinkAbilities.All;

    /// <inheritdoc cref="HelloFrame.Announcements"/>
    IReadOnlyList<string> Announcements => [];

    /// <summary>Whether this side has dialled.</summary>
    bool IsOutbound { get; }

    DuplicateLink.Candidate ITableLink.Candidate => new(Remote, IsOutbound, IsBetweenMembers: Trust == LinkTrust.Cluster);

    /// <summary>Queues a frame, which the link's limits may drop. Returns false if the link is closed.</summary>
    bool TrySend(in EncodedFrame frame, Instant now);

    /// <summary>
    /// Like <see cref="TrySend"/>, for a frame that is not part of a burst. The caller's thread may write it, which is faster than waking
    /// the writer.
    /// </summary>
    bool TrySendInline(in EncodedFrame frame, Instant now) => TrySend(frame, now);

    /// <summary>
    /// Returns whether the publisher may continue. If not, registers <paramref name="onCapacity"/>, which the link calls when it has
    /// capacity again or closes.
    /// </summary>
    bool CheckCapacityOrRegister(Action onCapacity);

    /// <inheritdoc cref="SendQueuePolicy.HasRoomForMessage"/>
    bool HasRoomForMessage(int bytes) => true;

    /// <summary>Updates <see cref="ITableLink.LastUsed"/>.</summary>
    void MarkUsed(Instant now);

    /// <summary>Called when the peer has taken a frame from its mailbox, so that the link may deliver another.</summary>
    void OnConsumed(in EncodedFrame frame, Instant now);

    /// <summary>Updates <see cref="ITableLink.Remote"/>.</summary>
    void OnRemoteContactChanged(Contact contact);

    /// <summary>Returns the link's traffic and queue length.</summary>
    LinkReport Report();
}
