using HyperToken.Operations;
using HyperToken.Relay.Validation;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Clients;

/// <summary>Describes one metric of a relay.</summary>
internal sealed record RelayInstrument(
    InstrumentKind Kind, string Name, string Unit, string Description, Func<ClientRelay, IEnumerable<Reading>> Read)
    : Instrument<ClientRelay>(Kind, Name, Unit, Description, Read)
{
    private const string Client = "{client}";
    private const string Message = "{message}";

    /// <summary>All instruments of a relay.</summary>
    public static readonly IReadOnlyList<RelayInstrument> All =
    [
        new(InstrumentKind.UpDownCounter, "hypertoken.relay.clients", Client, "Clients connected to this relay.", relay => [relay.Clients]),
        new(
            InstrumentKind.UpDownCounter,
            "hypertoken.relay.remote_clients",
            Client,
            "Clients connected to the other relays of the network.",
            relay => [relay.Report.RemoteClients]),
        new(InstrumentKind.UpDownCounter, "hypertoken.relay.relays", "{relay}", "Other relays of the network.", relay =>
            [relay.Report.Relays]),
        new(
            InstrumentKind.UpDownCounter,
            "hypertoken.relay.client.path",
            Client,
            "Clients with hypertoken.js, by their most direct path to another client.",
            relay => PathsOf(relay.Report.Paths)),
        new(
            InstrumentKind.Gauge,
            "hypertoken.relay.client.round_trip",
            "s",
            "Median of the mean round trips that clients with hypertoken.js have to the others.",
            relay => relay.Report.Paths.RoundTrip is { } roundTrip ? [roundTrip.TotalSeconds] : []),
        new(InstrumentKind.Counter, "hypertoken.relay.client.connected", Client, "Clients that have connected.", relay =>
            [relay.Shared.Counters.Connected]),
        new(InstrumentKind.Counter, "hypertoken.relay.client.closed", Client, "Clients whose connection has ended, by reason.",
            relay => Each<CloseReason>("hypertoken.close.reason", relay.Shared.Counters.ClosedCount)),
        new(InstrumentKind.Counter, "hypertoken.relay.client.refused", Client, "Clients that were refused, by reason.",
            relay => Each<RefusalReason>("hypertoken.refusal.reason", relay.Shared.Counters.RefusedCount)),
        new(
            InstrumentKind.Counter,
            "hypertoken.relay.message.sent",
            Message,
            "Messages sent to clients, counted once per receiver.",
            relay => [relay.Shared.Counters.Sent]),
        new(
            InstrumentKind.Counter,
            "hypertoken.relay.message.dropped",
            Message,
            "Broadcasts dropped because clients were too slow.",
            relay => [relay.Shared.Counters.Dropped]),
        new(
            InstrumentKind.Counter,
            "hypertoken.relay.message.rate_limited",
            Message,
            "Messages dropped because their clients had sent too many.",
            relay => [relay.Shared.Counters.RateLimited]),
        new(
            InstrumentKind.Counter,
            "hypertoken.relay.message.unpublished",
            Message,
            "Messages that the overlay rejected, or that did not reach their target peer.",
            relay => [relay.Shared.Counters.ForwardFailures]),
        new(
            InstrumentKind.Counter,
            "hypertoken.relay.message.validated",
            Message,
            "Broadcasts and writes of clients that needed the validator, by outcome.",
            relay => Each<ValidationOutcome>("hypertoken.validation.outcome", relay.Shared.Counters.ValidatedCount)),
        Of("hypertoken.relay.message.received", "Messages of clients that could be read.", counters => counters.Received),
        Of("hypertoken.relay.message.unreadable", "Messages of clients that could not be read.", counters => counters.Unreadable),
        Of("hypertoken.relay.message.forged", "Messages of clients that impersonated the relay.", counters => counters.Forged),
        Of(
            "hypertoken.relay.message.unaddressable",
            "Messages for an unknown client, and WebRTC signals without a target.",
            counters => counters.Unaddressable),
        Of(
            "hypertoken.relay.message.admission",
            "Messages dropped because they present a credential of the TypeScript project's client.",
            counters => counters.Admissions),
        Of(
            "hypertoken.relay.message.withheld",
            "Messages and claim requests that did not pass between peers and clients without credentials, because the network is private.",
            counters => counters.Withheld),
        Of("hypertoken.relay.message.broadcasts", "Broadcasts of clients.", counters => counters.Broadcasts),
        Of(
            "hypertoken.relay.message.direct",
            "Copies of broadcasts that the relay did not have to send, because clients got them from the sender itself.",
            counters => counters.Direct),
        Of(
            "hypertoken.relay.message.refused",
            "Messages from the overlay that could not be read, or that their sender was not allowed to send.",
            counters => counters.Refused),
        Of(
            "hypertoken.relay.message.lost",
            "Messages for clients of other relays that timed out, found the queue full, or were too long.",
            counters => counters.LettersLost),
        Of(
            "hypertoken.relay.message.too_long",
            "Messages that reached only the clients of this relay, because they are longer than the overlay carries.",
            counters => counters.TooLong),
        Of(
            "hypertoken.relay.message.meanwhile_dropped",
            "Messages dropped because their clients had sent too much while they waited for a room.",
            counters => counters.MeanwhileDropped),
        Of(
            "hypertoken.relay.message.away_dropped",
            "Messages dropped because the buffer of a disconnected client was full.",
            counters => counters.AwayDropped),
        Of("hypertoken.relay.room.forbidden", "Requests and messages of clients that the application does not allow.",
            counters => counters.Forbidden),
        Of("hypertoken.relay.room.over_limit", "Joins, profile changes, state writes and WebRTC signals that exceeded a room limit.",
            counters => counters.OverLimit),
        Of("hypertoken.relay.room.repeated", "Duplicate broadcasts that were dropped after their senders had changed relays.",
            counters => counters.PostsRepeated),
        Of("hypertoken.relay.forwarding.delivered", "Copies of broadcasts that pages got from other pages instead of the relay.",
            counters => counters.Forwarded),
        Of("hypertoken.relay.forwarding.repaired", "Copies that the relay sent after all, because no page had delivered them in time.",
            counters => counters.ForwardingRepaired),
        new(InstrumentKind.Counter, "hypertoken.relay.forwarding.failed", "{link}", "Links between pages that failed, by reason.",
            relay => Each<PageLinkFailure>("hypertoken.close.reason", relay.Report.Counters.PageLinksFailed.GetValueOrDefault)),
        new(InstrumentKind.Counter, "hypertoken.relay.forwarding.replaced", Client, "Forwarding pages that failed or were too slow.",
            relay => [relay.Report.Counters.ForwardersReplaced]),
        new(InstrumentKind.Counter, "hypertoken.relay.claim.requests", "{request}", "Requests of clients to make or find claims.",
            relay => [relay.Report.Counters.ClaimRequests]),
        new(
            InstrumentKind.Counter,
            "hypertoken.relay.claim.refused",
            "{request}",
            "Requests of clients to make or find claims that were refused, because there were too many.",
            relay => [relay.Report.Counters.ClaimRequestsRefused]),
        new(
            InstrumentKind.Counter,
            "hypertoken.relay.presence.withheld",
            Client,
            "Clients that were not announced to this relay's clients, because the network or the lobby is large.",
            relay => [relay.Report.Counters.PresenceWithheld]),
        new(InstrumentKind.Counter, "hypertoken.relay.gap.given_up", "{gap}", "Gaps in the broadcasts of other relays that were skipped.",
            relay => [relay.Report.Counters.GapsGivenUp]),
    ];

    private static RelayInstrument Of(string name, string description, Func<RelayCounters, long> read) =>
        new(InstrumentKind.Counter, name, Message, description, relay => [read(relay.Report.Counters)]);

    private static IEnumerable<Reading> PathsOf(PathReport paths) =>
    [
        new(paths.Direct, "hypertoken.path", "direct"),
        new(paths.Turn, "hypertoken.path", "turn"),
        new(paths.Relay, "hypertoken.path", "relay"),
    ];

    private static IEnumerable<Reading> Each<TReason>(string tag, Func<TReason, long> count)
        where TReason : struct, Enum =>
        Enum.GetValues<TReason>().Select(reason => new Reading(count(reason), tag, ViewFormat.Of(reason)));
}
