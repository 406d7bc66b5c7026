using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// A call that stores a claim at the keepers of a key, or reads their claims. It may take several searches. It decides what the responses
/// mean, which <see cref="NamedRecordRequest"/> does differently.
/// </summary>
/// <param name="number">The number by which the caller knows it.</param>
/// <param name="key">The key.</param>
/// <param name="claim">The claim to store, or null to only read.</param>
/// <param name="caller">On whose behalf it runs.</param>
internal class ClaimRequest(uint number, PeerId key, Claim? claim, ClaimCaller caller)
{
    public uint Number => number;

    public PeerId Key => key;

    public Claim? Claim { get; protected set; } = claim;

    public ClaimCaller Caller => caller;

    /// <summary>The valid claims that are known so far, the request's own first. Two prove the conflict.</summary>
    public List<Claim> Claims { get; } = claim is null ? [] : [claim];

    public int Retries { get; set; }

    /// <summary>The word that error messages use for the subject.</summary>
    public virtual string Noun => "claim";

    /// <summary>Whether a write follows that goes only to the keepers that a read has heard.</summary>
    public virtual bool WritesAfterReading => false;

    /// <summary>Whether the claims that keepers show count only if the validator accepts them.</summary>
    public virtual bool NeedsValidator => true;

    /// <summary>Whether a claim adds nothing: it is a third one, or says the same as a known one and ends no later.</summary>
    public virtual bool Knows(Claim other) => Claims.Find(other.HasSameStatement) is { } same
        ? same == Claim || same.UntilUnixSeconds >= other.UntilUnixSeconds
        : Claims.Count == 2;

    public virtual void Learn(Claim other)
    {
        if (Knows(other))
            return;

        if (Claims.FindIndex(other.HasSameStatement) is >= 0 and var same)
            Claims[same] = other;
        else
            Claims.Add(other);
    }

    /// <summary>
    /// Whether a keeper's claim matches the claim that was made or found, and lasts at least as long. Otherwise a single keeper could
    /// pretend that all keepers store a claim for longer than they do.
    /// </summary>
    public virtual bool IsWanted(Claim kept) => (Claim is null ? Claims : [Claim]).Exists(wanted =>
        kept.HasSameStatement(wanted) && kept.UntilUnixSeconds >= wanted.UntilUnixSeconds);

    /// <summary>Whether a keeper without a wanted claim confirms the result. A full one would have refused a claim, so it cannot.</summary>
    public virtual bool IsConfirmedByLack(KeeperResponse response) =>
        Claims is [] && response is { Outcome: ClaimOutcome.Kept, Claims: [] } && !response.Has(KeeperState.Full);

    /// <summary>Whether a response may hide a claim: here because two claims that the validator rejects take both places.</summary>
    public virtual bool IsDoubtful(KeptClaimsFrame reply, int rejected, DateTimeOffset date) => rejected == 2;

    /// <summary>Returns what the caller gets of a result.</summary>
    public virtual ClaimResult Conclude(ClaimResult result, DateTimeOffset date) => result;
}

internal enum ClaimCaller
{
    /// <summary>It needs no file as long as all keepers are in its process.</summary>
    Application,

    Page,

    /// <summary>Service discovery renews its claims all the time, so it needs neither a file nor a verdict.</summary>
    Discovery,
}
