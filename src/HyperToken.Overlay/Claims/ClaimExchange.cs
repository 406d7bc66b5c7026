using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// A peer's feature for claims. It keeps the claims whose keys are close to the peer's id, synchronises them with other keepers, announces
/// conflicts, and queries keepers on behalf of the application.
/// </summary>
internal sealed class ClaimExchange : IPeerFeature
{
    /// <summary>
    /// How far a new claim may fall short of the minimum lifetime. The expiry is rounded down to whole seconds, and a little time passes
    /// between signing a claim and submitting it.
    /// </summary>
    private static readonly TimeSpan LifetimeTolerance = TimeSpan.FromSeconds(2);

    private readonly PeerId _self;
    private readonly PeerCounters _counters;
    private readonly ClaimStore _store;
    private readonly KeeperRounds _rounds;
    private readonly ConflictAnnouncer _announcer;
    private readonly ClaimSearches _searches;
    private readonly ClaimFetcher _fetcher;
    private readonly ClaimCatchUp _catchUp;

    /// <summary>Null unless the peer drains.</summary>
    private ClaimHandOver? _handOver;

    private long _fetchesServed;

    public ClaimExchange(
        PeerId self, ClaimSettings settings, LookupStarter lookups, PeerCounters counters, Action<byte[], Turn> broadcastConflict)
    {
        _self = self;
        _counters = counters;
        _store = new ClaimStore(self, settings, counters);
        _rounds = new KeeperRounds(self, counters) { UsesKeeperRange = settings.UsesKeeperRange };
        _announcer = new ConflictAnnouncer(counters, broadcastConflict);
        _searches = new ClaimSearches(self, this, _rounds, _announcer, lookups, counters);
        _fetcher = new ClaimFetcher(_store, counters);
        _catchUp = new ClaimCatchUp(_store, _fetcher, _rounds, self);
    }

    /// <summary>The date at which the peer's time was zero.</summary>
    public DateTimeOffset TimeOrigin { get; set; } = DateTimeOffset.UnixEpoch;

    public int KeptKeyCount => _store.Count;

    /// <summary>All claims that this peer keeps.</summary>
    public IReadOnlyList<Claim> KeptClaims => [.. _store.All.SelectMany(entry => entry.Kept.Claims)];

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => Instant.EarliestOf(
        _store.NextExpiry is { } end ? FirstAfter(end) : Instant.Never,
        _rounds.NextDeadline,
        _announcer.NextDeadline,
        _fetcher.NextDeadline,
        _catchUp.NextDeadline,
        _handOver?.NextDeadline ?? Instant.Never,
        _searches.NextDeadline);

    /// <inheritdoc cref="ClaimCatchUp"/>
    public void CatchUp(Turn turn) => _catchUp.Begin(turn);

    /// <summary>A draining peer takes no further claims, and hands over those that it has.</summary>
    public void SetDraining(bool isDraining)
    {
        // A hand-over that has ended begins anew, because its keepers may be gone by now.
        var isRunning = _handOver is not null && _handOver.NextDeadline != Instant.Never;
        _handOver = !isDraining ? null : isRunning ? _handOver : new ClaimHandOver(_store, _rounds);
    }

    /// <summary>Measures the claims for the node's life cycle. The host adds its file.</summary>
    public Holding Measure(PeerNeighbours neighbours)
    {
        var hasSuccessors = _handOver?.HasSuccessors ?? _rounds.NearbyKeepers(neighbours) is not [];
        var holding = new Holding(KeptKind.Claims)
        {
            IsDraining = _handOver is not null,
            IsCounting = _handOver is null && _catchUp.IsRunning,
            Missing = _handOver?.Missing ?? _fetcher.Lacking,
            LastCopies = _handOver?.LastCopies ?? (hasSuccessors ? 0 : _store.Count),
            Progress = _handOver is null ? _store.Count : _fetchesServed,
            Successors = hasSuccessors ? Successors.Some : Successors.None,
        };
        return _handOver?.Explain(holding) ?? _catchUp.Explain(holding);
    }

    /// <summary>Asks the keepers of a key to keep a claim. A <see cref="ClaimCompleted"/> signal follows.</summary>
    /// <returns>The request's number.</returns>
    /// <exception cref="ArgumentException">The claim's remaining lifetime is too short or too long.</exception>
    public uint Make(Claim claim, Turn turn)
    {
        var left = claim.Until - DateOf(turn.Now);
        if (left < Claim.MinLifetime - LifetimeTolerance || left > Claim.MaxLifetime)
            throw new ArgumentException(
                $"A claim must last for 1 minute to {Claim.MaxLifetime.Days} days, but this one ends at {claim.Until:u}.", nameof(claim));

        return _searches.Start(claim.Key, claim, turn);
    }

    /// <summary>Asks the keepers of a key for its claims. A <see cref="ClaimCompleted"/> signal follows.</summary>
    /// <returns>The request's number.</returns>
    public uint Find(in PeerId key, Turn turn) => _searches.Start(key, null, turn);

    public void OnSignal(PeerSignal signal, Turn turn)
    {
        if (signal is ContactAdded added)
            _handOver?.OnContactAdded(added.Contact.Id);

        switch (signal)
        {
            case ContactAdded or ContactEvicted or ContactReturned or RolePublished:
                OnNeighboursChanged(turn.Now);
                _handOver?.OnNeighboursChanged();
                break;
            case LinkOpened opened:
                _rounds.OnLinkOpened(opened.Contact, turn.Now);
                break;
            case LookupCompleted { Purpose: LookupPurpose.Claim } lookup:
                _searches.OnLookupCompleted(lookup, turn);
                break;
        }
    }

    /// <summary>Processes a frame about claims.</summary>
    /// <returns>False if it is invalid, which is the sender's fault.</returns>
    public bool OnFrame(Contact from, Frame frame, Turn turn)
    {
        switch (frame)
        {
            case KeepClaimFrame keep:
                turn.Send(from, Respond(from.Id, keep.Request, keep.Claim.Key, keep.Claim, turn));
                return true;
            case FindClaimsFrame { Request: ClaimHandOver.RequestNumber } query:
                turn.Send(from, new KeptClaimsFrame(query.Request, StateOfHandOverFrom(from.Id, query.Key, turn), []));
                return true;
            case FindClaimsFrame find:
                if (find.Request == ClaimCatchUp.RequestNumber)
                    _rounds.OnDigestRequested(from, _store, turn);
                if (find.Request == ClaimFetcher.RequestNumber)
                    _fetchesServed++;
                turn.Send(from, Respond(from.Id, find.Request, find.Key, claim: null, turn));
                return true;
            case ClaimDigestFrame digest:
                if (TakesClaims(turn))
                    _fetcher.OnDigest(from, digest, turn);

                return true;
            case KeptClaimsFrame { Request: ClaimFetcher.RequestNumber } fetched:
                return OnFetched(from, fetched.Claims, turn);
            case KeptClaimsFrame { Request: ClaimHandOver.RequestNumber } response:
                _handOver?.OnResponse(from.Id, response.Outcome, turn.Now);
                return true;
            case KeptClaimsFrame response when ClaimHandOver.IsProbe(response.Request):
                _handOver?.OnProbeAnswered(from.Id, response.Request, turn.Now);
                return true;
            case KeptClaimsFrame { Request: ClaimCatchUp.RequestNumber }:
                _catchUp.OnAnswered(from.Id);
                return true;
            default:
                return _searches.OnKeptClaims(from, (KeptClaimsFrame)frame, turn);
        }
    }

    /// <summary>Responds as a keeper: stores <paramref name="claim"/> if there is one, and lists the claims of the key.</summary>
    public KeptClaimsFrame Respond(in PeerId requester, ulong request, in PeerId key, Claim? claim, Turn turn)
    {
        var outcome = claim is null ? ClaimOutcome.Kept : Keep([claim], requester, turn);
        return new KeptClaimsFrame(request, outcome, _store.Find(key, DateOf(turn.Now)))
        {
            KnownKeepers = _rounds.CountKeepersIfAnyIsSuspect(turn.Neighbours),
        };
    }

    /// <summary>Handles a peer that cannot be reached.</summary>
    public void OnSendFailed(Contact contact, Frame frame, Turn turn)
    {
        var request = frame switch
        {
            KeepClaimFrame keep => keep.Request,
            FindClaimsFrame find => find.Request,
            _ => ClaimFetcher.RequestNumber,
        };
        if (request == ClaimFetcher.RequestNumber)
            _fetcher.GiveUp(contact.Id);

        if (request is ClaimFetcher.RequestNumber or ClaimCatchUp.RequestNumber)
            _catchUp.OnUnreachable(contact.Id, turn.Now);
        else if (request == ClaimHandOver.RequestNumber || ClaimHandOver.IsProbe(request))
            _handOver?.OnUnreachable(contact.Id, turn.Now);
        else
            _searches.OnSendFailed(contact, request, turn);
    }

    /// <summary>Handles the broadcast of a conflict. Any broadcast that this causes is deferred to <see cref="Advance"/>.</summary>
    public void OnConflict(EnvelopeBody broadcast, Turn turn)
    {
        if (ConflictCodec.Read(broadcast) is not [var first, var second] || !IsCurrent(first, turn.Now) || !IsCurrent(second, turn.Now))
        {
            _counters.ClaimsRejected++;
            return;
        }

        if (_announcer.WasBroadcast(first, second, DateOf(turn.Now)))
            return;

        if (!first.Verify() || !second.Verify())
        {
            _counters.ClaimsRejected++;
            return;
        }

        // Keepers store both claims, so that later searches for the key find the conflict. The conflict counts as broadcast only if both
        // are stored. So a keeper that cannot store them now announces the conflict when it receives the same claims again.
        var key = first.Key;
        if (_store.Find(key, DateOf(turn.Now)).Count > 0 || IsKeeperOf(key, turn.Neighbours))
            Keep([first, second], broadcast.Origin, turn);

        _announcer.Report(first, second, wasBroadcast: _store.Find(key, DateOf(turn.Now)).Count == 2, DateOf(turn.Now), turn.Output);
    }

    /// <summary>Restores the claims that this peer kept before a restart. Their conflicts are not reported again.</summary>
    public void Restore(IEnumerable<Claim> claims, Instant now)
    {
        foreach (var claim in claims)
            _store.Restore(claim, DateOf(now));

        foreach (var entry in _store.All)
        {
            if (entry.Kept.Claims is [var first, var second])
                _announcer.Restore(first, second);
        }

        OnNeighboursChanged(now);
    }

    /// <summary>Does everything that is due.</summary>
    public void Advance(Turn turn)
    {
        _store.Advance(DateOf(turn.Now));
        ReportChanges(turn.Output);
        _rounds.Advance(_store, turn);
        _announcer.Advance(DateOf(turn.Now), turn);
        foreach (var keeper in _fetcher.Advance(turn.Now))
            _catchUp.OnFetchTimedOut(keeper, turn.Now);

        _catchUp.Advance(turn);
        _handOver?.Advance(turn);
        _searches.Advance(turn);
    }

    public DateTimeOffset DateOf(Instant now) => now.ToDate(TimeOrigin);

    /// <summary>Searches never query a leaf, and a draining peer will soon be gone.</summary>
    private bool TakesClaims(Turn turn) => !turn.Neighbours.IsLeaf && _handOver is null;

    private ClaimOutcome StateOfHandOverFrom(in PeerId keeper, in PeerId lastKey, Turn turn) =>
        !TakesClaims(turn) ? ClaimOutcome.Full : _fetcher.HasAllOfDigest(keeper, lastKey) ? ClaimOutcome.Kept : ClaimOutcome.Busy;

    /// <summary>Schedules a check for new keepers among the neighbours, because the contacts or this peer's role have changed.</summary>
    private void OnNeighboursChanged(Instant now)
    {
        if (_store.Count > 0)
            _rounds.ScheduleNewcomerSearch(now);
    }

    /// <summary>
    /// Whether a claim counts as evidence of a conflict. The key of an expired claim may be claimed anew, and no keeper accepts a claim
    /// beyond the maximum lifetime.
    /// </summary>
    private bool IsCurrent(Claim claim, Instant now)
    {
        var left = claim.Until - DateOf(now);
        return left > -ConflictAnnouncer.MaxClockSkew && left <= ClaimStore.MaxTimeLeft + ConflictAnnouncer.MaxClockSkew;
    }

    /// <summary>Whether this peer is a keeper of a key, according to its own routing table.</summary>
    private bool IsKeeperOf(PeerId key, PeerNeighbours neighbours)
    {
        var distance = key.DistanceTo(_self);
        return !neighbours.IsLeaf && _rounds.RangeIn(neighbours).IsKeeper(
            key,
            _self,
            neighbours.Table.Closest(key, KeeperRange.MaxPeers, skipSuspects: true)
                .Count(contact => contact.Plans.HasFlag(PlanSet.Claims) && key.DistanceTo(contact.Id) < distance));
    }

    /// <summary>Returns the first instant that is certainly after a date. Dates have a finer resolution than instants.</summary>
    private Instant FirstAfter(DateTimeOffset date) => Instant.Zero + (date - TimeOrigin) + TimeSpan.FromMicroseconds(1);

    /// <summary>Stores claims of one key, and checks for a conflict.</summary>
    /// <returns>The outcome for the last claim, or <see cref="ClaimOutcome.BadSignature"/> if any is forged.</returns>
    private ClaimOutcome Keep(IReadOnlyList<Claim> claims, in PeerId from, Turn turn, bool areRequested = false)
    {
        if (!TakesClaims(turn))
        {
            _counters.ClaimsRefused += claims.Count;
            return ClaimOutcome.Full;
        }

        var date = DateOf(turn.Now);
        var key = claims[0].Key;
        var before = _store.Find(key, date).Count;
        var outcome = ClaimOutcome.Kept;
        for (var i = 0; i < claims.Count && outcome != ClaimOutcome.BadSignature; i++)
            outcome = _store.Put(claims[i], from, date, turn.Now, areRequested);

        ReportChanges(turn.Output);
        var after = _store.Find(key, date);
        if (after.Count > before)
            _rounds.ScheduleNewcomerSearch(turn.Now);
        if (before < 2 && after.Count == 2)
        {
            _announcer.Report(after[0], after[1], wasBroadcast: false, date, turn.Output);

            // A peer that gets both claims at once is a new keeper. An earlier keeper has announced the conflict.
            if (before == 1)
                _announcer.Announce(after[0], after[1], _rounds.RankFor(key, turn.Neighbours), date, turn.Now);
        }

        return outcome;
    }

    private void ReportChanges(IPeerOutput output)
    {
        foreach (var (key, claims) in _store.TakeChanges())
            output.Signal(new KeptClaimsChanged(key, claims));
    }

    /// <summary>Stores the claims fetched from another keeper. Returns false if one is forged, or if their keys differ.</summary>
    private bool OnFetched(Contact from, IReadOnlyList<Claim> claims, Turn turn)
    {
        if (!_fetcher.OnResponse(from.Id, turn))
        {
            _counters.UnmatchedReplies++;
            return true;
        }

        if (claims.Count == 0
            || (claims[^1].Key == claims[0].Key && Keep(claims, from.Id, turn, areRequested: true) != ClaimOutcome.BadSignature))
            return true;

        _counters.ClaimsRejected++;
        _fetcher.GiveUp(from.Id);
        return false;
    }
}
