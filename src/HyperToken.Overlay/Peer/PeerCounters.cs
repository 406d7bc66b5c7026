using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Validation;

namespace HyperToken.Overlay.Peer;

/// <summary>A peer's counters since it started.</summary>
public sealed class PeerCounters
{
    // Allocated on first use: most peers have no validator.
    private long[]? _validations;

    /// <summary>Valid frames received.</summary>
    public long FramesReceived { get; internal set; }

    /// <summary>
    /// Broadcast frames sent, including those in <see cref="PayloadsLost"/>. In the counters of broadcast frames, a pack counts once for
    /// each of its messages.
    /// </summary>
    public long PayloadsSent { get; internal set; }

    /// <summary>Broadcast frames received, duplicates included.</summary>
    public long PayloadsReceived { get; internal set; }

    /// <summary>Broadcast frames received more than once.</summary>
    public long Duplicates { get; internal set; }

    /// <summary>Broadcast frames not sent because no link could be opened.</summary>
    public long PayloadsLost { get; internal set; }

    /// <summary>Messages delivered to the application.</summary>
    public long Delivered { get; internal set; }

    /// <summary>The delivered broadcasts that peers exchange for themselves, even in an idle network.</summary>
    internal long HousekeepingDelivered { get; set; }

    /// <summary>Large messages that were dropped, because some of their chunks did not arrive or the reassembly buffer was full.</summary>
    public long LargeGivenUp { get; internal set; }

    /// <summary>Broadcasts that this peer knows of, but could not fetch while other peers kept them.</summary>
    public long Missed { get; internal set; }

    /// <summary>Messages of topics that reached nobody, and for which this peer had no room until it would be online again.</summary>
    public long OfflineDropped { get; internal set; }

    /// <summary>Messages that this peer has broadcast.</summary>
    public long Published { get; internal set; }

    /// <summary>Broadcasts not forwarded because their time to live was spent.</summary>
    public long Expired { get; internal set; }

    /// <summary>Frames refused because their content was invalid.</summary>
    public long Refused { get; internal set; }

    /// <summary>Broadcasts refused because they were too old to tell whether they had been delivered before.</summary>
    public long TooOld { get; internal set; }

    /// <summary>Broadcasts refused because there were too many active streams to remember.</summary>
    public long StreamsRefused { get; internal set; }

    /// <summary>
    /// Ranges of missing sequence numbers that were dropped because there were too many to track. Messages that fill them later are refused
    /// as too old.
    /// </summary>
    public long GapsGivenUp { get; internal set; }

    /// <summary>Messages that were removed early because the buffer of messages kept for repair was full.</summary>
    public long ForgottenEarly { get; internal set; }

    /// <summary>New broadcasts received by repair.</summary>
    public long Repaired { get; internal set; }

    /// <summary>Digests sent, including requests for the next part of one.</summary>
    public long DigestsSent { get; internal set; }

    /// <summary>Digests received, including requests for the next part of one.</summary>
    public long DigestsReceived { get; internal set; }

    /// <summary>Requests for a digest that were refused because the contact had received one shortly before.</summary>
    public long DigestsRefused { get; internal set; }

    /// <summary>
    /// Message ids from standby supernodes that this leaf did not track because there were too many. Repair fetches these
    /// messages.
    /// </summary>
    public long AnnouncementsDropped { get; internal set; }

    /// <summary>Messages from this leaf that no supernode acknowledged despite repeated attempts. Repair spreads them.</summary>
    public long HandInsGivenUp { get; internal set; }

    /// <summary>
    /// Digests given up although they listed missing messages, because there were too many digests or the messages did not
    /// arrive.
    /// </summary>
    public long DigestsDropped { get; internal set; }

    /// <summary>Requests for missing messages sent.</summary>
    public long FetchesSent { get; internal set; }

    /// <summary>Requests for missing messages received.</summary>
    public long FetchesReceived { get; internal set; }

    /// <summary>Requests for missing messages refused because the sender had made too many.</summary>
    public long FetchesRefused { get; internal set; }

    /// <summary>Broadcasts sent again on request. They are included in <see cref="PayloadsSent"/>.</summary>
    public long Served { get; internal set; }

    /// <summary>Requested broadcasts not sent again because of the limits per second, or because they were gone or forged.</summary>
    public long ServesRefused { get; internal set; }

    /// <summary>Broadcasts with a plan that this version does not support.</summary>
    public long UnknownPlan { get; internal set; }

    /// <summary>Tree plan: delegates that did not acknowledge in time.</summary>
    public long Timeouts { get; internal set; }

    /// <summary>Tree plan: offers sent. An offer asks a peer whether it needs a message.</summary>
    public long OffersSent { get; internal set; }

    /// <summary>Tree plan: requests sent that ask a peer to serve a subtree, that is, to forward a broadcast there.</summary>
    public long ServesSent { get; internal set; }

    /// <summary>Tree plan: subtrees ("regions") not served because every known peer in them seemed dead.</summary>
    public long RegionsSkipped { get; internal set; }

    /// <summary>Tree plan: subtrees ("regions") given up because no peer in them answered.</summary>
    public long RegionsGivenUp { get; internal set; }

    /// <summary>Tree plan: subtrees ("regions") whose delegate acknowledged a broadcast but did not forward it.</summary>
    public long RegionsNotServed { get; internal set; }

    /// <summary>Tree plan: acknowledgements and answers that arrived too late to matter.</summary>
    public long LateAnswers { get; internal set; }

    /// <summary>Direct messages passed on for other peers.</summary>
    public long RoutesRelayed { get; internal set; }

    /// <summary>
    /// Direct messages refused because too many were in flight, the same message already was, or their time to live was spent.
    /// </summary>
    public long RoutesRefused { get; internal set; }

    /// <summary>Other peers' requests that were refused, because too many were being answered.</summary>
    public long RequestsRefused { get; internal set; }

    /// <summary>Responses to other peers' requests that were too late, or whose arrival was not confirmed.</summary>
    public long AnswersLost { get; internal set; }

    /// <summary>Responses that match no pending request.</summary>
    public long UnmatchedReplies { get; internal set; }

    /// <summary>
    /// Contacts in other peers' responses that were ignored, because they were unsigned or their sender had sent too many.
    /// </summary>
    public long ContactsRefused { get; internal set; }

    /// <summary>Times that the routing table rejected a live contact, because it has enough contacts in the same IP network.</summary>
    public long ContactsCrowded { get; internal set; }

    /// <summary>Changes from one strategy to another. The first choice does not count.</summary>
    public long StrategyChanges { get; internal set; }

    /// <summary>Lookups started.</summary>
    public long Lookups { get; internal set; }

    /// <summary>Locate records, which name a leaf's supernodes, stored for other peers, renewals included.</summary>
    public long RecordsStored { get; internal set; }

    /// <summary>Records that this peer refused to store, for any reason.</summary>
    public long RecordsRefused { get; internal set; }

    /// <summary>Records removed at the end of their time to live.</summary>
    public long RecordsExpired { get; internal set; }

    /// <summary>Records evicted in favour of records that are closer to this peer.</summary>
    public long RecordsDisplaced { get; internal set; }

    /// <summary>Times that this leaf has published its own record, renewals included.</summary>
    public long RecordsPublished { get; internal set; }

    /// <summary>Peers that refused to store this leaf's record or did not answer.</summary>
    public long StoresFailed { get; internal set; }

    /// <summary>Searches for leaves started.</summary>
    public long Locates { get; internal set; }

    /// <summary>Searches for leaves refused because too many were running.</summary>
    public long LocatesRefused { get; internal set; }

    /// <summary>Records in responses that were invalid, unreadable, or not the requested ones.</summary>
    public long RecordsRejected { get; internal set; }

    /// <summary>Messages for leaves that were handed to one of the leaf's supernodes.</summary>
    public long RoutesHandedOver { get; internal set; }

    /// <summary>Claims that this peer accepted as a keeper, renewals included.</summary>
    public long ClaimsKept { get; internal set; }

    /// <summary>Claims that this peer refused to keep, for any reason.</summary>
    public long ClaimsRefused { get; internal set; }

    /// <summary>Claims removed when they expired.</summary>
    public long ClaimsEnded { get; internal set; }

    /// <summary>Keys whose claims were found damaged in the file, and are fetched again.</summary>
    public long ClaimsDamaged { get; internal set; }

    /// <summary>Claims that the validator for claims has rejected, or has not judged in time.</summary>
    public long ClaimsNotAccepted { get; internal set; }

    /// <summary>Forged claims, and broadcasts of conflicts that were invalid or had expired.</summary>
    public long ClaimsRejected { get; internal set; }

    /// <summary>Requests about claims that were refused as busy, because too many waited for the disk or the validator.</summary>
    public long ClaimQueriesRefused { get; internal set; }

    /// <summary>Summaries and lists of claims sent to other keepers.</summary>
    public long ClaimDigestsSent { get; internal set; }

    /// <summary>Pulls from other keepers that have failed, for example because the keeper did not respond.</summary>
    public long ClaimDigestsDropped { get; internal set; }

    /// <summary>Conflicts between claims that were reported to the application.</summary>
    public long ClaimConflicts { get; internal set; }

    /// <summary>
    /// Conflicts left to other keepers to broadcast, because too many were pending or the claims exceed this peer's payload limit.
    /// </summary>
    public long ClaimConflictsUntold { get; internal set; }

    /// <summary>Signatures of messages that were verified. One may cover several messages.</summary>
    public long SignatureChecks { get; internal set; }

    /// <summary>Messages whose signature is not that of their stated origin.</summary>
    public long MessagesForged { get; internal set; }

    /// <summary>Messages refused because they were not signed.</summary>
    public long UnsignedRefused { get; internal set; }

    /// <summary>Requests to dial a neighbour back that this peer has declined, because of its limits or the address.</summary>
    public long DialBacksDeclined { get; internal set; }

    /// <summary>Dials that this peer has not made, because the private address belongs to another network.</summary>
    public long PrivateDialsSkipped { get; internal set; }

    /// <summary>Times that this peer has muted an author for its junk.</summary>
    internal long Mutes { get; set; }

    /// <summary>Accepted broadcasts that were not delivered, because their content id was known.</summary>
    internal long ContentRepeats { get; set; }

    /// <summary>Content ids that were forgotten for lack of room, possibly within the retention.</summary>
    internal long ContentIdsForgotten { get; set; }

    /// <summary>Frames of channels that were dropped, because their link was backed up or their sender too fast.</summary>
    internal long ChannelFramesDropped { get; set; }

    /// <summary>Times that this supernode has refused to carry a further channel.</summary>
    internal long ChannelsRefused { get; set; }

    /// <summary>Times that a neighbour has declined to forward a broadcast that it got from this peer.</summary>
    internal long Declined { get; set; }

    /// <summary>Returns the number of attempts to validate a message of another peer that have ended in one way.</summary>
    internal long ValidationsWith(ValidationOutcome outcome) => _validations?[(int)outcome] ?? 0;

    internal void CountValidation(ValidationOutcome outcome, int count = 1) =>
        (_validations ??= new long[Enum.GetValues<ValidationOutcome>().Length])[(int)outcome] += count;

    /// <summary>Counts messages that the <see cref="MessageMemory"/> has refused.</summary>
    internal void CountRefused(MemoryVerdict verdict, int count = 1)
    {
        if (verdict == MemoryVerdict.TooOld)
            TooOld += count;

        if (verdict == MemoryVerdict.NoRoom)
            StreamsRefused += count;
    }

    /// <summary>Returns a copy that later changes do not affect.</summary>
    public PeerCounters Copy()
    {
        var copy = (PeerCounters)MemberwiseClone();
        copy._validations = _validations?.ToArray();
        return copy;
    }
}
