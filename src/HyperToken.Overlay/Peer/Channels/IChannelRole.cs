using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer.Channels;

/// <summary>
/// Connects a <see cref="ChannelScope"/> with the other peers of its channel: a server through a table of participants, a leaf through a
/// carrier. It keeps the neighbours of the channel's turns up to date.
/// </summary>
internal interface IChannelRole
{
    Instant NextDeadline { get; }

    /// <summary>Whether this peer has found the others, as far as that is possible now.</summary>
    bool IsSettled { get; }

    /// <summary>Whether a frame's sender belongs to the channel, as far as this peer is concerned.</summary>
    bool Accepts(Contact from, Frame frame);

    /// <summary>Handles an accepted frame, before the channel's broadcasts do.</summary>
    void OnFrame(Contact from, Frame frame, Turn turn);

    /// <summary>Handles a signal of the channel's broadcasts, or one of the peer that concerns all channels.</summary>
    void OnSignal(PeerSignal signal, Turn turn);

    void Advance(Turn turn);

    /// <summary>Looks for other members. A <see cref="MembersListed"/> signal follows.</summary>
    void ListMembers(Turn turn);

    /// <summary>Tells the others that this peer gives the role up.</summary>
    void End(Turn turn);
}
