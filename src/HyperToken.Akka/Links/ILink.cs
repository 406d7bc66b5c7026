using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Links;

/// <summary>
/// An open channel to one contact. Safe to use from any thread. It never blocks and never holds more than its limits: payload
/// that it cannot accept is dropped and counted, and when it cannot accept a control frame, it has failed.
/// </summary>
internal interface ILink : IAttachment
{
    /// <summary>Who is at the other end.</summary>
    Contact Remote { get; }

    /// <summary>Whether frames can still be sent.</summary>
    bool IsOpen { get; }

    /// <summary>Whether nothing will be sent or received any more.</summary>
    bool IsEnded { get; }

    /// <summary>Whether this side closed the link because the other sent nonsense; what is still queued from there is dropped.</summary>
    bool IsFaulty { get; }

    LinkTrust Trust => LinkTrust.None;

    /// <summary>The frames that the other side accepts beyond those of version 1. Peers of this process accept all.</summary>
    LinkAbilities Abilities => LinkAbilities.All;

    bool KnowsLog => Abilities.HasFlag(LinkAbilities.Log);

    bool KnowsSessions => Abilities.HasFlag(LinkAbilities.Sessions);

    /// <summary>Whether this side has dialled.</summary>
    bool IsDialled { get; }

    /// <summary>When the link last carried a frame, in either direction.</summary>
    Instant LastUsed { get; }

    /// <summary>Accepts a frame, to send or to drop it as its limits say; false when the link is closed.</summary>
    bool TrySend(in EncodedFrame frame, Instant now);

    /// <summary>
    /// The same for a frame that no other will follow at once. The caller's thread may write it, which is quicker than a wake-up.
    /// </summary>
    bool TrySendAlone(in EncodedFrame frame, Instant now) => TrySend(frame, now);

    /// <summary>Whether the publisher may go on; if not, the link calls <paramref name="onRoom"/> when it may, or when the link closes.</summary>
    bool HasRoom(Action onRoom);

    /// <summary>The link is in use.</summary>
    void Used(Instant now);

    /// <summary>The peer has taken a frame of this link out of its mailbox: another one may come.</summary>
    void Consumed(in EncodedFrame frame, Instant now);

    /// <summary>The other side has said how it is to be known from now on.</summary>
    void RemoteChanged(Contact contact);

    /// <summary>What the link has carried, and what waits for it.</summary>
    LinkReport Report();
}
