using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// Draws the verdict from the responses of a key's keepers. It needs the votes of a majority of the 20 closest, silent ones included. Any
/// two such majorities share a keeper, and no keeper drops a claim, so two claims for a key are never both confirmed.
/// </summary>
/// <param name="request">Has the claims that the responses have shown.</param>
/// <param name="responses">The response of each keeper, closest first, or null if it has given none.</param>
/// <param name="expected">The number of keepers that the key should have, at most 20.</param>
internal sealed class ClaimTally(ClaimRequest request, KeeperResponse?[] responses, int expected)
{
    public const string NoFileReason = "No keeper stores claims in a file, so a restart would lose them. Give peers --claims FILE "
        + "(hypertoken.claims.file), or accept that risk with --claims-in-memory (hypertoken.claims.in-memory = on).";

    private readonly KeeperResponse[] _all = [.. responses.OfType<KeeperResponse>()];
    private readonly KeeperResponse[] _closest = [.. responses.Take(ClaimResult.MaxKeepers).OfType<KeeperResponse>()];

    public bool AcceptsMemory { get; init; }

    /// <summary>Whether a keeper has shown a claim on which the validator has given no verdict.</summary>
    public bool IsUnjudged { get; init; }

    public ClaimVerdict Verdict => request.Claims.Count == 2 ? ClaimVerdict.Contradicted
        : IsUnjudged || Votes.Length < Quorum || !IsLasting(Votes) ? ClaimVerdict.Undecided
        : request.Claims is [] ? ClaimVerdict.Unclaimed
        : ClaimVerdict.Claimed;

    public bool HasResponses => _all is not [];

    /// <summary>Whether a further search may have more luck within moments.</summary>
    public bool MayChangeSoon =>
        _closest.Any(each => each.Outcome == ClaimOutcome.Busy || (!each.Votes && each.Has(KeeperState.CatchingUp)));

    /// <summary>Whether a keeper would keep a new claim across a restart, or may do so, because it does not say.</summary>
    public bool HasLastingKeeper => _all is not [] && (IsLasting(_all) || _all.Any(each => !each.Has(KeeperState.Compares)));

    /// <summary>In a full set of keepers, the next closest peers have replaced those that the lookup missed.</summary>
    public int Silent => Math.Max(expected, responses.Length) - _all.Length;

    /// <summary>A keeper that leaves has shown what it has, and hands it over. So it need not be outvoted.</summary>
    private int Voters => Math.Max(1, expected - _closest.Count(each => each.Has(KeeperState.Leaving)));

    private int Quorum => (Voters / 2) + 1;

    private KeeperResponse[] Votes => field ??= Array.FindAll(_closest, Confirms);

    public ClaimResult ToResult()
    {
        var withClaim = _all.Count(Has);
        var keepers = Math.Min(withClaim, ClaimResult.MaxKeepers);
        var refusals = _all.Where(each => each.Outcome != ClaimOutcome.Kept).CountBy(each => each.Outcome).ToList();
        ClaimOutcome? refusal = request.Claim is null ? null
            : refusals is not [] ? refusals.MaxBy(each => each.Value).Key
            : _all is [] || HasLastingKeeper ? null
            : ClaimOutcome.NoFile;
        return new ClaimResult(request.Key, [.. request.Claims], keepers, keepers + _all.Length - withClaim)
        {
            Verdict = Verdict,
            Reason = Verdict == ClaimVerdict.Undecided ? Explain() : null,
            SilentKeepers = Silent,
            Refusal = refusal,
        };
    }

    private string Describe(ClaimOutcome refusal) => refusal switch
    {
        ClaimOutcome.Conflict => "with two other claims for the key",
        ClaimOutcome.Ended => $"by whose clock the {request.Noun} has ended or is about to",
        ClaimOutcome.TooLongLived => $"by whose clock the {request.Noun} ends too late",
        ClaimOutcome.Full => "full",
        ClaimOutcome.Busy => "busy",
        ClaimOutcome.Rejected => $"rejecting the {request.Noun} or its author",
        ClaimOutcome.OverShare => "where this address or author has used up its share",
        _ => $"refusing the {request.Noun} ({refusal})",
    };

    private bool Confirms(KeeperResponse response) => response.Votes && (Has(response) || request.IsConfirmedByLack(response));

    private bool Has(KeeperResponse response) => response.Claims?.Any(request.IsWanted) == true;

    private bool IsLasting(KeeperResponse[] keepers) => AcceptsMemory
        || keepers.Any(each => each.Has(KeeperState.Lasting))
        || (request.Caller == ClaimCaller.Application && _all.All(each => each.IsInThisProcess));

    private string Explain()
    {
        if (IsUnjudged)
            return $"The validator has given no verdict on a {request.Noun} that a keeper has.";
        if (_all is not [] && Silent == 0 && !HasLastingKeeper)
            return NoFileReason;
        if (Votes.Length >= Quorum)
            return "None of the keepers that confirm this stores claims in a file.";

        var causes = _closest.Where(each => !Confirms(each) && !each.Has(KeeperState.Leaving)).Select(CauseOf)
            .Concat(Enumerable.Repeat("silent", expected - _closest.Length))
            .CountBy(cause => cause)
            .Select(each => $"{each.Value} {each.Key}")
            .DefaultIfEmpty("all leave");
        return $"It takes {Quorum} of {Voters} keepers, but {Votes.Length} can confirm this: {string.Join(", ", causes)}.";
    }

    private string CauseOf(KeeperResponse response) =>
        response.Outcome != ClaimOutcome.Kept ? Describe(response.Outcome)
        : !response.Has(KeeperState.Compares) ? "that cannot vote"
        : response.Has(KeeperState.Full) && !Has(response) ? "full"
        : response.IsDoubtful ? $"with {request.Noun}s that count there but not here"
        : !response.Votes ? "not caught up"
        : $"without the {request.Noun}";
}

/// <param name="Keeper">Who has responded.</param>
/// <param name="Outcome">Whether the keeper has stored the claim, or why not.</param>
/// <param name="State">What it says about itself.</param>
/// <param name="Claims">Its valid claims, or null if the validator has not judged them.</param>
internal sealed record KeeperResponse(Contact Keeper, ClaimOutcome Outcome, KeeperState State, Claim[]? Claims)
{
    public bool IsInThisProcess { get; init; }

    /// <summary>Whether this peer disagrees with the keeper in a way that may hide a claim: by their clocks, or their validators.</summary>
    public bool IsDoubtful { get; init; }

    public bool Votes => Has(KeeperState.Votes) && !IsDoubtful;

    public bool Has(KeeperState flag) => (State & flag) != 0;
}
