using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Claims;

/// <summary>A call that stores a claim at the keepers of a key, or reads their claims. It may take several searches.</summary>
/// <param name="number">The number by which the caller knows it.</param>
/// <param name="key">The key.</param>
/// <param name="claim">The claim to store, or null to only read.</param>
/// <param name="caller">On whose behalf it runs.</param>
internal sealed class ClaimRequest(uint number, PeerId key, Claim? claim, ClaimCaller caller)
{
    public uint Number => number;

    public PeerId Key => key;

    public Claim? Claim => claim;

    public ClaimCaller Caller => caller;

    /// <summary>The valid claims that are known so far, the request's own first. Two prove the conflict.</summary>
    public List<Claim> Claims { get; } = claim is null ? [] : [claim];

    public int Retries { get; set; }

    /// <summary>Whether a claim adds nothing: it is a third one, or says the same as a known one and ends no later.</summary>
    public bool Knows(Claim other) => Claims.Find(other.HasSameStatement) is { } same
        ? same == claim || same.UntilUnixSeconds >= other.UntilUnixSeconds
        : Claims.Count == 2;

    public void Learn(Claim other)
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
    public bool IsWanted(Claim kept) => (claim is null ? Claims : [claim]).Exists(wanted =>
        kept.HasSameStatement(wanted) && kept.UntilUnixSeconds >= wanted.UntilUnixSeconds);
}

internal enum ClaimCaller
{
    /// <summary>It needs no file as long as all keepers are in its process.</summary>
    Application,

    Page,

    /// <summary>Service discovery renews its claims all the time, so it needs neither a file nor a verdict.</summary>
    Discovery,
}
