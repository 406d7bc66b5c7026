using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer.Channels;

/// <summary>A signal for the application, about a channel that it has joined.</summary>
internal abstract record ChannelSignal(ChannelId Channel) : PeerSignal;

/// <summary>The peer has met the participants that it could find, or has a carrier that has. It may also have run out of time.</summary>
internal sealed record ChannelJoined(ChannelId Channel) : ChannelSignal(Channel);

/// <summary>None of this leaf's supernodes carries the channel. The leaf keeps asking them until it leaves.</summary>
/// <param name="Channel">The channel.</param>
/// <param name="AreFull">Whether one of them is at its limit. Otherwise none of them knows channels.</param>
internal sealed record ChannelRefused(ChannelId Channel, bool AreFull) : ChannelSignal(Channel);

/// <summary>The peer has left the channel.</summary>
/// <param name="Channel">The channel.</param>
/// <param name="Unconfirmed">The number of its own messages that no other peer is known to have.</param>
internal sealed record ChannelLeft(ChannelId Channel, int Unconfirmed) : ChannelSignal(Channel);

/// <inheritdoc cref="IPeerOutput.Deliver"/>
internal sealed record ChannelDelivery(ChannelId Channel, EnvelopeBody Body, int Hops) : ChannelSignal(Channel);

/// <summary>An operator's request for the status has come through the channel, as for a trace. A mere carrier gets it too.</summary>
internal sealed record ChannelStatusAsked(ChannelId Channel, EnvelopeBody Body, int Hops, bool IsMember) : ChannelSignal(Channel);

/// <inheritdoc cref="MemberListFrame"/>
internal sealed record MembersListed(ChannelId Channel, IReadOnlyList<PeerId> Members, bool IsPartial) : ChannelSignal(Channel)
{
    /// <summary>The pause before an inconclusive search is repeated.</summary>
    public static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(500);

    /// <summary>An empty list counts only if every participant has answered. Otherwise a silent one may have a member.</summary>
    public bool IsInconclusive => Members.Count == 0 && IsPartial;

    /// <summary>Whether this peer is a leaf whose carrier has joined too, if only for a relay's pages.</summary>
    public bool IsCarrierMember { get; init; }
}

/// <summary>A signal of the channel's broadcasts, which means the same as it does for those of the whole network.</summary>
internal sealed record ScopedSignal(ChannelId Channel, PeerSignal Signal) : ChannelSignal(Channel);

/// <summary>A signal for the <see cref="ChannelExchange"/>.</summary>
internal abstract record ChannelInput : PeerSignal;

/// <summary>The host's answer to a <see cref="ScopedSignal"/> with a <see cref="ValidationWanted"/>.</summary>
internal sealed record ChannelValidated(ChannelId Channel, Validated Answer) : ChannelInput;

/// <summary>Keepers have named participants.</summary>
/// <param name="Channel">The channel.</param>
/// <param name="Participants">They have yet to confirm that they take part.</param>
/// <param name="FurtherReplies">The number of keepers that will reply too. Null if this is no reply to a visit.</param>
internal sealed record ParticipantsNamed(ChannelId Channel, IReadOnlyList<Contact> Participants, int? FurtherReplies) : ChannelInput;

/// <summary>No link takes this frame. Unlike <see cref="SendFailed"/>, it says nothing about the contact outside channels.</summary>
internal sealed record ChannelSendFailed(Contact Contact, ChannelFrame Frame) : ChannelInput;

/// <summary>A direct message has brought a frame of a channel; see <see cref="RoutedFrames"/>.</summary>
internal sealed record RoutedFrameArrived(EnvelopeBody Message) : ChannelInput;
