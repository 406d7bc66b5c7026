using System.Collections.Immutable;
using HyperToken.Overlay.Relaying;

namespace HyperToken.Rooms.Relaying;

/// <summary>A relay's counters since its start.</summary>
internal sealed class RelayCounters
{
    /// <summary>Messages from clients that could be decoded.</summary>
    public long Received { get; internal set; }

    /// <summary>Messages from clients that could not be decoded, or were invalid requests. They were answered with an error.</summary>
    public long Unreadable { get; internal set; }

    /// <summary>
    /// Messages from clients that impersonated a relay, or failed a room member's identity check. They were answered with an error.
    /// </summary>
    public long Forged { get; internal set; }

    /// <summary>Messages for an unknown client, and WebRTC signals without a receiver.</summary>
    public long Unaddressable { get; internal set; }

    /// <summary>Broadcasts from clients.</summary>
    public long Broadcasts { get; internal set; }

    /// <summary>
    /// Copies of broadcasts that the relay did not have to send, because its clients had received them from the sender itself.
    /// </summary>
    public long Direct { get; internal set; }

    /// <summary>
    /// Messages from the overlay that were not delivered because they were invalid or their sender was not entitled to send
    /// them.
    /// </summary>
    public long Refused { get; internal set; }

    /// <summary>Messages for clients of other relays that timed out, found the queue full, or were too long.</summary>
    public long LettersLost { get; internal set; }

    /// <summary>Messages that reached only the clients of this relay, because they are longer than the overlay carries.</summary>
    public long TooLong { get; internal set; }

    /// <summary>
    /// Clients that were not announced to this relay's clients: those of other relays if the network has more than
    /// <see cref="RelaySettings.MaxPresence"/> clients, and its own beyond <c>max-local-presence</c>.
    /// </summary>
    public long PresenceWithheld { get; internal set; }

    /// <summary>Messages dropped because their sender's queue was full while the sender waited for a room.</summary>
    public long MeanwhileDropped { get; internal set; }

    /// <summary>Messages dropped because the buffer of a disconnected client was full.</summary>
    public long AwayDropped { get; internal set; }

    /// <summary>Gaps in the broadcasts of other relays that were skipped. Later messages were delivered without the missing ones.</summary>
    public long GapsGivenUp { get; internal set; }

    /// <summary>Requests of clients to make or find claims.</summary>
    public long ClaimRequests { get; internal set; }

    /// <summary>Claim requests that were rejected because of the limit for one client or for all clients.</summary>
    public long ClaimRequestsRefused { get; internal set; }

    /// <summary>Requests to enter, publish or write that the application does not allow.</summary>
    internal long Forbidden { get; set; }

    /// <summary>Messages in which clients of the original project present a credential. They were dropped.</summary>
    internal long Admissions { get; set; }

    /// <summary>Messages and claim requests that have not passed between <see cref="Visitors"/> and peers.</summary>
    internal long Withheld { get; set; }

    /// <summary>Rejections because of a limit: room and channel requests, profiles, state entries, and signals for forwarding.</summary>
    internal long OverLimit { get; set; }

    /// <summary>Duplicate room broadcasts, resent because their authors had changed relays. They were dropped.</summary>
    internal long PostsRepeated { get; set; }

    /// <summary>
    /// Copies of <see cref="RoomNews"/> that pages received from other pages, so that the relay did not have to send them.
    /// </summary>
    internal long Forwarded { get; set; }

    /// <summary>Copies of news that the relay sent as repairs, because no page had delivered them in time.</summary>
    internal long ForwardingRepaired { get; set; }

    /// <summary>Forwarders that were demoted because their links failed or they were slow.</summary>
    internal long ForwardersReplaced { get; set; }

    /// <summary>Failed links between pages. Immutable, because copies share it.</summary>
    internal ImmutableDictionary<PageLinkFailure, long> PageLinksFailed { get; private set; } = [];

    /// <summary>Returns a copy for reports.</summary>
    public RelayCounters Copy() => (RelayCounters)MemberwiseClone();

    internal void CountLinkFailure(PageLinkFailure cause) =>
        PageLinksFailed = PageLinksFailed.SetItem(cause, PageLinksFailed.GetValueOrDefault(cause) + 1);
}
