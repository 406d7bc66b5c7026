using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// Pulls the claims that this peer lacks from other keepers, by range-based set reconciliation (Meyer 2023). A pull greets the keeper, gets
/// the fingerprints of some ranges, and has those split that differ, until the keeper lists keys. It then fetches the lacking ones. Keepers
/// have much the same claims, so only one pull at a time goes beyond the first fingerprints.
/// </summary>
internal sealed class ClaimFetcher(
    PeerId self, StoreQueue store, ClaimKeeper keeper, ClaimChecks checks, KeeperStanding standing, PeerCounters counters)
{
    /// <summary>The maximum number of fetches in flight, because more responses at once could overflow a link.</summary>
    public const int MaxInFlight = 64;

    /// <summary>The maximum number of ranges and keys that wait in one pull.</summary>
    public const int MaxBacklog = 16 * ClaimDigestFrame.MaxKeys;

    private const int MaxPulls = 2 * KeeperRange.MaxPeers;
    private const int KeysPerStep = 512;

    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(3);

    /// <summary>After this time the next pull gets its turn, so that a slow or hostile keeper cannot hold up the others.</summary>
    private static readonly TimeSpan TimeSlice = TimeSpan.FromSeconds(5);

    private readonly OrderedDictionary<PeerId, ClaimPull> _pulls = [];

    /// <summary>
    /// What each keeper had at the end of its last pull. Stores that differ for good, as full ones do, are compared once.
    /// </summary>
    private readonly Dictionary<PeerId, EndedPull> _pulled = [];
    private (ClaimPull Pull, Instant Until)? _active;
    private bool _isStepping;
    private bool _needsStep;
    private ulong _lastNumber = RequestNumbers.FirstFetch;

    public Action<ClaimPull, Turn>? Ended { get; set; }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => Instant.EarliestOf(_pulls.Values, pull => pull.Awaited > 0 ? pull.Deadline : Instant.Never);

    /// <summary>The longest backlog. Keepers have much the same keys, so their sum would say too much.</summary>
    public long Lacking => _pulls.Values.Where(pull => pull.HasWork).Select(pull => pull.Remaining).DefaultIfEmpty().Max();

    public bool IsPullingFrom(in PeerId other) => _pulls.ContainsKey(other);

    /// <summary>
    /// Starts a pull. One for all keys replaces a running one, which may have begun before the keeper had its last claims.
    /// </summary>
    public void Start(Contact from, CompareStep firstStep, Turn turn)
    {
        if (firstStep == CompareStep.Shared && IsPullingFrom(from.Id))
            return;

        Ask(Add(from, firstStep, turn), new FindClaimsFrame(RequestNumbers.Greeting, self), turn);
    }

    public void OnGreeted(Contact from, KeptClaimsFrame greeting, Turn turn)
    {
        if (Awaiting(from) is not { Greeting: null } pull)
            return;

        pull.Awaited--;
        pull.Greeting = greeting;
        if (greeting.State.HasFlag(KeeperState.Compares) && !greeting.State.HasFlag(KeeperState.Empty))
            Ask(pull, new CompareClaimsFrame(pull.Number, standing.ViewOf(turn.Neighbours).OwnKeys, pull.FirstStep), turn);

        Continue(pull, turn);
    }

    /// <summary>A keeper that does not compare sends its lists unasked, and before it answers a greeting.</summary>
    public void OnDigest(Contact from, ClaimDigestFrame digest, Turn turn)
    {
        var pull = _pulls.GetValueOrDefault(from.Id) ?? Add(from, CompareStep.Shared, turn);
        if (pull.Jobs > MaxInFlight)
            Drop(pull);
        else
            FindLacking(pull, digest.Keys, keys => keys.ForEach(pull.Listed.Enqueue), turn);
    }

    public void OnRanges(Contact from, ClaimRangesFrame response, Turn turn)
    {
        if (Awaiting(from, response.Request) is not { } pull)
            return;

        pull.Awaited--;
        if (response.HasFailed)
        {
            End(pull, PullResult.Failed, turn);
        }
        else if (pull.Offered is null)
        {
            OnFirstSummaries(pull, response.Summaries, turn);
        }
        else
        {
            foreach (var summary in response.Summaries.Reverse())
                pull.Ranges.Push(summary);
            foreach (var key in response.Keys)
                pull.Listed.Enqueue(key);

            Continue(pull, turn);
        }
    }

    /// <summary>Stores the claims of a fetched key. Returns false if one is forged, or if their keys differ.</summary>
    public bool OnFetched(Contact from, KeptClaimsFrame response, Turn turn)
    {
        if (Awaiting(from, response.Request) is not { } pull)
            return true;

        Claim[] claims = [.. response.Claims];
        if (!Array.TrueForAll(claims, claim => checks.IsGenuine(claim, claims[0].Key)))
        {
            End(pull, PullResult.Failed, turn);
            return false;
        }

        pull.Awaited--;
        pull.Deadline = turn.Now + ResponseTimeout;
        pull.Jobs++;
        if (response.Outcome != ClaimOutcome.Kept || claims is [])
            OnKept(response.Outcome == ClaimOutcome.Kept ? [] : null, turn);
        else
            keeper.KeepAll(claims, pull.Sender, OnKept, turn);

        return true;

        void OnKept(PutResult[]? results, Turn later)
        {
            pull.Jobs--;
            if (results is null || results.Any(result => result.Outcome == ClaimOutcome.Busy))
                pull.Worsen(PullResult.Failed);
            else if (results.Any(result => result.Outcome is ClaimOutcome.Full or ClaimOutcome.OverShare))
                pull.Worsen(PullResult.LacksRoom);

            Continue(pull, later);
        }
    }

    public void OnUnreachable(in PeerId other, Turn turn)
    {
        if (_pulls.TryGetValue(other, out var pull))
            End(pull, PullResult.Unreachable, turn);
    }

    /// <summary>Ends the pulls whose keepers are silent.</summary>
    public void Advance(Turn turn)
    {
        if (NextDeadline > turn.Now)
            return;

        foreach (var pull in _pulls.Values.Where(each => each.Awaited > 0 && each.Deadline <= turn.Now).ToArray())
            End(pull, PullResult.Silent, turn);
    }

    private static void Ask(ClaimPull pull, Frame request, Turn turn)
    {
        pull.Awaited++;
        pull.Deadline = turn.Now + ResponseTimeout;
        turn.Send(pull.Keeper, request);
    }

    private static void AskForDetails(ClaimPull pull, List<RangeSummary> ranges, Turn turn)
    {
        if (ranges is not [])
            Ask(pull, new CompareClaimsFrame(pull.Number, ranges.ConvertAll(each => each.Range), CompareStep.Details), turn);
    }

    private ClaimPull Add(Contact from, CompareStep firstStep, Turn turn)
    {
        var sender = new Sender(SourceId.Of(from, turn.Neighbours), IsKeeper: true, CountShares(from, turn.Neighbours))
        {
            FillsNewcomer = !standing.IsEstablished,
        };
        var pull = new ClaimPull(from, ++_lastNumber, sender, firstStep);
        _pulls.Remove(from.Id);
        if (_pulls.Count >= MaxPulls)
            End(_pulls.GetAt(_pulls.Count - 1).Value, PullResult.Failed, turn);

        _pulls.Add(from.Id, pull);
        return pull;
    }

    /// <summary>
    /// All claims of a keeper may come from its neighbours, so each of few addresses may bring more than the usual share.
    /// </summary>
    private int CountShares(Contact from, PeerNeighbours neighbours) => neighbours.Table.Trusts(from.Id)
        ? standing.ViewOf(neighbours).Nearby.Take(ClaimAccounts.Shares).Select(each => SourceId.Of(each, neighbours)).Distinct().Count()
        : ClaimAccounts.Shares;

    private bool IsRunning(ClaimPull pull) => _pulls.GetValueOrDefault(pull.Keeper.Id) == pull;

    private ClaimPull? Awaiting(Contact from, ulong? request = null)
    {
        if (_pulls.GetValueOrDefault(from.Id) is { Awaited: > 0 } pull && (request ?? pull.Number) == pull.Number)
            return pull;

        counters.UnmatchedReplies++;
        return null;
    }

    private void OnFirstSummaries(ClaimPull pull, IReadOnlyList<RangeSummary> summaries, Turn turn)
    {
        pull.Offered = summaries.Aggregate(default(Fingerprint), (sum, each) => sum + each.Fingerprint);
        if (_pulled.GetValueOrDefault(pull.Keeper.Id) is { } last && last.Offered == pull.Offered && last.StillHolds(store.Figures))
            End(pull, last.Result, turn);
        else
            FindDiffering(pull, summaries, (differing, _) => differing.ForEach(pull.Ranges.Push), turn);
    }

    /// <summary>
    /// Takes the next step of a pull if it has its turn, and then that of the next pull if this one has given up its turn.
    /// </summary>
    private void Continue(ClaimPull pull, Turn turn)
    {
        if (!IsRunning(pull))
            return;

        if (pull.Ranges.Count + pull.Listed.Count > MaxBacklog)
            Drop(pull);

        if (!pull.IsBusy && !pull.HasWork)
            End(pull, pull.Result, turn);
        else
            StepActive(turn);
    }

    /// <summary>A store in memory finishes a step at once, which asks for the next. A loop keeps that from filling the stack.</summary>
    private void StepActive(Turn turn)
    {
        _needsStep = true;
        if (_isStepping)
            return;

        _isStepping = true;
        while (_needsStep)
        {
            _needsStep = false;
            if (ChooseActive(turn.Now) is { } pull)
                Step(pull, turn);
        }

        _isStepping = false;
    }

    private ClaimPull? ChooseActive(Instant now)
    {
        if (_active is var (former, until) && (!IsRunning(former) || until <= now))
        {
            _active = null;
            if (IsRunning(former) && _pulls.Remove(former.Keeper.Id))
                _pulls.Add(former.Keeper.Id, former);
        }

        if (_active is null && _pulls.Values.FirstOrDefault(each => each.HasWork) is { } next)
            _active = (next, now + TimeSlice);

        return _active?.Pull;
    }

    /// <summary>Everything is compared again just before it is requested, because another keeper may have brought it meanwhile.</summary>
    private void Step(ClaimPull pull, Turn turn)
    {
        while (pull.Awaited + pull.Jobs < MaxInFlight && pull.Lacking.TryDequeue(out var key))
            Ask(pull, new FindClaimsFrame(pull.Number, key), turn);

        if (pull.IsBusy)
            return;

        if (pull.Listed.Count > 0)
        {
            ListedKey[] listed = [.. Enumerable.Range(0, Math.Min(KeysPerStep, pull.Listed.Count)).Select(_ => pull.Listed.Dequeue())];
            FindLacking(pull, listed, keys => keys.ForEach(each => pull.Lacking.Enqueue(each.Key)), turn);
        }
        else if (pull.Ranges.Count > 0)
        {
            FindDiffering(pull, TakeRanges(pull), (differing, later) => AskForDetails(pull, differing, later), turn);
        }
    }

    /// <summary>Takes as many ranges as make a response of moderate length.</summary>
    private static List<RangeSummary> TakeRanges(ClaimPull pull)
    {
        var ranges = new List<RangeSummary>();
        for (var entries = 0; entries < KeysPerStep && ranges.Count < CompareClaimsFrame.MaxRanges && pull.Ranges.TryPop(out var next);)
        {
            ranges.Add(next);
            entries += ClaimComparer.EntriesFor(next.Fingerprint.Count);
        }

        return ranges;
    }

    private void FindDiffering(ClaimPull pull, IReadOnlyList<RangeSummary> summaries, Action<List<RangeSummary>, Turn> then, Turn turn) =>
        Run(pull, each => summaries.Where(theirs => each.Index.FingerprintOf(theirs.Range) != theirs.Fingerprint).ToList(), then, turn);

    private void FindLacking(ClaimPull pull, IReadOnlyList<ListedKey> listed, Action<List<ListedKey>> then, Turn turn) => Run(
        pull,
        each => each.FindLacking(listed, pull.Sender),
        (lacking, _) =>
        {
            pull.Worsen(lacking.LacksRoom ? PullResult.LacksRoom : PullResult.Complete);
            then(lacking.Keys);
        },
        turn);

    private void Run<TResult>(ClaimPull pull, Func<ClaimStore, TResult> work, Action<TResult, Turn> then, Turn turn)
        where TResult : class
    {
        pull.Jobs++;
        store.Run(work, OnResult, turn);

        void OnResult(TResult? result, Turn later)
        {
            pull.Jobs--;
            if (result is null)
                End(pull, PullResult.Failed, later);
            else if (IsRunning(pull))
                then(result, later);

            Continue(pull, later);
        }
    }

    /// <summary>The next pull finds what this one has no memory for.</summary>
    private void Drop(ClaimPull pull)
    {
        counters.ClaimDigestsDropped++;
        pull.Worsen(PullResult.Failed);
        while (pull.Ranges.Count + pull.Listed.Count > MaxBacklog)
        {
            if (!pull.Listed.TryDequeue(out _))
                pull.Ranges.Pop();
        }
    }

    private void End(ClaimPull pull, PullResult result, Turn turn)
    {
        if (!IsRunning(pull))
            return;

        _pulls.Remove(pull.Keeper.Id);
        pull.Worsen(result);
        if (pull.Result > PullResult.LacksRoom)
            counters.ClaimDigestsDropped++;
        else if (pull.Offered is { } offered)
            Remember(pull, offered);

        Ended?.Invoke(pull, turn);
        StepActive(turn);
    }

    private void Remember(ClaimPull pull, Fingerprint offered)
    {
        if (_pulled.Count >= MaxPulls)
            _pulled.Clear();

        _pulled[pull.Keeper.Id] = new EndedPull(offered, pull.Result, store.Figures);
    }

    /// <summary>What a keeper had at the end of a pull, how that has ended, and this peer's own store then.</summary>
    private sealed record EndedPull(Fingerprint Offered, PullResult Result, StoreFigures? Own)
    {
        /// <summary>Whether another pull of the same claims would end the same.</summary>
        public bool StillHolds(StoreFigures? now) => Own is not null && (now?.Damaged, now?.Unbanned) == (Own.Damaged, Own.Unbanned)
            && (Result == PullResult.Complete || (now!.Bytes == Own.Bytes && now.Room <= Own.Room));
    }
}
