using System.Text.Json;
using HyperToken.Overlay.Peer;

namespace HyperToken.Operations;

/// <summary>Defines the metric for one of a peer's counters.</summary>
/// <param name="Counter">The property of <see cref="PeerCounters"/>.</param>
/// <param name="Read">Reads the counter.</param>
/// <param name="Name">The name of the instrument.</param>
/// <param name="Unit">The unit, as OpenTelemetry writes it.</param>
/// <param name="Description">Describes the instrument in one sentence.</param>
internal sealed record PeerCounterInstrument(string Counter, Func<PeerCounters, long> Read, string Name, string Unit, string Description)
{
    private const string Message = "{message}";
    private const string Frame = "{frame}";
    private const string Record = "{record}";
    private const string Claim = "{claim}";

    /// <summary>
    /// All counters of a peer. A "region" is a subtree, a "locate record" names the supernodes of a leaf, and a "hand-in" is a leaf's
    /// request that a supernode broadcast its message.
    /// </summary>
    public static readonly IReadOnlyList<PeerCounterInstrument> All =
    [
        new(
            nameof(PeerCounters.Published),
            c => c.Published,
            "hypertoken.broadcast.published",
            Message,
            "Messages this peer has published."),
        new(
            nameof(PeerCounters.Delivered),
            c => c.Delivered,
            "hypertoken.broadcast.delivered",
            Message,
            "Messages delivered to the application, including direct messages."),
        new(
            nameof(PeerCounters.LargeGivenUp),
            c => c.LargeGivenUp,
            "hypertoken.broadcast.large.given_up",
            Message,
            "Large messages abandoned because a chunk did not arrive, or too many arrived concurrently."),
        new(
            nameof(PeerCounters.Missed),
            c => c.Missed,
            "hypertoken.broadcast.missed",
            Message,
            "Broadcasts that this peer knows of, but could not fetch while other peers kept them."),
        new(
            nameof(PeerCounters.OfflineDropped),
            c => c.OfflineDropped,
            "hypertoken.broadcast.offline.dropped",
            Message,
            "Messages of selective topics that reached no other peer, and did not fit into the backlog of this offline peer."),
        new(
            nameof(PeerCounters.Expired),
            c => c.Expired,
            "hypertoken.broadcast.expired",
            Message,
            "Broadcasts not forwarded because they reached their hop limit."),
        new(
            nameof(PeerCounters.TooOld),
            c => c.TooOld,
            "hypertoken.broadcast.too_old",
            Message,
            "Broadcasts rejected because they were too old for duplicate detection."),
        new(
            nameof(PeerCounters.UnknownPlan),
            c => c.UnknownPlan,
            "hypertoken.broadcast.unknown_plan",
            Message,
            "Broadcasts with a plan that this version does not support."),
        new(
            nameof(PeerCounters.PayloadsSent),
            c => c.PayloadsSent,
            "hypertoken.payload.sent",
            Frame,
            "Broadcast frames passed to links for sending."),
        new(
            nameof(PeerCounters.PayloadsReceived),
            c => c.PayloadsReceived,
            "hypertoken.payload.received",
            Frame,
            "Broadcast frames received, including duplicates."),
        new(
            nameof(PeerCounters.Duplicates),
            c => c.Duplicates,
            "hypertoken.payload.duplicate",
            Frame,
            "Duplicate broadcast frames received."),
        new(
            nameof(PeerCounters.PayloadsLost),
            c => c.PayloadsLost,
            "hypertoken.payload.lost",
            Frame,
            "Broadcast frames not sent because no link could be opened."),
        new(nameof(PeerCounters.FramesReceived), c => c.FramesReceived, "hypertoken.frame.received", Frame, "Valid frames received."),
        new(
            nameof(PeerCounters.Refused),
            c => c.Refused,
            "hypertoken.frame.refused",
            Frame,
            "Frames rejected because their content was invalid."),
        new(
            nameof(PeerCounters.UnmatchedReplies),
            c => c.UnmatchedReplies,
            "hypertoken.frame.unmatched",
            Frame,
            "Responses that matched no pending request."),
        new(
            nameof(PeerCounters.ContactsRefused),
            c => c.ContactsRefused,
            "hypertoken.contact.refused",
            "{contact}",
            "Contacts from other peers that were ignored because they were unsigned, or their sender sent too many."),
        new(
            nameof(PeerCounters.ContactsCrowded),
            c => c.ContactsCrowded,
            "hypertoken.contact.crowded",
            "{contact}",
            "Times the routing table rejected a contact because it already has enough from the same IP network."),
        new(
            nameof(PeerCounters.StreamsRefused),
            c => c.StreamsRefused,
            "hypertoken.stream.refused",
            Message,
            "Broadcasts rejected because the peer already tracks the maximum number of publishers."),
        new(
            nameof(PeerCounters.GapsGivenUp),
            c => c.GapsGivenUp,
            "hypertoken.stream.gap.given_up",
            "{gap}",
            "Gaps in a publisher's sequence numbers that were abandoned because too many gaps were tracked."),
        new(
            nameof(PeerCounters.Repaired),
            c => c.Repaired,
            "hypertoken.repair.repaired",
            Message,
            "Missed broadcasts that were recovered by repair."),
        new(nameof(PeerCounters.Served), c => c.Served, "hypertoken.repair.served", Message, "Broadcasts resent to neighbours on request."),
        new(
            nameof(PeerCounters.ServesRefused),
            c => c.ServesRefused,
            "hypertoken.repair.serve.refused",
            Message,
            "Requested broadcasts not resent because of the repair rate limits."),
        new(
            nameof(PeerCounters.ForgottenEarly),
            c => c.ForgottenEarly,
            "hypertoken.repair.forgotten_early",
            Message,
            "Messages evicted early from the repair window because it was full."),
        new(
            nameof(PeerCounters.DigestsSent),
            c => c.DigestsSent,
            "hypertoken.repair.digest.sent",
            "{digest}",
            "Repair digests sent, including requests for the next part of a digest."),
        new(
            nameof(PeerCounters.DigestsReceived),
            c => c.DigestsReceived,
            "hypertoken.repair.digest.received",
            "{digest}",
            "Repair digests received, including requests for the next part of a digest."),
        new(
            nameof(PeerCounters.DigestsRefused),
            c => c.DigestsRefused,
            "hypertoken.repair.digest.refused",
            "{digest}",
            "Requests for a repair digest that were rejected because the contact had just received one."),
        new(
            nameof(PeerCounters.DigestsDropped),
            c => c.DigestsDropped,
            "hypertoken.repair.digest.dropped",
            "{digest}",
            "Repair digests dropped although they listed messages that this peer was missing."),
        new(
            nameof(PeerCounters.FetchesSent),
            c => c.FetchesSent,
            "hypertoken.repair.fetch.sent",
            "{fetch}",
            "Requests for missing messages sent to neighbours."),
        new(
            nameof(PeerCounters.FetchesReceived),
            c => c.FetchesReceived,
            "hypertoken.repair.fetch.received",
            "{fetch}",
            "Requests for missing messages received from neighbours."),
        new(
            nameof(PeerCounters.FetchesRefused),
            c => c.FetchesRefused,
            "hypertoken.repair.fetch.refused",
            "{fetch}",
            "Requests for missing messages that were rejected because the neighbour exceeded the rate limit."),
        new(
            nameof(PeerCounters.SignatureChecks),
            c => c.SignatureChecks,
            "hypertoken.signature.checked",
            "{signature}",
            "Message signatures verified. One signature may cover several messages."),
        new(
            nameof(PeerCounters.MessagesForged),
            c => c.MessagesForged,
            "hypertoken.signature.forged",
            Message,
            "Messages rejected as forged. The peer closes the link to their sender, unless the sender cannot verify signatures."),
        new(
            nameof(PeerCounters.UnsignedRefused),
            c => c.UnsignedRefused,
            "hypertoken.signature.missing",
            Message,
            "Messages rejected because they were not signed."),
        new(
            nameof(PeerCounters.Timeouts),
            c => c.Timeouts,
            "hypertoken.tree.timeout",
            "{delegate}",
            "Times the delegate of a subtree did not acknowledge a broadcast in time."),
        new(
            nameof(PeerCounters.OffersSent),
            c => c.OffersSent,
            "hypertoken.tree.offer.sent",
            Frame,
            "Offers sent. An offer announces a broadcast's id before its payload is sent."),
        new(
            nameof(PeerCounters.ServesSent),
            c => c.ServesSent,
            "hypertoken.tree.serve.sent",
            Frame,
            "Requests sent that ask a peer to forward a broadcast to a subtree."),
        new(
            nameof(PeerCounters.RegionsSkipped),
            c => c.RegionsSkipped,
            "hypertoken.tree.region.skipped",
            "{region}",
            "Subtrees skipped in a broadcast because all known peers in them appeared to be dead."),
        new(
            nameof(PeerCounters.RegionsGivenUp),
            c => c.RegionsGivenUp,
            "hypertoken.tree.region.given_up",
            "{region}",
            "Subtrees abandoned in a broadcast because no peer in them responded."),
        new(
            nameof(PeerCounters.RegionsNotServed),
            c => c.RegionsNotServed,
            "hypertoken.tree.region.not_served",
            "{region}",
            "Subtrees whose delegate acknowledged a broadcast but did not forward it, so that another peer had to."),
        new(
            nameof(PeerCounters.LateAnswers),
            c => c.LateAnswers,
            "hypertoken.tree.late_answer",
            Frame,
            "Acknowledgements and responses for a broadcast that arrived after the peer had stopped waiting."),
        new(
            nameof(PeerCounters.AnnouncementsDropped),
            c => c.AnnouncementsDropped,
            "hypertoken.leaf.announcement.dropped",
            Message,
            "Message announcements from standby supernodes that this leaf dropped because too many were pending."),
        new(
            nameof(PeerCounters.HandInsGivenUp),
            c => c.HandInsGivenUp,
            "hypertoken.leaf.hand_in.given_up",
            Message,
            "Messages published by this leaf that no supernode acknowledged, despite retries."),
        new(
            nameof(PeerCounters.RoutesRelayed),
            c => c.RoutesRelayed,
            "hypertoken.route.relayed",
            Message,
            "Direct messages forwarded for other peers."),
        new(
            nameof(PeerCounters.RoutesRefused),
            c => c.RoutesRefused,
            "hypertoken.route.refused",
            Message,
            "Direct messages rejected because too many were in flight."),
        new(
            nameof(PeerCounters.RequestsRefused),
            c => c.RequestsRefused,
            "hypertoken.request.refused",
            Message,
            "Other peers' requests that were refused because too many were being answered."),
        new(
            nameof(PeerCounters.AnswersLost),
            c => c.AnswersLost,
            "hypertoken.request.answer_lost",
            Message,
            "Answers to other peers' requests that were too late, or whose arrival was not confirmed."),
        new(
            nameof(PeerCounters.RoutesHandedOver),
            c => c.RoutesHandedOver,
            "hypertoken.route.handed_over",
            Message,
            "Direct messages for a leaf that were passed to one of its supernodes."),
        new(
            nameof(PeerCounters.StrategyChanges),
            c => c.StrategyChanges,
            "hypertoken.strategy.changes",
            "{change}",
            "Times the peer switched its routing strategy."),
        new(nameof(PeerCounters.Lookups), c => c.Lookups, "hypertoken.lookup.started", "{lookup}", "Kademlia lookups started."),
        new(nameof(PeerCounters.Locates), c => c.Locates, "hypertoken.locate.started", "{search}", "Searches started to locate a leaf."),
        new(
            nameof(PeerCounters.LocatesRefused),
            c => c.LocatesRefused,
            "hypertoken.locate.refused",
            "{search}",
            "Searches to locate a leaf that were rejected because too many were running."),
        new(
            nameof(PeerCounters.RecordsStored),
            c => c.RecordsStored,
            "hypertoken.record.stored",
            Record,
            "Locate records stored for leaves, including renewals."),
        new(
            nameof(PeerCounters.RecordsRefused),
            c => c.RecordsRefused,
            "hypertoken.record.refused",
            Record,
            "Locate records that this peer refused to store."),
        new(
            nameof(PeerCounters.RecordsExpired),
            c => c.RecordsExpired,
            "hypertoken.record.expired",
            Record,
            "Locate records removed because they expired."),
        new(
            nameof(PeerCounters.RecordsDisplaced),
            c => c.RecordsDisplaced,
            "hypertoken.record.displaced",
            Record,
            "Locate records evicted because the store was full."),
        new(
            nameof(PeerCounters.RecordsPublished),
            c => c.RecordsPublished,
            "hypertoken.record.published",
            Record,
            "Times this leaf published its locate record, including renewals."),
        new(
            nameof(PeerCounters.RecordsRejected),
            c => c.RecordsRejected,
            "hypertoken.record.rejected",
            Record,
            "Locate records in responses that were invalid or did not match the request."),
        new(
            nameof(PeerCounters.StoresFailed),
            c => c.StoresFailed,
            "hypertoken.record.store.failed",
            Record,
            "Times a keeper refused to store this leaf's locate record, or did not respond."),
        new(
            nameof(PeerCounters.ClaimsKept),
            c => c.ClaimsKept,
            "hypertoken.claim.kept",
            Claim,
            "Claims and versions of records that this peer stored as a keeper, including renewals."),
        new(
            nameof(PeerCounters.ClaimsRefused),
            c => c.ClaimsRefused,
            "hypertoken.claim.refused",
            Claim,
            "Claims and versions of records that this peer refused to store."),
        new(nameof(PeerCounters.ClaimsEnded), c => c.ClaimsEnded, "hypertoken.claim.ended", Claim, "Claims removed because they expired."),
        new(
            nameof(PeerCounters.ClaimsDamaged),
            c => c.ClaimsDamaged,
            "hypertoken.claim.damaged",
            Claim,
            "Claims that were found damaged in the file, and are fetched again."),
        new(
            nameof(PeerCounters.ClaimsNotAccepted),
            c => c.ClaimsNotAccepted,
            "hypertoken.claim.invalid",
            Claim,
            "Claims that the validator for claims has rejected, or has not judged in time."),
        new(
            nameof(PeerCounters.ClaimsRejected),
            c => c.ClaimsRejected,
            "hypertoken.claim.rejected",
            Frame,
            "Forged claims, and invalid broadcasts of contradictions."),
        new(
            nameof(PeerCounters.ClaimQueriesRefused),
            c => c.ClaimQueriesRefused,
            "hypertoken.claim.query.refused",
            "{request}",
            "Requests about claims that were refused as busy, because too many waited for the disk or the validator."),
        new(
            nameof(PeerCounters.ClaimDigestsSent),
            c => c.ClaimDigestsSent,
            "hypertoken.claim.digest.sent",
            "{digest}",
            "Summaries and lists of stored claims sent to other keepers."),
        new(
            nameof(PeerCounters.ClaimDigestsDropped),
            c => c.ClaimDigestsDropped,
            "hypertoken.claim.digest.dropped",
            "{digest}",
            "Comparisons of claims with another keeper that have failed, for example because it did not respond."),
        new(
            nameof(PeerCounters.ClaimConflicts),
            c => c.ClaimConflicts,
            "hypertoken.claim.conflict",
            "{conflict}",
            "Contradictions between claims that were reported to the application."),
        new(
            nameof(PeerCounters.ClaimConflictsUntold),
            c => c.ClaimConflictsUntold,
            "hypertoken.claim.conflict.untold",
            "{conflict}",
            "Contradictions left for other keepers to broadcast, because too many were pending or the claims were too large."),
        new(
            nameof(PeerCounters.DialBacksDeclined),
            c => c.DialBacksDeclined,
            "hypertoken.dial_back.declined",
            "{request}",
            "Requests to dial a neighbour back that this peer declined, because of its limits or the address."),
        new(
            nameof(PeerCounters.PrivateDialsSkipped),
            c => c.PrivateDialsSkipped,
            "hypertoken.dial.private_skipped",
            "{dial}",
            "Dials that this peer did not make, because the private address belongs to another network."),
    ];

    /// <summary>Sums each counter over the given peers. The keys are the counters' JSON names.</summary>
    public static IReadOnlyDictionary<string, long> Sum(IReadOnlyCollection<PeerCounters> peers) =>
        All.ToDictionary(counter => JsonNamingPolicy.CamelCase.ConvertName(counter.Counter), counter => peers.Sum(counter.Read));
}
