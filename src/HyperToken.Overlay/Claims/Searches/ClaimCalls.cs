using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// Takes the application's calls to a verdict. A new claim passes the validator first, and is sent only once a keeper is known to last. A
/// search is repeated while keepers are busy or catch up. A record is signed only after a read, and again if the write meets a newer one.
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
    private readonly UndecidedPuts _undecided = new();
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
        if (!TryAdmit(request, turn))
            return request.Number;

        if (NamedRecordKey.IsReserved(key))
            Withhold(request, ClaimOutcome.Rejected, "The key is reserved for a record.", turn);
        else if (claim is null)
            Search(request, turn);
        else
            Judge(request, later => Search(request, later), turn);

        return request.Number;
    }

    /// <summary>
    /// Gets or puts a record. Returns the call's number. The verdict is <see cref="ClaimVerdict.Claimed"/> with the version that was found
    /// or stored, and <see cref="ClaimVerdict.Unclaimed"/> if there is none.
    /// </summary>
    public uint Start(NamedRecordCall call, Turn turn)
    {
        var request = new NamedRecordRequest(++_lastNumber, call);
        if (request.IsPut)
            _undecided.OnBeginning(request);
        if (TryAdmit(request, turn))
            Search(request, turn);

        return request.Number;
    }

    public void OnSearchEnded(ClaimSearch search, ClaimTally tally, Turn turn)
    {
        var request = search.Request;
        var isOnlyRead = search.Claim is null && (request.Claim is not null || request.WritesAfterReading);
        if (request.Caller != ClaimCaller.Discovery && tally.HasResponses)
            HasLastingKeeper = tally.HasLastingKeeper;

        // Without a lookup, the search may have missed a newcomer. And a keeper cannot dial a leaf whose link had broken.
        var mayHaveMissed = search.HasSkippedLookup || turn.Neighbours.IsLeaf;
        var mayChange = tally.MayChangeSoon || (mayHaveMissed && tally.Silent > 0 && request.Retries == 0);
        var mayRetry = request is { Retries: < MaxRetries, Caller: not ClaimCaller.Discovery };
        if (request is NamedRecordRequest { IsPut: true } put && (isOnlyRead ? tally.Verdict != ClaimVerdict.Undecided : put.IsOvertaken))
            WriteRecord(put, search, turn);
        else if (isOnlyRead && tally.HasLastingKeeper && request.Claim is { } claim)
            searches.Start(request, claim, turn);
        else if (isOnlyRead && tally is { HasResponses: true, HasLastingKeeper: false, Silent: 0 })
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

    private static ClaimResult RefusalOf(ClaimRequest request, ClaimOutcome refusal, string reason) =>
        new(request.Key, request.Claim is { } own ? [own] : [], Keepers: 0, Answers: 0)
        {
            Reason = reason,
            Refusal = refusal,
            IsWithheld = refusal != ClaimOutcome.Busy,
        };

    private bool TryAdmit(ClaimRequest request, Turn turn)
    {
        if (_running < MaxRunning)
        {
            _running++;
            return true;
        }

        counters.ClaimQueriesRefused++;
        var busy = RefusalOf(request, ClaimOutcome.Busy, $"The peer is busy with {MaxRunning} other claims.");
        turn.Signal(new ClaimCompleted(request.Number, busy));
        return false;
    }

    /// <summary>Goes on only if the validator accepts the request's claim.</summary>
    private void Judge(ClaimRequest request, Action<Turn> then, Turn turn)
    {
        checks.Judge(request.Claim!, OnVerdict, turn);

        void OnVerdict(MessageVerdict? verdict, Turn later)
        {
            if (verdict is null)
                Withhold(request, ClaimOutcome.Busy, $"The validator has given no verdict on the {request.Noun}.", later);
            else if (verdict.IsRefusal)
                Withhold(request, ClaimOutcome.Rejected, $"The validator has rejected the {request.Noun}: {verdict.Reason}", later);
            else
                then(later);
        }
    }

    private void Search(ClaimRequest request, Turn turn)
    {
        (request as NamedRecordRequest)?.BeginRead();
        searches.Start(request, HasLastingKeeper || request.Caller == ClaimCaller.Discovery ? request.Claim : null, turn);
    }

    private void WriteRecord(NamedRecordRequest put, ClaimSearch earlier, Turn turn)
    {
        if (put.Signatures > MaxRetries)
            Withhold(put, ClaimOutcome.Busy, "Another peer with the author's key keeps putting newer versions of the record.", turn);
        else if (put.HasLastVersion)
            Withhold(put, ClaimOutcome.Rejected, "The record has the highest possible version. Use another name.", turn);
        else if (put.TrySign(dateOf(turn.Now)) is not { } record)
            Withhold(put, ClaimOutcome.Rejected, "The author's key was disposed of before the put had ended.", turn);
        else
            Judge(put, later => searches.Write(record, earlier, later), turn);
    }

    private void Withhold(ClaimRequest request, ClaimOutcome refusal, string reason, Turn turn) =>
        Complete(request, RefusalOf(request, refusal, reason), turn);

    private void Complete(ClaimRequest request, ClaimResult result, Turn turn)
    {
        _running--;
        var date = dateOf(turn.Now);
        if (result.Claims is [var first, var second])
            announcer.Report(first, second, wasBroadcast: false, date, turn);
        if (request is NamedRecordRequest { Signed: { } signed })
            _undecided.OnEnded(signed, result.Verdict);

        turn.Signal(new ClaimCompleted(request.Number, request.Conclude(result, date)));
    }
}
