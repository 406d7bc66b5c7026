using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Claims;

/// <summary>Stores the claims that reach a keeper by any way, and finds the conflicts among them.</summary>
internal sealed class ClaimKeeper(
    ClaimSettings settings, StoreQueue store, ClaimChecks checks, KeeperStanding standing, ConflictAnnouncer announcer,
    Func<Instant, DateTimeOffset> dateOf, PeerCounters counters)
{
    private readonly PeerRateLimiter? _authorRate =
        settings.AuthorPerSecond == int.MaxValue ? null : new PeerRateLimiter(settings.AuthorBurst, settings.AuthorPerSecond);

    public bool IsDraining { get; set; }

    /// <summary>Searches never query a leaf, and a draining peer will soon be gone.</summary>
    public bool TakesClaims(Turn turn) => !turn.Neighbours.IsLeaf && !IsDraining;

    /// <summary>Reads the claims of a key. The result is null if the disk has failed.</summary>
    public void Find(PeerId key, ClaimOutcome outcome, Action<PutResult?, Turn> then, Turn turn) =>
        store.Run(each => each.Find(key), (claims, later) => then(claims is null ? null : new(outcome, claims, claims), later), turn);

    /// <summary>
    /// Stores a genuine claim if the validator accepts it. The result is null if the disk has failed. A ban spares the copies from other
    /// keepers: without them, this keeper would vote against a claim that the network has confirmed.
    /// </summary>
    public void Keep(Claim claim, Sender sender, Action<PutResult?, Turn> then, Turn turn)
    {
        if (!sender.IsKeeper && turn.Neighbours.Bans.Contains(claim.Author, turn.Now))
            Refuse(ClaimOutcome.Rejected, turn);
        else if (!sender.IsKeeper && _authorRate?.TrySpend(claim.Author, turn.Now) == false)
            Refuse(ClaimOutcome.Busy, turn);
        else
            checks.Judge(claim, OnVerdict, turn);

        void OnVerdict(MessageVerdict? verdict, Turn later)
        {
            if (!TakesClaims(later))
                Refuse(ClaimOutcome.Full, later);
            else if (verdict?.Kind == VerdictKind.Accept)
                store.Run(each => each.Put(claim, sender), OnPut, later);
            else
                Refuse(verdict is null ? ClaimOutcome.Busy : ClaimOutcome.Rejected, later);
        }

        void OnPut(PutResult? result, Turn later)
        {
            Count(result);
            if (result is not null)
                LookForConflict(claim, result, later);

            then(result, later);
        }

        void Refuse(ClaimOutcome refusal, Turn later)
        {
            counters.ClaimsRefused++;
            Find(claim.Key, refusal, then, later);
        }
    }

    /// <summary>
    /// Stores the claims of one key that another keeper has. If both of two are new here, that keeper has announced them.
    /// </summary>
    public void KeepAll(Claim[] claims, Sender keeper, Action<PutResult[]?, Turn> then, Turn turn)
    {
        if (claims is [var only])
        {
            Keep(only, keeper, (result, later) => then(result is null ? null : [result], later), turn);
            return;
        }

        checks.Filter(claims, OnJudged, turn);

        void OnJudged(Claim[]? accepted, Turn later)
        {
            if (accepted is null || !TakesClaims(later))
                then(null, later);
            else if (accepted.Length == 1)
                KeepAll(accepted, keeper, then, later);
            else
                store.Run(each => Array.ConvertAll(accepted, claim => each.Put(claim, keeper)), OnPut, later);
        }

        void OnPut(PutResult[]? results, Turn later)
        {
            Array.ForEach(results ?? [], Count);
            if (results is [{ Before: [] }, { After: [var first, var second] }])
            {
                announcer.Report(first, second, wasBroadcast: false, dateOf(later.Now), later);
            }
            else
            {
                foreach (var (claim, result) in claims.Zip(results ?? []))
                    LookForConflict(claim, result, later);
            }

            then(results, later);
        }
    }

    /// <summary>Handles the broadcast of a conflict. One by a banned peer is ignored, so this keeper may still announce it.</summary>
    public void OnConflict(EnvelopeBody broadcast, Turn turn)
    {
        if (turn.Neighbours.Bans.Contains(broadcast.Origin, turn.Now))
            counters.CountValidation(ValidationOutcome.Banned);
        else if (ConflictCodec.Read(broadcast) is not [var first, var second] || !IsCurrent(first, turn) || !IsCurrent(second, turn))
            counters.ClaimsRejected++;
        else if (!announcer.WasBroadcast(first, second, dateOf(turn.Now)) && checks.IsGenuine(first) && checks.IsGenuine(second))
            checks.Filter([first, second], OnConflictJudged, turn);
    }

    /// <summary>
    /// Keepers store both claims, so that later searches for the key find the conflict. It counts as broadcast only if both are stored, so
    /// a keeper that cannot store them now announces the conflict when it receives the same claims again.
    /// </summary>
    private void OnConflictJudged(Claim[]? accepted, Turn turn)
    {
        if (accepted is not [var first, var second])
            return;

        announcer.Report(first, second, wasBroadcast: false, dateOf(turn.Now), turn);
        var isKeeper = TakesClaims(turn) && standing.ViewOf(turn.Neighbours).ShouldKeep(first.Key);
        if (!isKeeper && (store.Keys == 0 || !TakesClaims(turn)))
            return;

        var sender = new Sender(SourceId.Broadcasts);
        store.Run(
            each => isKeeper || each.Find(first.Key) is not [] ? Array.ConvertAll(accepted, claim => each.Put(claim, sender)) : [],
            (results, later) =>
            {
                Array.ForEach(results ?? [], Count);
                announcer.Report(first, second, wasBroadcast: results is [_, { After.Length: 2 }], dateOf(later.Now), later);
            },
            turn);
    }

    /// <summary>A second claim proves the conflict even if this keeper has no room for it.</summary>
    private void LookForConflict(Claim claim, PutResult result, Turn turn)
    {
        var date = dateOf(turn.Now);
        if (claim.Record is not null
            || result is not { Before: [var first], Outcome: ClaimOutcome.Kept or ClaimOutcome.Full or ClaimOutcome.OverShare }
            || first.HasSameStatement(claim) || first.Until - date <= ConflictAnnouncer.MaxClockSkew)
            return;

        // The first claim may be older than the validator.
        checks.Judge(first, OnVerdict, turn);

        void OnVerdict(MessageVerdict? verdict, Turn later)
        {
            if (verdict?.IsRefusal == true)
                return;

            if (verdict is not null)
                announcer.Report(first, claim, wasBroadcast: false, date, later);

            announcer.Announce(first, claim, standing.ViewOf(later.Neighbours).RankFor(claim.Key), date, later.Now);
        }
    }

    private void Count(PutResult? result)
    {
        if (result?.Outcome != ClaimOutcome.Kept)
            counters.ClaimsRefused++;
        else if (result.After != result.Before)
            counters.ClaimsKept++;
    }

    /// <summary>
    /// Whether a claim counts as evidence of a conflict. The key of an expired claim may be claimed anew, and no keeper accepts a claim
    /// beyond the maximum lifetime.
    /// </summary>
    private bool IsCurrent(Claim claim, Turn turn)
    {
        var left = claim.Until - dateOf(turn.Now);
        return left > -ConflictAnnouncer.MaxClockSkew && left <= ClaimStore.MaxTimeLeft + ConflictAnnouncer.MaxClockSkew;
    }
}
