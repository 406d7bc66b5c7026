using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// Takes the application's calls to a verdict. A new claim passes the validator first, and is sent only once a keeper is known to last. A
/// search is repeated while keepers are busy or catch up.
/// </summary>
internal sealed class ClaimCalls(
    ClaimSearches searches, ClaimChecks checks, ConflictAnnouncer announcer, Func<Instant, DateTimeOffset> dateOf, PeerCounters counters)
{
    /// <summary>The maximum number of calls at a time. A host lets further ones wait their turn.</summary>
    public const int MaxRunning = 64;

    /// <summary>The delay doubles each time, so these take about three seconds.</summary>
    private const int MaxRetries = 6;

    private static readonly TimeSpan FirstRetryDelay = TimeSpan.FromMilliseconds(50);

    private readonly PriorityQueue<ClaimRequest, Instant> _retries = new();
    private uint _lastNumber;
    private int _running;

    /// <summary>Whether the latest search has met a keeper that lasts. Until then, a new claim is preceded by a read.</summary>
    public bool HasLastingKeeper { private get; set; }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _retries.TryPeek(out _, out var due) ? due : Instant.Never;

    /// <summary>Reads the claims of a key, and stores <paramref name="claim"/> if there is one. Returns the call's number.</summary>
    public uint Start(in PeerId key, Claim? claim, ClaimCaller caller, Turn turn)
    {
        var request = new ClaimRequest(++_lastNumber, key, claim, caller);
        if (++_running > MaxRunning)
        {
            counters.ClaimQueriesRefused++;
            Withhold(request, ClaimOutcome.Busy, $"The peer is busy with {MaxRunning} other claims.", turn);
        }
        else if (claim is null)
        {
            Search(request, turn);
        }
        else
        {
            checks.Judge(claim, (verdict, later) => OnJudged(request, verdict, later), turn);
        }

        return request.Number;
    }

    public void OnSearchEnded(ClaimSearch search, ClaimTally tally, Turn turn)
    {
        var request = search.Request;
        var isOnlyRead = request.Claim is not null && search.Claim is null;
        if (request.Caller != ClaimCaller.Discovery && tally.HasResponses)
            HasLastingKeeper = tally.HasLastingKeeper;

        // Without a lookup, the search may have missed a newcomer.
        var mayChange = tally.MayChangeSoon || (search.HasSkippedLookup && tally.Silent > 0 && request.Retries == 0);
        var mayRetry = request is { Retries: < MaxRetries, Caller: not ClaimCaller.Discovery };
        if (isOnlyRead && tally.HasLastingKeeper)
            searches.Start(request, request.Claim, turn);
        else if (isOnlyRead && tally is { HasResponses: true, Silent: 0 })
            Withhold(request, ClaimOutcome.NoFile, ClaimTally.NoFileReason, turn);
        else if (tally.Verdict == ClaimVerdict.Undecided && mayChange && mayRetry)
            _retries.Enqueue(request, turn.Now + (FirstRetryDelay * (1 << request.Retries++)));
        else
            Complete(request, tally.ToResult() with { PeersQueried = search.PeersQueried, ClockSkew = search.ClockSkew }, turn);
    }

    public void Advance(Turn turn)
    {
        while (NextDeadline <= turn.Now)
            Search(_retries.Dequeue(), turn);
    }

    private void OnJudged(ClaimRequest request, MessageVerdict? verdict, Turn turn)
    {
        if (verdict is null)
            Withhold(request, ClaimOutcome.Busy, "The validator has given no verdict on the claim.", turn);
        else if (verdict.Kind == VerdictKind.Reject)
            Withhold(request, ClaimOutcome.Rejected, $"The validator has rejected the claim: {verdict.Reason}", turn);
        else
            Search(request, turn);
    }

    private void Search(ClaimRequest request, Turn turn) =>
        searches.Start(request, HasLastingKeeper || request.Caller == ClaimCaller.Discovery ? request.Claim : null, turn);

    private void Withhold(ClaimRequest request, ClaimOutcome refusal, string reason, Turn turn)
    {
        var result = new ClaimResult(request.Key, request.Claim is { } own ? [own] : [], Keepers: 0, Answers: 0)
        {
            Reason = reason,
            Refusal = refusal,
            IsWithheld = refusal != ClaimOutcome.Busy,
        };
        Complete(request, result, turn);
    }

    private void Complete(ClaimRequest request, ClaimResult result, Turn turn)
    {
        _running--;
        if (result.Claims is [var first, var second])
            announcer.Report(first, second, wasBroadcast: false, dateOf(turn.Now), turn.Output);

        turn.Signal(new ClaimCompleted(request.Number, result));
    }
}
