using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// A peer's feature for claims. It connects the parts that keep the claims whose keys are close to the peer's id, synchronise them with
/// other keepers, announce conflicts, and query keepers on behalf of the application. The application's records go the same ways, as
/// claims with a <see cref="NamedRecordHeader"/>. They have nothing to do with the locate records in <see cref="Records"/>.
/// </summary>
internal sealed class ClaimExchange : IPeerFeature
{
    private readonly PeerId _self;
    private readonly ClaimChecks _checks;
    private readonly KeeperStanding _standing;
    private readonly ConflictAnnouncer _announcer;
    private readonly ClaimKeeper _keeper;
    private readonly ClaimFetcher _fetcher;
    private readonly KeeperUpkeep _upkeep;
    private readonly ClaimResponder _responder;
    private readonly KeeperRounds _rounds;
    private readonly StrayClaims _strays;
    private readonly ClaimTakeOvers _takeOvers;
    private readonly ClaimSearches _searches;

    /// <summary>Null unless the peer drains.</summary>
    private ClaimHandOver? _handOver;

    public ClaimExchange(
        Contact self, ClaimSettings settings, ClaimHosting hosting, AbsentKeepers absent, LookupStarter lookups,
        Action<byte[], Turn> broadcastConflict)
    {
        var counters = lookups.Counters;
        _self = self.Id;
        Store = new StoreQueue(hosting.Store ?? new ClaimStore(new MemoryClaimTable(), settings), DateOf);
        _checks = new ClaimChecks(counters) { HasValidator = hosting.HasValidator };
        _standing = new KeeperStanding(self.Id, settings, absent);
        _announcer = new ConflictAnnouncer(counters, broadcastConflict);
        _keeper = new ClaimKeeper(settings, Store, _checks, _standing, _announcer, DateOf, counters);
        _fetcher = new ClaimFetcher(self.Id, Store, _keeper, _checks, _standing, counters);
        _upkeep = new KeeperUpkeep(Store, _keeper, _standing, _fetcher, DateOf, counters);
        _responder = new ClaimResponder(settings, Store, _keeper, _standing, _upkeep, DateOf, counters);
        _rounds = new KeeperRounds(self.Id, Store, _standing, DateOf);
        _strays = new StrayClaims(self.Id, Store, _standing, lookups);
        _takeOvers = new ClaimTakeOvers(_fetcher);
        _searches = new ClaimSearches(self, settings, _responder, _checks, _standing, lookups, DateOf)
        {
            IsInThisProcess = hosting.IsInThisProcess,
        };
        Calls = new ClaimCalls(_searches, _checks, _announcer, DateOf, counters)
        {
            HasLastingKeeper = settings.IsInMemory || self.Address == Contact.InProcessAddress,
        };
        _searches.Ended = Calls.OnSearchEnded;
        _fetcher.Ended = OnPullEnded;
    }

    /// <summary>The date at which the peer's time was zero.</summary>
    public DateTimeOffset TimeOrigin { get; set; } = DateTimeOffset.UnixEpoch;

    public StoreQueue Store { get; }

    public ClaimCalls Calls { get; }

    /// <summary>Whether this keeper's word counts in verdicts.</summary>
    public bool IsEstablished => _standing.IsEstablished;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => Instant.EarliestOf(
        _upkeep.NextDeadline,
        _rounds.NextDeadline,
        _strays.NextDeadline,
        _announcer.NextDeadline,
        _fetcher.NextDeadline,
        _handOver?.NextDeadline ?? Instant.Never,
        _searches.NextDeadline,
        Calls.NextDeadline);

    /// <inheritdoc cref="KeeperUpkeep.Begin"/>
    public void CatchUp(Turn turn) => _upkeep.Begin(turn);

    /// <summary>Runs an operator's work on the store. The keeper also prepares to vote, so that the operator sees whether it can.</summary>
    public void UseStore<TResult>(Func<ClaimStore, TResult> work, Action<TResult?> then, Turn turn)
        where TResult : class
    {
        _upkeep.OnAsked(turn);
        Store.Run(work, (result, _) => then(result), turn);
    }

    /// <summary>A draining peer takes no further claims, and hands over those that it has.</summary>
    public void SetDraining(bool isDraining, Turn turn)
    {
        var isUndone = _keeper.IsDraining && !isDraining;
        _keeper.IsDraining = isDraining;

        // A hand-over that has ended begins anew, because its keepers may be gone by now.
        if (!isDraining || _handOver?.IsRunning != true)
        {
            _handOver = isDraining ? new ClaimHandOver(_self, Store, _standing, turn.Now) : null;
            _handOver?.Begin(turn);
        }

        if (isUndone)
            _upkeep.Begin(turn);

        Advance(turn);
    }

    /// <summary>Measures the claims for the node's life cycle. The host adds its file.</summary>
    public Holding Measure(PeerNeighbours neighbours)
    {
        var hasSuccessors = _handOver?.HasSuccessors ?? _standing.ViewOf(neighbours).Nearby is not [];
        var holding = new Holding(KeptKind.Claims)
        {
            IsDraining = _handOver is not null,
            IsCounting = _handOver is null ? _upkeep.IsAwaited : _handOver.IsWaitingForStore,
            Missing = _handOver?.Missing ?? (_upkeep.IsAwaited ? _fetcher.Lacking : 0),
            LastCopies = _handOver?.LastCopies ?? (hasSuccessors ? 0 : Store.Keys),
            Progress = _handOver is null ? Store.Keys : _responder.Served,
            Successors = hasSuccessors ? Successors.Some : Successors.None,
        };
        return _handOver?.Explain(holding) ?? _upkeep.CatchUp.Explain(holding);
    }

    public void OnSignal(PeerSignal signal, Turn turn)
    {
        switch (signal)
        {
            case ContactAdded added:
                _standing.OnAdded(added.Contact.Id);
                _upkeep.CatchUp.RetrySoon(turn.Now);
                _handOver?.OnContactAdded(added.Contact.Id);
                OnNeighboursChanged(turn);
                break;
            case ContactEvicted evicted:
                _standing.OnEvicted(evicted.Contact, turn);
                if (evicted.HasLeft)
                    _upkeep.CatchUp.RetrySoon(turn.Now);

                OnNeighboursChanged(turn);
                break;
            case ContactReturned returned:
                _rounds.OnNeighbourSeen(returned.Contact, wasCutOff: true, turn.Now);
                _upkeep.CatchUp.RetrySoon(turn.Now);
                OnNeighboursChanged(turn);
                break;
            case RolePublished:
                OnNeighboursChanged(turn);
                break;
            case LinkOpened opened:
                _rounds.OnNeighbourSeen(opened.Contact, wasCutOff: false, turn.Now);
                break;
            case LookupCompleted { Purpose: LookupPurpose.Claim } lookup when !_strays.OnLookupCompleted(lookup, turn):
                _searches.OnLookupCompleted(lookup, turn);
                break;
            case ClaimBatchDone done:
                Store.OnDone(done, turn);
                break;
            case ClaimJudged judged:
                _checks.OnJudged(judged, turn);
                break;
        }
    }

    /// <summary>Processes a frame about claims.</summary>
    /// <returns>False if it is invalid, which is the sender's fault.</returns>
    public bool OnFrame(Contact from, Frame frame, Turn turn)
    {
        switch (frame)
        {
            case KeepClaimFrame keep when _checks.IsGenuine(keep.Claim):
                Respond(from, keep.Request, keep.Claim.Key, keep.Claim, turn);
                return true;
            case FindClaimsFrame find:
                OnFind(from, find, turn);
                return true;
            case CompareClaimsFrame compare:
                _responder.Compare(from, compare, RangesFor(from, compare, turn), turn);
                return true;
            case KeptClaimsFrame response:
                return OnResponse(from, response, turn);
            case ClaimRangesFrame ranges:
                _fetcher.OnRanges(from, ranges, turn);
                return true;
            case ClaimDigestFrame digest:
                if (_keeper.TakesClaims(turn))
                    _fetcher.OnDigest(from, digest, turn);

                return true;
            default:
                return false;
        }
    }

    /// <summary>Handles a peer that cannot be reached.</summary>
    public void OnSendFailed(Contact contact, Frame frame, Turn turn)
    {
        if (frame is KeepClaimFrame keep)
            _searches.OnSendFailed(contact, keep.Request, turn);
        else if (frame is FindClaimsFrame find && RequestNumbers.IsSearch(find.Request))
            _searches.OnSendFailed(contact, find.Request, turn);
        else if (frame is FindClaimsFrame query && RequestNumbers.IsHandOver(query.Request))
            _handOver?.OnUnreachable(contact.Id, turn.Now);
        else
            _fetcher.OnUnreachable(contact.Id, turn);
    }

    /// <summary>Handles the broadcast of a conflict. Any broadcast that this causes is deferred to <see cref="Advance"/>.</summary>
    public void OnConflict(EnvelopeBody broadcast, Turn turn) => _keeper.OnConflict(broadcast, turn);

    /// <summary>Does everything that is due.</summary>
    public void Advance(Turn turn)
    {
        _upkeep.Advance(turn);
        _rounds.Advance(turn);
        _strays.Advance(turn);
        _announcer.Advance(DateOf(turn.Now), turn);
        _fetcher.Advance(turn);
        _handOver?.Advance(turn);
        _searches.Advance(turn);
        Calls.Advance(turn);
    }

    private DateTimeOffset DateOf(Instant now) => now.ToDate(TimeOrigin);

    private void OnFind(Contact from, FindClaimsFrame find, Turn turn)
    {
        if (find.Request == RequestNumbers.Offer)
        {
            if (_keeper.TakesClaims(turn))
                _fetcher.Start(from, CompareStep.Shared, turn);
        }
        else if (find.Request == RequestNumbers.Greeting)
        {
            turn.Send(from, _responder.Describe(find.Request, ClaimOutcome.Kept, turn));
        }
        else if (RequestNumbers.IsHandOver(find.Request))
        {
            _responder.RespondAfterEarlierWork(
                from, find.Request,
                later => _keeper.TakesClaims(later) ? _takeOvers.Ask(from, find.Request, later) : ClaimOutcome.Full, turn);
        }
        else
        {
            Respond(from, find.Request, find.Key, claim: null, turn);
        }
    }

    private void Respond(Contact from, ulong request, in PeerId key, Claim? claim, Turn turn)
    {
        var source = claim is null ? SourceId.None : SourceId.Of(from, turn.Neighbours);
        _responder.Respond(from.Id, source, request, key, claim, (response, later) => later.Send(from, response), turn);
    }

    private bool OnResponse(Contact from, KeptClaimsFrame response, Turn turn)
    {
        if (RequestNumbers.IsSearch(response.Request))
            return _searches.OnKeptClaims(from, response, turn);
        if (RequestNumbers.IsFetch(response.Request))
            return _fetcher.OnFetched(from, response, turn);

        if (response.Request == RequestNumbers.Greeting)
            _fetcher.OnGreeted(from, response, turn);
        else
            _handOver?.OnResponse(from.Id, response, turn.Now);

        return true;
    }

    /// <summary>
    /// A routine pull leaves out the keys that this peer should not keep. It has only some of them, so they would differ every time.
    /// </summary>
    private IdRange[] RangesFor(Contact from, CompareClaimsFrame compare, Turn turn)
    {
        if (compare.Step == CompareStep.Details)
            return [.. compare.Ranges];

        _rounds.OnPulledBy(from, turn);
        return compare.Step == CompareStep.All || _strays.HasInvited(from.Id)
            ? [.. compare.Ranges.Union(_handOver?.RangesOf(from.Id) ?? [])]
            : [.. IdRange.Intersect(compare.Ranges, _standing.ViewOf(turn.Neighbours).OwnKeys).Take(ClaimRangesFrame.MaxSummaries)];
    }

    private void OnPullEnded(ClaimPull pull, Turn turn)
    {
        _takeOvers.OnPullEnded(pull);
        _upkeep.CatchUp.OnPullEnded(pull, turn);
        _upkeep.CheckForDamage(turn);
    }

    private void OnNeighboursChanged(Turn turn)
    {
        _searches.OnNeighboursChanged();
        _upkeep.OnNeighboursChanged(turn.Now);
        _rounds.OnNeighboursChanged(turn.Now);
        _strays.OnNeighboursChanged(turn.Now);
        _handOver?.OnNeighboursChanged();
    }
}

/// <summary>What a host gives a peer's claims.</summary>
internal sealed record ClaimHosting
{
    public static readonly ClaimHosting None = new();

    /// <summary>The store, which may have a file and outlives the peer's component; null for a new one in memory.</summary>
    public ClaimStore? Store { get; init; }

    /// <summary>Whether the host answers <see cref="ClaimToJudge"/>.</summary>
    public bool HasValidator { get; init; }

    /// <summary>Whether a peer with an address runs in this process.</summary>
    public Func<PeerId, bool>? IsInThisProcess { get; init; }
}
