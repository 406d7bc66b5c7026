using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>Answers the requests that reach a keeper, and says with each response how much its word is worth.</summary>
internal sealed class ClaimResponder(
    ClaimSettings settings, StoreQueue store, ClaimKeeper keeper, KeeperStanding standing, KeeperUpkeep upkeep,
    Func<Instant, DateTimeOffset> dateOf, PeerCounters counters)
{
    /// <summary>The requests of one peer that may wait for the disk or the validator. It needs far fewer.</summary>
    public const int MaxWaitingOfPeer = 512;

    public const int MaxWaiting = 4096;

    private readonly Dictionary<PeerId, int> _waiting = [];
    private int _waitingCount;

    /// <summary>Grows while other keepers pull.</summary>
    public long Served { get; private set; }

    /// <summary>Stores a genuine claim if there is one, and lists the claims of the key.</summary>
    public void Respond(
        PeerId requester, SourceId source, ulong request, PeerId key, Claim? claim, Action<KeptClaimsFrame, Turn> respond, Turn turn)
    {
        if (RequestNumbers.IsSearch(request))
            upkeep.OnAsked(turn);
        else
            Served++;

        // A vote must not rest on a read from before the keeper had caught up.
        var couldVote = standing.Votes(key, turn.Neighbours);
        if (!TryAdmit(requester))
            respond(Describe(request, ClaimOutcome.Busy, turn), turn);
        else if (claim is null)
            keeper.Find(key, ClaimOutcome.Kept, OnResult, turn);
        else
            keeper.Keep(claim, new Sender(source), OnResult, turn);

        void OnResult(PutResult? result, Turn later)
        {
            Release(requester);
            var response = Describe(request, result?.Outcome ?? ClaimOutcome.Busy, later);
            var vote = result is null || !keeper.TakesClaims(later) || !standing.Votes(key, later.Neighbours) ? KeeperState.None
                : couldVote ? KeeperState.Votes
                : KeeperState.CatchingUp;
            var ended = result?.After is [{ Record: not null } record] && record.ValueUntil <= dateOf(later.Now)
                ? KeeperState.ValueEnded
                : KeeperState.None;
            respond(response with { Claims = result?.Shown ?? [], State = response.State | vote | ended }, later);
        }
    }

    /// <summary>Answers a keeper that pulls. <paramref name="ranges"/> replaces those of the request.</summary>
    public void Compare(Contact from, CompareClaimsFrame request, IdRange[] ranges, Turn turn) => RunFor(
        from,
        each => request.Step == CompareStep.Details
            ? ClaimComparer.Detail(request.Request, ranges, each.Index)
            : ClaimComparer.Summarize(request.Request, ranges, each.Index),
        (response, later) =>
        {
            Served++;
            counters.ClaimDigestsSent++;
            later.Send(from, response ?? new ClaimRangesFrame(request.Request, [], []) { HasFailed = true });
        },
        turn);

    /// <summary>Responds once the store has dealt with the sender's earlier frames, on which the outcome may depend.</summary>
    public void RespondAfterEarlierWork(Contact from, ulong request, Func<Turn, ClaimOutcome> decide, Turn turn) =>
        RunFor(
            from,
            each => each,
            (done, later) => later.Send(from, Describe(request, done is null ? ClaimOutcome.Busy : decide(later), later)),
            turn);

    /// <summary>Returns a response without claims, and so without a vote.</summary>
    public KeptClaimsFrame Describe(ulong request, ClaimOutcome outcome, Turn turn)
    {
        upkeep.CheckForDamage(turn);
        var state = KeeperState.Compares
            | (standing.CanVouch(turn) ? KeeperState.Established : 0)
            | (upkeep.MayVoteSoon ? KeeperState.CatchingUp : 0)
            | (store.Figures is { Room: 0 } ? KeeperState.Full : 0)
            | (keeper.TakesClaims(turn) ? 0 : KeeperState.Leaving)
            | (store.IsOnDisk || settings.IsInMemory ? KeeperState.Lasting : 0)
            | (store.Figures is { Keys: 0 } ? KeeperState.Empty : 0);

        // A newcomer would wait for ever for keepers that only a setting promises.
        var isSearch = RequestNumbers.IsSearch(request);
        var known = Math.Max(standing.CountKeepers(turn), isSearch ? settings.NetworkSize : 0);
        return new KeptClaimsFrame(request, outcome, [])
        {
            State = state,
            KnownKeepers = Math.Min(known, ClaimResult.MaxKeepers),
            Neighbours = isSearch ? [] : [.. standing.ListForNewcomers(turn).Select(id => id.Prefix)],
        };
    }

    /// <summary>The result is null if the keeper is busy, or its disk has failed.</summary>
    private void RunFor<TResult>(Contact from, Func<ClaimStore, TResult> work, Action<TResult?, Turn> then, Turn turn)
        where TResult : class
    {
        if (!TryAdmit(from.Id))
        {
            then(null, turn);
            return;
        }

        store.Run(
            work,
            (result, later) =>
            {
                Release(from.Id);
                then(result, later);
            },
            turn);
    }

    private bool TryAdmit(in PeerId requester)
    {
        var waiting = _waiting.GetValueOrDefault(requester);
        if (waiting >= MaxWaitingOfPeer || _waitingCount >= MaxWaiting)
        {
            counters.ClaimQueriesRefused++;
            return false;
        }

        _waiting[requester] = waiting + 1;
        _waitingCount++;
        return true;
    }

    private void Release(in PeerId requester)
    {
        _waitingCount--;
        if (--_waiting[requester] == 0)
            _waiting.Remove(requester);
    }
}
